namespace Quorate.Simulator.Tests;

/// <summary>Seeds that once failed. They are run first, as regression tests.</summary>
internal static class KnownSeeds
{
    public static IReadOnlyList<(ulong Seed, string Workload)> All { get; } =
    [
        (2, "laggards"),
        (53, "membership"),
        (58, "membership"),
        (1279, "membership"),
        (3696, "membership"),
        (20, "upgrade"),
        (3225, "rot"),
        (91, "corruption"),
        (104, "corruption"),
        (445, "membership"),
        (317, "swarm"),
        (13, "store"),
        (317, "rot"),
    ];
}
