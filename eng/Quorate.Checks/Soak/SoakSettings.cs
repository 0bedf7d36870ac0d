namespace Quorate.Checks;

/// <summary>The node settings that differ between soak runs.</summary>
/// <param name="Flags">The flags of every node. Other settings have their defaults.</param>
/// <param name="PreferredNode">The index of the node that has a leader priority, if any.</param>
internal sealed record SoakSettings(string[] Flags, int? PreferredNode = null)
{
    private const string Retention = "--auto-compaction-retention";

    /// <summary>The settings until the first rolling restart.</summary>
    public static readonly SoakSettings Initial = new([Retention, "2m", "--scrub-interval", "10s"]);

    // The values of each setting, other than its default.
    private static readonly string[][] Choices =
    [
        [$"{Retention} 2m", $"--auto-compaction-mode revision {Retention} 10000"],
        ["--value-cache-bytes 0", "--value-cache-bytes 32MiB"],
        ["--snapshot-count 2000"],
        ["--scrub-interval 10s"],
    ];

    /// <summary>Only the default retention lets the leader compact early when space runs out.</summary>
    public bool CompactsEarly => !Flags.Contains(Retention);

    /// <summary>One run in four has only defaults. The others change each setting with probability 1/2.</summary>
    public static SoakSettings Choose(Random random, int nodes)
    {
        if (random.Next(4) == 0)
        {
            return new([]);
        }

        var flags = Choices.Where(_ => random.Next(2) == 0)
            .SelectMany(values => values[random.Next(values.Length)].Split(' '));
        return new([.. flags], random.Next(2) == 0 ? random.Next(nodes) : null);
    }

    public override string ToString() => string.Join(
        ", ",
        [
            Flags.Length == 0 ? "the defaults" : string.Join(' ', Flags),
            PreferredNode is { } index ? $"with a leader priority on n{index + 1}" : "without leader priorities",
        ]);
}
