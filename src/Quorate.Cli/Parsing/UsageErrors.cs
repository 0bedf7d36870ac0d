using System.CommandLine;
using System.CommandLine.Parsing;
using Quorate.Cli.Text;

namespace Quorate.Cli.Parsing;

/// <summary>Turns parser errors into helpful usage messages.</summary>
internal static class UsageErrors
{
    private const string EndOfOptions = "--";

    /// <summary>Returns the usage errors, if any, and the command that they apply to.</summary>
    /// <param name="parsed">The result of parsing.</param>
    /// <param name="args">The words that were parsed.</param>
    /// <param name="others">The other commands, if they share no root with the parsed one.</param>
    /// <param name="isQuoted">Whether a word had quotes that were removed before parsing.</param>
    public static (CommandResult At, IReadOnlyList<string> Faults) Of(
        ParseResult parsed, string[] args, IEnumerable<Command>? others = null, Func<string, bool>? isQuoted = null)
    {
        // Check this first, because after a mistyped command every option is unknown.
        if (FindCommandFault(parsed, args) is { } fault)
        {
            return (fault.At, [fault.Words]);
        }

        // The parser treats a mistyped option as a positional argument, and then blames the next word.
        List<string> wrongOptions = [.. UnknownOptions(parsed, args), .. WrongSwitches(parsed, args)];
        var commands = (others ?? []).Prepend(parsed.RootCommandResult.Command);
        wrongOptions.AddRange(OneDashOptions.Find(parsed, commands.SelectMany(OptionsBelow), isQuoted));
        wrongOptions.AddRange(PointOption.FindUnquoted(parsed.CommandResult.Command, args));
        return (parsed.CommandResult, wrongOptions.Count > 0
            ? wrongOptions
            : [.. parsed.Errors.Select(error => Explain(error, parsed)).OfType<string>().Distinct()]);
    }

    /// <summary>The message for an unknown command, with a suggestion.</summary>
    public static string UnknownCommand(string path, string word, Command command) =>
        $"unknown command '{word}'"
        + (CommandHints.Explain(path, word, command) is { } here
            ? $": {here}"
            : DidYouMean(word, command.Subcommands.Where(known => !known.Hidden).Select(known => known.Name)));

    private static (CommandResult At, string Words)? FindCommandFault(ParseResult parsed, string[] args)
    {
        var root = parsed.RootCommandResult;
        if (parsed.UnmatchedTokens.Count == 0)
        {
            return null;
        }

        // Compare the typed words with the commands that the parser matched. The parser skips unknown words, so it may
        // have matched a later word in place of a mistyped command.
        Option[] known = [.. OptionsBelow(root.Command)];
        var found = Path(parsed.CommandResult).ToArray();
        foreach (var (i, word) in Words(args, known).Index())
        {
            if (found[i].Command.Subcommands.Count == 0)
            {
                return null;
            }

            if (i + 1 == found.Length || found[i + 1].IdentifierToken.Value != word)
            {
                return (found[i], UnknownCommand(CommandParser.PathOf(found[i]), word, found[i].Command));
            }
        }

        // Report a missing subcommand, unless the command line also has an unknown option.
        var command = found[^1];
        return command.Command.Subcommands.Count == 0 || !parsed.UnmatchedTokens.All(IsKnownOrValue) ? null
            : command == root ? (root, "a command is required")
            : (command, MissingSubcommand(command.Command));

        bool IsKnownOrValue(string token) =>
            !token.StartsWith('-') || known.Any(option => option.Name == token.Split('=')[0]);
    }

    private static string MissingSubcommand(Command command) =>
        $"a subcommand is required: {string.Join(", ", command.Subcommands.Select(known => known.Name))}";

    // The chain of commands, starting at the root.
    private static IEnumerable<CommandResult> Path(CommandResult command) =>
        command.Parent is CommandResult parent ? Path(parent).Append(command) : [command];

    // Returns the words that are neither options nor option values, up to the first unknown option.
    private static IEnumerable<string> Words(string[] args, Option[] known)
    {
        for (var i = 0; i < args.Length; i++)
        {
            if (!args[i].StartsWith('-'))
            {
                yield return args[i];
                continue;
            }

            var name = args[i].Split('=')[0];
            if (Array.Find(known, option => option.Name == name) is not { } option)
            {
                yield break;
            }

            i += name == args[i] && option.ValueType != typeof(bool) ? 1 : 0;
        }
    }

    private static IEnumerable<Option> OptionsBelow(Command command) =>
        command.Options.Concat(command.Subcommands.SelectMany(OptionsBelow));

    private static List<string> UnknownOptions(ParseResult parsed, string[] args)
    {
        var known = parsed.CommandResult.Command.Options
            .Concat(parsed.RootCommandResult.Command.Options.Where(static option => option.Recursive))
            .SelectMany(option => option.Aliases.Prepend(option.Name))
            .Distinct()
            .ToArray();
        return
        [
            .. args.TakeWhile(arg => arg != EndOfOptions)
                .Where(arg => arg.StartsWith(EndOfOptions, StringComparison.Ordinal))
                .Select(arg => arg.Split('=')[0])
                .Where(option => !known.Contains(option))
                .Select(option => $"unknown option '{option}'{DidYouMean(option, known)}"),
        ];
    }

    // Finds boolean options with an invalid value, as in --switch=maybe. The parser does not report these: it treats
    // "maybe" as a positional argument.
    private static IEnumerable<string> WrongSwitches(ParseResult parsed, string[] args) =>
        from arg in args.TakeWhile(arg => arg != EndOfOptions)
        let parts = arg.Split('=', 2)
        where parts.Length == 2 && !bool.TryParse(parts[1], out _)
        where parsed.CommandResult.Command.Options.Any(
            option => option.Name == parts[0] && option.ValueType == typeof(bool))
        select $"{parts[0]} must be true or false, not '{parts[1]}'";

    // Turns a parser error into a usage message. Returns null for a redundant error, such as a missing subcommand when
    // an unrecognized argument is reported too.
    private static string? Explain(ParseError error, ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (error.SymbolResult is CommandResult && command is { Subcommands.Count: > 0, Action: null }
            && !parsed.UnmatchedTokens.Any(token => error.Message.Contains($"'{token}'", StringComparison.Ordinal)))
        {
            return parsed.UnmatchedTokens.Count > 0
                ? null
                : MissingSubcommand(command);
        }

        var unknown = parsed.UnmatchedTokens.FirstOrDefault(
            token => error.Message.Contains($"'{token}'", StringComparison.Ordinal));
        if (unknown is not null)
        {
            return command.Options.Any(option => option.Name == "--new-user-password")
                ? "too many arguments; to give a password on the command line, use --new-user-password"
                : $"unexpected argument '{unknown}'";
        }

        return error.SymbolResult is ArgumentResult { Tokens.Count: 0 } missing
            ? $"{missing.Argument.Name} is missing"
            : OneLine(error.Message).TrimEnd('.');
    }

    private static string OneLine(string message) =>
        string.Join(' ', message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private static string DidYouMean(string word, IEnumerable<string> known) =>
        Suggestion.For(word, known) is { } meant ? $", did you mean '{meant}'?" : "";
}
