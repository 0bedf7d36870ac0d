using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Decides when the leader corrects revision timestamps that were written while the cluster clock was ahead; see
/// docs/format/stamps.md. Owned by the node loop.
/// </summary>
/// <param name="settleTicks">How long the peers' clock reports can be stale, and the time between proposals.</param>
internal sealed class ClockCorrector(int settleTicks) : IProposalWaiter
{
    // Two ranges of clock readings without a jump. _steady runs from the clock's last jump until now. _passed is the
    // value that _steady had when the clock last jumped backward.
    private (long FromMs, long ToMs) _steady;
    private (long FromMs, long ToMs) _passed;
    private int _dueTicks;

    /// <summary>The command to propose at this tick, or null.</summary>
    /// <param name="state">The applied state.</param>
    /// <param name="nowMs">The cluster time.</param>
    /// <param name="mayPropose">Whether this member leads, and a majority agrees on the time.</param>
    /// <param name="isSoleVoter">Whether this is the only voter, so that no peer's clock affects the time.</param>
    public CorrectClockCommand? Next(StoreRoot state, long nowMs, bool mayPropose, bool isSoleVoter)
    {
        var stepMs = nowMs - _steady.ToMs;
        _passed = stepMs < -ClockTable.ToleranceMs ? _steady : _passed;
        _steady = (Math.Abs(stepMs) > ClockTable.ToleranceMs ? nowMs : _steady.FromMs, nowMs);

        // A correction undoes a forward jump of the clock, which shows as a gap between revision timestamps. Propose
        // none if the clock was set back into a period in which it ran normally. A gap there only means that the store
        // was idle.
        var isRepeating = nowMs >= _passed.FromMs && nowMs <= _passed.ToMs;
        if (!mayPropose || isRepeating || !state.Tables.Clock.HasReturned(state.LastStampMs, nowMs))
        {
            _dueTicks = 0;
            return null;
        }

        return _dueTicks++ % settleTicks == (isSoleVoter ? 0 : settleTicks - 1)
            ? new CorrectClockCommand(state.LastStampMs, nowMs)
            : null;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        // The proposal's outcome is not needed. Next() checks the applied state, and proposes again if necessary.
    }
}
