using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Decides when the leader corrects revision timestamps that were written while the cluster clock was ahead; see
/// docs/format/stamps.md. Owned by the node loop.
/// </summary>
/// <param name="settleTicks">How long the peers' clock reports can be stale, and the time between proposals.</param>
internal sealed class ClockCorrector(int settleTicks) : IProposalWaiter
{
    // _sinceJump is the period from the clock's last jump until now.
    // _beforeSetBack is the period of normal running that ended with the clock's last backward jump.
    private (long FromMs, long ToMs) _sinceJump;
    private (long FromMs, long ToMs) _beforeSetBack;
    private int _dueTicks;

    /// <summary>Whether it is counting the ticks until a correction.</summary>
    public bool IsCounting => _dueTicks > 0;

    /// <summary>Returns the timestamp correction to propose at this tick, or null if none is due.</summary>
    /// <param name="state">The applied state.</param>
    /// <param name="nowMs">The cluster time.</param>
    /// <param name="mayPropose">Whether this member leads, and a majority agrees on the time.</param>
    /// <param name="isSoleVoter">Whether this is the only voter, so that no peer's clock affects the time.</param>
    public CorrectClockCommand? Next(StoreRoot state, long nowMs, bool mayPropose, bool isSoleVoter)
    {
        var stepMs = nowMs - _sinceJump.ToMs;
        if (stepMs < -ClockTable.ToleranceMs)
        {
            _beforeSetBack = _sinceJump;
        }

        if (Math.Abs(stepMs) > ClockTable.ToleranceMs)
        {
            _sinceJump.FromMs = nowMs;
        }

        _sinceJump.ToMs = nowMs;

        // A gap between revision timestamps can mean that the clock jumped forward, or that the store was idle. If the
        // clock was set back to a time that it had already passed without jumping, a gap at that time was only
        // idleness, and must not be corrected.
        var isRepeating = nowMs >= _beforeSetBack.FromMs && nowMs <= _beforeSetBack.ToMs;
        if (!mayPropose || isRepeating || !state.Tables.Clock.HasReturned(state.LastStampMs, nowMs))
        {
            _dueTicks = 0;
            return null;
        }

        // A sole voter proposes at once, and any other leader after the clocks have settled. Both retry periodically.
        var firstTick = isSoleVoter ? 0 : settleTicks - 1;
        var isDue = _dueTicks % settleTicks == firstTick;
        _dueTicks++;
        return isDue ? new CorrectClockCommand(state.LastStampMs, nowMs) : null;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        // The proposal's outcome is not needed. Next() checks the applied state, and proposes again if necessary.
    }
}
