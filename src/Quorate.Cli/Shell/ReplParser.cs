using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Shell;

/// <summary>
/// Splits lines into commands at semicolons, and into words at spaces outside quotes. A line that starts with <c>#</c>
/// is a comment. Each command interprets its own words.
/// </summary>
internal static class ReplParser
{
    /// <summary>The commands of a line, each with one word at least.</summary>
    /// <exception cref="CommandException">The line has a syntax error.</exception>
    public static IReadOnlyList<IReadOnlyList<ReplWord>> Parse(string line) =>
        [.. Split(line).Select(words => words.ConvertAll(Read))];

    /// <summary>Splits a line into commands of raw words, even if it has syntax errors.</summary>
    public static IEnumerable<List<string>> Split(string line)
    {
        List<List<string>> commands = [[]];
        foreach (var token in Tokens(line).Select(range => line[range]))
        {
            if (token == ";")
            {
                commands.Add([]);
            }
            else
            {
                commands[^1].Add(token);
            }
        }

        return commands.Where(words => words.Count > 0);
    }

    public static bool IsComment(string line) => line.AsSpan().TrimStart().StartsWith('#');

    /// <summary>The positions of the words and semicolons. An unclosed quote extends to the end of the line.</summary>
    public static IEnumerable<Range> Tokens(string line)
    {
        for (var at = IsComment(line) ? line.Length : 0; at < line.Length;)
        {
            var start = at;
            at = !QuotedBytes.IsQuoted(line.AsSpan(at)) ? at + 1
                : QuotedBytes.FindEnd(line, at) is >= 0 and var end ? end
                : line.Length;
            while (!EndsWord(line[start]) && at < line.Length && !EndsWord(line[at]))
            {
                at++;
            }

            if (!char.IsWhiteSpace(line[start]))
            {
                yield return start..at;
            }
        }
    }

    /// <summary>
    /// Returns the index at which the last word starts, or the line's length if the line does not end in a word.
    /// </summary>
    public static int LastWordStart(string line) =>
        Tokens(line).LastOrDefault() is var last && last.End.Value == line.Length && line[last] != ";"
            ? last.Start.Value
            : line.Length;

    /// <summary>Reads one word.</summary>
    /// <exception cref="CommandException">Its quotes or escapes are wrong.</exception>
    public static ReplWord Read(string typed)
    {
        if (!QuotedBytes.IsQuoted(typed))
        {
            QuotedBytes.RejectCurly(typed);
            return new ReplWord(typed, typed);
        }

        var end = QuotedBytes.FindEnd(typed, 0);
        if (end != typed.Length)
        {
            throw new CommandException(end < 0
                ? $"{TableText.Cut(typed, width: 20)} has no closing quote"
                : $"missing space after {typed[..end]}");
        }

        return QuotedBytes.Read(typed, out var bytes) is { } fault
            ? throw new CommandException($"{fault}, in {typed}")
            : new ReplWord(typed, ArgumentBytes.ToWord(bytes));
    }

    private static bool EndsWord(char c) => c == ';' || char.IsWhiteSpace(c);
}
