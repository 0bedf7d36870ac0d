using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Detects that WAL writes hang. Owned by the node loop; see docs/concepts/streams.md.</summary>
internal sealed class DiskStallDetector(
    GroupContext context, StatusPublisher status,
    Func<(long Syncs, bool IsPending, long WritingBytes, bool NoSpace)> readLog)
{
    // A large write gets another election timeout for each block of this size.
    private const long BytesPerTimeout = 16 * 1024 * 1024;

    private long _syncs;
    private long _progressTick;
    private bool _wasFull;
    private volatile DiskStall _stall;

    /// <summary>Whether the disk is full, or has completed no pending write for half an election timeout.</summary>
    public bool IsBlocked { get; private set; }

    /// <summary>How many ticks the pending write has waited, also for space; a large one is scaled down.</summary>
    public long WaitingTicks { get; private set; }

    /// <summary>Whether the cluster continues without this member because its disk hangs. Thread-safe.</summary>
    public DiskStall Stall => _stall;

    /// <summary>Checks the WAL's progress.</summary>
    /// <param name="leader">The health report of the leader, if that is another member.</param>
    public void Tick(Vitals? leader)
    {
        var raft = status.Raft;
        var log = readLog();

        // The wait starts over when an fsync completes, and when the disk becomes full or has space again.
        var isWaiting = log.IsPending && log.Syncs == _syncs && log.NoSpace == _wasFull;
        _wasFull = log.NoSpace;
        _syncs = log.Syncs;
        if (!isWaiting)
        {
            _progressTick = context.Clock.Now;
        }

        var waitingTicks = context.Clock.Now - _progressTick;

        // A large write is allowed more time, so its wait is scaled down.
        WaitingTicks = waitingTicks / (1 + (log.WritingBytes / BytesPerTimeout));
        IsBlocked = log.NoSpace || 2 * waitingTicks > context.Options.ElectionTicks;

        // If the leader's disk hangs too, as when members share a disk, there is no better member for clients.
        var isLeftBehind = leader is not null && leader.Candidacy is not { IsYielding: true }
            && LogIndex.Max(leader.Applied.Index, raft.Commit) > raft.Persisted;

        // A full disk does not hang: writes are rejected for lack of space instead.
        if (log.NoSpace || !IsBlocked || !isLeftBehind)
        {
            _stall = DiskStall.None;
            return;
        }

        _stall = WaitingTicks < context.Options.ElectionTicks ? DiskStall.Brief : DiskStall.Lasting;
    }
}
