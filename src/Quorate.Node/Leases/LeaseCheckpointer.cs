using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Periodically records the time of the leader's lease clock in the Raft log while leases exist, so that the next
/// leader can continue measuring lease ages from it. Owned by the node loop.
/// </summary>
internal sealed class LeaseCheckpointer(LeaseClock clock, MemberTime time) : IProposalWaiter
{
    private ulong _term;
    private long _offsetMs;
    private long _proposedMs;
    private volatile LeaseTable? _marked;
    private volatile bool _isInFlight;

    /// <summary>The time until the next checkpoint is due.</summary>
    public long MsUntilDue(StoreRoot state)
    {
        if (state.Tables.Leases.Leases.Count == 0 || state.FeatureLevel < state.Tables.LeaseCheckpoints.Level)
        {
            return long.MaxValue;
        }

        var intervalMs = state.Tables.Leases != _marked ? LeaseClock.MarkMs : LeaseClock.CheckpointMs;
        return _proposedMs + intervalMs - time.NowMs;
    }

    /// <summary>The command to propose now, or null.</summary>
    /// <param name="state">The state of a leader that has applied an entry of its own term.</param>
    public byte[]? Next(StoreRoot state)
    {
        var leases = state.Tables.Leases;
        var checkpoints = state.Tables.LeaseCheckpoints;
        if (_term != state.Applied.Term)
        {
            // The time written to the log is this member's lease clock plus an offset. In a new term, choose the offset
            // so that this time continues from where the previous leader left off.
            _offsetMs = clock.ReplicatedMs(checkpoints) - clock.NowMs;
            _term = state.Applied.Term;
            _marked = null;
        }

        // A checkpoint names the applied index (a mark) only if the leases have changed since the last one.
        var needsMark = leases != _marked;
        if (_isInFlight || MsUntilDue(state) > 0)
        {
            return null;
        }

        _proposedMs = time.NowMs;
        _marked = leases;
        _isInFlight = true;
        return CommandCodec.ToBytes(new LeaseCheckpointCommand(
            _term, clock.NowMs + _offsetMs, needsMark ? state.Applied.Index : 0, time.WallMs));
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        if (!outcome.IsDone)
        {
            _marked = null;
        }

        _isInFlight = false;
    }
}
