namespace Quorate.Raft;

/// <summary>The settings of one core. Times are in ticks, whose length the node defines.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftOptions
{
    /// <summary>This member.</summary>
    public required NodeId Self { get; init; }

    /// <summary>Shortest election timeout. Default 100 ticks.</summary>
    public int ElectionTicks { get; init; } = 100;

    /// <summary>The exclusive upper bound of the random election timeout; 0 means twice <c>ElectionTicks</c>.</summary>
    public int ElectionTicksMax { get; init; }

    /// <summary>
    /// Whether the first election timeout after startup is only one to three heartbeats, and a sole voter becomes the
    /// leader immediately. Default false.
    /// </summary>
    public bool HastensFirstElection { get; init; }

    /// <summary>
    /// Whether the range of election timeouts is divided among the followers. One follower then always has a short
    /// timeout, and no two have the same. Default false: each picks at random from the whole range.
    /// </summary>
    public bool StaggersElections { get; init; }

    /// <summary>
    /// Whether the staggered order starts after the leader's id instead of at the lowest, so that two members that
    /// cannot replicate do not keep succeeding each other. Scenario files depend on the fixed order.
    /// </summary>
    internal bool RotatesElections { get; init; }

    /// <summary>Ticks from one heartbeat to the next. Default 10.</summary>
    public int HeartbeatTicks { get; init; } = 10;

    /// <summary>The size at which an append is sent even though others are in flight. Default 64 KiB.</summary>
    public int AppendBytes { get; init; } = 64 * 1024;

    /// <summary>Most entry bytes in flight to one peer. Default 8 MiB.</summary>
    public long InflightBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>Most appends in flight to one peer. Default 256.</summary>
    public int InflightMessagesMax { get; init; } = 256;

    /// <summary>
    /// The limit on entry bytes that are submitted to the disk but not yet durable. Above it, writes pause and
    /// proposals are rejected. Default 16 MiB.
    /// </summary>
    public long UnpersistedBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>Entry bytes proposed and not yet applied, above which proposals are rejected. Default 64 MiB.</summary>
    public long UnappliedBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>The maximum entry bytes to apply in one <c>Ready</c>. Default 1 MiB.</summary>
    public int CommittedBytesMax { get; init; } = 1024 * 1024;

    /// <summary>The maximum number of reads that wait for a read index. Default 10,000.</summary>
    public int PendingReadsMax { get; init; } = 10_000;

    /// <summary>
    /// The size of a log record without a payload. The core uses it for the entries that it creates itself: a no-op has
    /// this size, and a configuration entry adds the encoded configuration. Default 64.
    /// </summary>
    public int NoopBytes { get; init; } = 64;

    /// <summary>Returns an error message for each invalid setting.</summary>
    public IReadOnlyList<string> Validate()
    {
        var faults = new List<string>();
        Require(Self != NodeId.None, "Self must be a member id other than 0");
        Require(HeartbeatTicks >= 1, "HeartbeatTicks must be at least 1");
        Require(ElectionTicks > HeartbeatTicks, "ElectionTicks must be greater than HeartbeatTicks");
        Require(
            ElectionTicksMax == 0 || ElectionTicksMax >= ElectionTicks,
            "ElectionTicksMax must be at least ElectionTicks, or 0");
        Require(AppendBytes >= 1, "AppendBytes must be at least 1");
        Require(InflightBytesMax >= AppendBytes, "InflightBytesMax must be at least AppendBytes");
        Require(InflightMessagesMax >= 1, "InflightMessagesMax must be at least 1");
        Require(UnpersistedBytesMax >= 1, "UnpersistedBytesMax must be at least 1");
        Require(UnappliedBytesMax >= 1, "UnappliedBytesMax must be at least 1");
        Require(CommittedBytesMax >= 1, "CommittedBytesMax must be at least 1");
        Require(PendingReadsMax >= 1, "PendingReadsMax must be at least 1");
        Require(NoopBytes >= 1, "NoopBytes must be at least 1");
        return faults;

        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                faults.Add(fault);
            }
        }
    }
}
