using System.CommandLine;
using System.CommandLine.Completions;
using System.Globalization;

namespace Quorate.Cli.Help;

/// <summary>How the help and the command reference write commands, arguments and options.</summary>
internal static class HelpSyntax
{
    /// <summary>The words that select a command, without the program's name.</summary>
    public static string[] PathOf(Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? [.. PathOf(parent), command.Name] : [];

    /// <summary>An argument's name, in brackets if it is optional.</summary>
    public static string Of(Argument argument)
    {
        var name = argument.Name + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }

    /// <summary>An option's name, followed by its value unless it is a switch.</summary>
    public static string Of(Option option) => option.Arity.MinimumNumberOfValues == 0
        ? option.Name
        : $"{option.Name} {option.HelpName ?? string.Join('|', ChoicesOf(option).DefaultIfEmpty("VALUE"))}";

    /// <summary>An argument's description, with the values that it accepts if they are fixed.</summary>
    public static string Describe(Argument argument) => ChoicesOf(argument) is { Length: > 0 } choices
        ? $"{argument.Description} One of: {string.Join(", ", choices)}."
        : argument.Description ?? "";

    public static string Describe(Option option) => option.Description + (option.Required ? " Required." : "");

    /// <summary>The default value as text; empty if there is none to show.</summary>
    public static string DefaultOf(Argument argument) =>
        Format(argument.HasDefaultValue ? argument.GetDefaultValue() : null);

    /// <inheritdoc cref="DefaultOf(Argument)"/>
    public static string DefaultOf(Option option) => Format(option.HasDefaultValue ? option.GetDefaultValue() : null);

    // A default of false is not shown, because the parser reports false even for switches that are on by default.
    private static string Format(object? value) => value switch
    {
        bool on => on ? "true" : "",
        string[] list => string.Join(',', list),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };

    private static string[] ChoicesOf(Symbol symbol) =>
        [.. symbol.GetCompletions(CompletionContext.Empty).Select(item => item.Label).Order(StringComparer.Ordinal)];
}
