namespace Quorate.Simulator;

/// <summary>
/// A deployment's disk and network speeds, and what the model in docs/internals/performance.md predicts for it.
/// </summary>
/// <param name="Name">The name of the deployment.</param>
/// <param name="RoundTripUs">The round-trip time between any two members.</param>
/// <param name="SyncUs">The time to write and sync a log frame of any size.</param>
/// <param name="Megabits">Each machine's total outgoing bandwidth, in Mbit/s.</param>
internal sealed record Site(string Name, int RoundTripUs, int SyncUs, int Megabits)
{
    /// <summary>The time to apply one put.</summary>
    public const int ApplyUs = 3;

    public static IReadOnlyList<Site> All { get; } =
    [
        new("rack, NVMe, 10 Gbit/s", RoundTripUs: 100, SyncUs: 100, Megabits: 10_000),
        new("rack, NVMe, 1 Gbit/s", RoundTripUs: 100, SyncUs: 100, Megabits: 1000),
        new("zones, network disks", RoundTripUs: 1000, SyncUs: 2000, Megabits: 10_000),
        new("regions", RoundTripUs: 30_000, SyncUs: 2000, Megabits: 1000),
    ];

    /// <summary>The bottleneck, and the puts per second that it allows.</summary>
    public (string By, double PerSecond) FindBound(int members, int outstanding, int entryBytes) => new[]
    {
        (By: "latency", PerSecond: outstanding * 1e6 / (RoundTripUs + SyncUs)),
        (By: "egress", PerSecond: Megabits * 1e6 / 8 / ((members - 1) * entryBytes)),
        (By: "apply", PerSecond: 1e6 / ApplyUs),
    }.MinBy(static bound => bound.PerSecond);
}
