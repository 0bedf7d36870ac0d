using System.CommandLine;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Shell;

/// <summary>Prints the shell's banner and help. The layout imitates the shell of the Permazen database.</summary>
internal sealed class ReplPrinter(CliContext context)
{
    private const int NameWidth = 24;

    /// <summary>Prints the banner.</summary>
    public void Greet(ReplGreeting greeting)
    {
        Line($"Quorate {CliVersion.Number}, {greeting.Where}", LineStyle.Bold);
        Line($"Type help for help, quit or Ctrl-D {greeting.Leaving}.");
        Line("");
    }

    /// <summary>Lists commands, with an empty line before each group.</summary>
    public void List(IReadOnlyList<IReadOnlyList<ReplCommand>> groups)
    {
        Line("Available commands:");
        foreach (var group in groups)
        {
            Line("");
            foreach (var command in group)
            {
                var names = string.Join(", ", command.Names.Reverse());
                var blanks = new string(' ', Math.Max(0, NameWidth - names.Length));
                Line($"{blanks}{Painted(names, LineStyle.Bold)} - {command.Syntax.Description}");
            }
        }
    }

    /// <summary>Explains a command.</summary>
    public void Explain(ReplCommand command, ByteNotation notation)
    {
        var syntax = command.Syntax;
        Line($"Usage: {UsageOf(syntax)}", LineStyle.Bold);
        Line(syntax.Description ?? "");
        Line(command.Details);
        Terms([.. syntax.Subcommands.Select(inner => (inner.Name, inner.Description))]);
        Terms([.. syntax.Options.Select(option => ($"{option.Name} {option.HelpName}".Trim(), option.Description))]);
        if (command.TakesBytes)
        {
            Line(notation.Details);
        }

        if (syntax.Aliases.Count > 0)
        {
            Line($"Aliases: {string.Join(", ", syntax.Aliases)}");
        }

        Line("Examples:", LineStyle.Bold);
        Line($"  {command.Examples.ReplaceLineEndings("\n  ")}");
    }

    /// <summary>A command's one-line usage. Options with two dashes appear only in its full help.</summary>
    public static string UsageOf(Command command) => string.Join(
        ' ',
        [
            .. command.Parents.Select(parent => parent.Name),
            command.Name,
            .. command.Options.Where(option => option.Name[1] != '-').Select(option => $"[{option.Name}]"),
            .. command.Subcommands.Take(1).Select(_ => command.Action is null ? "COMMAND" : "[COMMAND]"),
            .. command.Arguments.Select(one => one.Arity.MinimumNumberOfValues == 0 ? $"[{one.Name}]" : one.Name),
        ]);

    // Prints names and their descriptions in two columns, and word-wraps the descriptions.
    private void Terms(IReadOnlyList<(string Name, string? Meaning)> terms)
    {
        var help = new HelpWriter(context.Out);
        foreach (var (name, meaning) in terms)
        {
            help.Term(name, meaning ?? "", terms.Max(term => term.Name.Length) + (2 * HelpWriter.Indent.Length));
        }
    }

    private void Line(string text, LineStyle style = LineStyle.Plain) =>
        context.Out.WriteLine(Painted(text, style));

    private string Painted(string text, LineStyle style) =>
        new ScreenLine(text, style).Painted(context.HasColor);
}
