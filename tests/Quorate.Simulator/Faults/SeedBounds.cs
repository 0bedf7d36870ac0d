using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// The capacities of a node's queues, chosen at random for each seed. Most seeds make a few queues so small that every
/// client finds them full. This tests that rejected requests get an error and that full queues drain.
/// </summary>
internal sealed class SeedBounds(SimRandom random)
{
    private static readonly MemberOptions Usual = new() { Name = "", DataDirectory = "", InitialCluster = [] };

    public int Requests { get; } = Draw(random, Usual.RequestsMax, 1, 3);

    public long RequestBytes { get; } = Draw(random, Usual.RequestBytesMax, 1, 1000);

    public int PendingReads { get; } = Draw(random, Usual.PendingReadsMax, 1, 3);

    /// <summary>
    /// The size of the queue for incoming messages from one peer. The queue must hold everything that a leader sends in
    /// one iteration of its node loop. Otherwise the last messages of an iteration would always be dropped.
    /// </summary>
    public long PeerBytes { get; } = Draw(random, Usual.PeerBytesMax, 4096, 65_536);

    public long UnpersistedBytes { get; } = Draw(random, Usual.UnpersistedBytesMax, 1, 1000);

    public long UnappliedBytes { get; } = Draw(random, Usual.UnappliedBytesMax, 1, 1000);

    public int SnapshotWindow { get; } = Draw(random, Usual.SnapshotWindow, 1, 1);

    public override string ToString() =>
        $"bounds=[{Requests} {RequestBytes} {PendingReads} {PeerBytes} {UnpersistedBytes} {UnappliedBytes} "
        + $"{SnapshotWindow}]";

    private static T Draw<T>(SimRandom random, T usual, T least, T little) => random.Below(5) switch
    {
        0 => least,
        1 => little,
        _ => usual,
    };
}
