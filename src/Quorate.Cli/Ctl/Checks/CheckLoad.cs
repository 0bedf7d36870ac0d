namespace Quorate.Cli.Ctl.Checks;

/// <summary>One of etcdctl's four workload sizes for <c>check</c>.</summary>
/// <param name="Names">The values of <c>--load</c> that select it.</param>
/// <param name="Writers">The maximum number of concurrent puts.</param>
/// <param name="PutsPerSecond">The rate of <c>check perf</c>.</param>
/// <param name="Keys">How many keys <c>check datascale</c> writes.</param>
internal sealed record CheckLoad(string[] Names, int Writers, int PutsPerSecond, int Keys)
{
    public static IReadOnlyList<CheckLoad> All { get; } =
    [
        new(["s", "small"], Writers: 50, PutsPerSecond: 150, Keys: 10_000),
        new(["m", "medium"], Writers: 200, PutsPerSecond: 1000, Keys: 100_000),
        new(["l", "large"], Writers: 500, PutsPerSecond: 8000, Keys: 1_000_000),
        new(["xl", "xLarge"], Writers: 1000, PutsPerSecond: 15_000, Keys: 3_000_000),
    ];
}
