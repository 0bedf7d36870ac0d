using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Decides when the leader caps the stamps that the cluster clock wrote while it was ahead; see docs/format/stamps.md.
/// Owned by the node loop.
/// </summary>
/// <param name="settleTicks">How long the peers' clock reports can be stale, and the time between proposals.</param>
internal sealed class ClockCorrector(int settleTicks) : IProposalWaiter
{
    // What the clock has run through since its last jump, and before its last jump back.
    private (long FromMs, long ToMs) _steady;
    private (long FromMs, long ToMs) _passed;
    private int _dueTicks;

    /// <summary>The command to propose at this tick, or null.</summary>
    /// <param name="state">The applied state.</param>
    /// <param name="nowMs">The cluster time.</param>
    /// <param name="mayPropose">Whether this member leads, and a majority agrees on the time.</param>
    /// <param name="isSoleVoter">Whether the time depends on no reports.</param>
    public CorrectClockCommand? Next(StoreRoot state, long nowMs, bool mayPropose, bool isSoleVoter)
    {
        var stepMs = nowMs - _steady.ToMs;
        _passed = stepMs < -ClockTable.ToleranceMs ? _steady : _passed;
        _steady = (Math.Abs(stepMs) > ClockTable.ToleranceMs ? nowMs : _steady.FromMs, nowMs);

        // A gap that the clock has run through was an idle period, not a jump.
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
        // The state shows whether the correction is still due.
    }
}
