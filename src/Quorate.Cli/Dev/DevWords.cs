using Quorate.Cli.Common;

namespace Quorate.Cli.Dev;

/// <summary>Explains invalid commands, and shortens log lines for the screen.</summary>
internal static class DevWords
{
    private const int DateChars = 10;
    private const int DateTimeChars = 24;
    private static readonly string[] Verbs = [.. DevControls.Verbs, "status", "quit"];

    /// <summary>Removes the date from a log line, and keeps the time.</summary>
    public static string WithoutDate(string line) =>
        line.Length > DateTimeChars && line[DateChars] == 'T' && line[DateTimeChars - 1] == 'Z'
            ? line[(DateChars + 1)..(DateTimeChars - 1)] + line[DateTimeChars..]
            : line;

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
}
