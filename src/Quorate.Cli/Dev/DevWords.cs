using System.Text.RegularExpressions;
using Quorate.Cli.Text;

namespace Quorate.Cli.Dev;

/// <summary>Explains invalid commands, and classifies and shortens log lines for the screen.</summary>
internal static partial class DevWords
{
    private const int DateChars = 10;
    private const int DateTimeChars = 24;
    private static readonly string[] Verbs = [.. DevControls.Verbs, "status", "quit"];

    /// <summary>Removes the date from a log line, and keeps the time.</summary>
    public static string WithoutDate(string line) =>
        line.Length > DateTimeChars && line[DateChars] == 'T' && line[DateTimeChars - 1] == 'Z'
            ? line[(DateChars + 1)..(DateTimeChars - 1)] + line[DateTimeChars..]
            : line;

    /// <summary>
    /// Whether a line is a log entry below the warning level, in the text or JSON format. Anything else that a node
    /// writes, such as the reason why it could not start, is not routine.
    /// </summary>
    public static bool IsRoutine(string line) => RoutineEntry().IsMatch(line);

    public static string Explain(string[] words, IEnumerable<string> nodes)
    {
        var names = string.Join(", ", nodes);
        if (DevControls.Verbs.Contains(words[0]))
        {
            return words.Length == 2
                ? $"unknown node '{words[1]}'; the nodes are {names}"
                : $"usage: {words[0]} NODE; the nodes are {names}";
        }

        var meant = Suggestion.For(words[0], Verbs);
        return meant is null || meant == words[0]
            ? $"commands: {string.Join(", ", DevControls.Verbs.Select(verb => $"{verb} NODE"))}, status, quit"
            : $"unknown command '{words[0]}', did you mean '{meant}'?";
    }

    [GeneratedRegex("""^(\S+Z |\{"ts":"[^"]*","level":")(trace|debug|info)\b""")]
    private static partial Regex RoutineEntry();
}
