using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Decides when the leader corrects revision timestamps that were written while the cluster clock was ahead; see
/// docs/format/stamps.md. Owned by the node loop.
/// </summary>
/// <param name="settleTicks">How long the peers' clock reports can be stale, and the time between proposals.</param>
internal sealed class ClockCorrector(int settleTicks) : IProposalWaiter
{
    // _steady is the time range that the clock has run through since its last jump. _passed is the range that it had
    // run through just before its last backward jump.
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

        // If the clock is back in a period that it has already run through without jumping, propose no correction. A
        // gap between revision timestamps in that period means that the store was idle, not that the clock jumped
        // ahead.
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
        // The outcome is ignored, because Next sees in the applied state whether a correction is still needed.
    }
}
