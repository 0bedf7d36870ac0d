using System.CommandLine;
using System.CommandLine.Completions;
using System.Text;
using Quorate.Cli.Ctl.Users;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Completion;

/// <summary><c>quorate __complete LINE</c>: prints the completions of the line's last word, one per line.</summary>
internal static class Candidates
{
    public const string CommandName = "__complete";

    public static async Task<int> PrintAsync(string line, Command root, CliContext context)
    {
        if (Split(line) is [_, .. var before, var word])
        {
            var all = await FindAsync(before, word, root, context);
            foreach (var found in all.Distinct().Order(StringComparer.Ordinal))
            {
                if (found.StartsWith(word, StringComparison.Ordinal) && !found.Any(char.IsControl))
                {
                    context.Out.WriteLine(found);
                }
            }
        }

        return ExitCodes.Ok;
    }

    private static async Task<IEnumerable<string>> FindAsync(
        string[] before, string word, Command root, CliContext context)
    {
        var words = ClientArguments.Normalize(before, root);
        if (word.Split('=') is [var name, _]
            && CompletionPosition.Behind(root, [.. words, name]).Target is Option joined)
        {
            return ValuesOf(joined).Select(value => $"{name}={value}");
        }

        var (command, target) = CompletionPosition.Behind(root, words);
        if (word.StartsWith('-'))
        {
            return NamesOf(command.Options).Append("--help");
        }

        return target?.Name switch
        {
            null => NamesOf(command.Subcommands),
            "KEY" or "RANGE_END" or "PREFIX" or "OTHER_PREFIX" or "NEW_KEY" =>
                await new ClusterCompletions(before, context).KeysAsync(word),
            "NAME|ID" => await new ClusterCompletions(before, context).MembersAsync(word),
            "ID" when command.Name is "move-leader" or "raft-remove" =>
                await new ClusterCompletions(before, context).MembersAsync(word),
            _ when AuthCall.NamesUserOrRole(target) => await new ClusterCompletions(before, context).NamesAsync(target),
            "COMMAND" when command.Name == "help" => NamesOf(root.Subcommands),
            _ => ValuesOf(target),
        };
    }

    private static IEnumerable<string> NamesOf(IEnumerable<Symbol> symbols) =>
        symbols.Where(static symbol => !symbol.Hidden).Select(static symbol => symbol.Name);

    private static IEnumerable<string> ValuesOf(Symbol symbol) =>
        symbol.GetCompletions(CompletionContext.Empty).Select(static item => item.Label);

    // Splits like a shell, but allows an unclosed quote and keeps an empty last word.
    private static string[] Split(string line)
    {
        var (words, word, quote, isBegun) = (new List<string>(), new StringBuilder(), '\0', false);
        for (var i = 0; i < line.Length; i++)
        {
            var isGap = quote == '\0' && char.IsWhiteSpace(line[i]);
            if (isGap && isBegun)
            {
                words.Add($"{word}");
                word.Clear();
            }
            else if (line[i] == quote || (quote == '\0' && line[i] is '"' or '\''))
            {
                quote = quote == '\0' ? line[i] : '\0';
            }
            else if (!isGap)
            {
                word.Append(line[i] == '\\' && quote != '\'' && i + 1 < line.Length ? line[++i] : line[i]);
            }

            isBegun = !isGap;
        }

        return [.. words, $"{word}"];
    }
}
