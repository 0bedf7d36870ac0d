using System.Globalization;

namespace Shared;

/// <summary>The commands of a scenario, and the parsing of their arguments; see docs/raft/scenarios.md.</summary>
internal static class ScenarioSyntax
{
    private static readonly string[] Usages =
    [
        "cluster [SETTING=N...]", "log NODE TERM...", "hard NODE TERM VOTE", "start NODES", "restart NODES",
        "crash NODES", "pause NODES", "resume NODES", "lose NODES", "disk NODES ok|stalled|lying",
        "run TICKS", "timeout NODES", "tick NODES [COUNT]", "elect NODE [NODES]", "settle [NODES]",
        "persist NODES [COUNT]", "sync NODES", "tell NODE", "apply NODES",
        "propose NODE [COUNT]", "read NODE [stale|default|consistent]", "config NODE SETTING...",
        "snapshot NODES [spare]", "stream NODE [fail]", "transfer NODE [TARGET]", "force NODE",
        "deliver [FILTER...]", "drop [FILTER...]", "duplicate [FILTER...]", "delay [FILTER...]", "reorder",
        "cut LINK...", "heal [LINK...]",
        "rangegone NODE PEER", "gone NODES", "noroom NODE", "back NODE PEER", "returned NODE PEER", "far NODE PEER",
        "removed NODES", "status [NODES]", "messages", "held NODES", "durable NODES",
    ];

    /// <summary>Splits a command, and checks its verb, the number of its arguments and any fixed words.</summary>
    public static (string Verb, string[] Words) Parse(string line)
    {
        var all = line.TrimStart('-').Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var verb = all.Length > 0 ? all[0] : line;
        var usage = Array.Find(Usages, usage => usage.Split(' ')[0] == verb)
            ?? throw new ScenarioException($"unknown command {Quote(verb)}; see docs/raft/scenarios.md");
        var (words, expected) = (all[1..], usage.Split(' ')[1..]);
        var isValid = words.Length >= expected.Count(word => word[0] != '[')
            && (words.Length <= expected.Length || usage.Contains("...", StringComparison.Ordinal))
            && words.Zip(expected, (word, form) => (word, form: form.Trim('[', ']')))
                .All(pair => !char.IsLower(pair.form[0]) || pair.form.Split('|').Contains(pair.word));
        return isValid ? (verb, words) : throw new ScenarioException($"expected '{usage}'");
    }

    public static int Number(string word, int min, int max, string what = "a number") =>
        int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
        && value >= min && value <= max
            ? value
            : throw new ScenarioException($"{Quote(word)} is not {what} from {min} to {max}");

    /// <summary>Parses a member, such as <c>2</c> or <c>n2</c>.</summary>
    public static int Node(string word, int max) => Number(word is ['n', .. var rest] ? rest : word, 1, max, "a node");

    /// <summary>Parses words such as <c>voters=3</c>. A word without a value, such as <c>force</c>, gets "".</summary>
    public static Dictionary<string, string> Settings(string[] words, params string[] names)
    {
        var settings = new Dictionary<string, string>();
        foreach (var parts in words.Select(word => word.Split('=', 2)))
        {
            if (!names.Contains(parts[0]) || !settings.TryAdd(parts[0], parts.Length > 1 ? parts[1] : ""))
            {
                throw new ScenarioException(
                    $"unknown or repeated setting {Quote(parts[0])}; the settings are {string.Join(", ", names)}");
            }
        }

        return settings;
    }

    public static string Quote(string word) => word.Length > 40 ? $"'{word[..40]}...'" : $"'{word}'";
}
