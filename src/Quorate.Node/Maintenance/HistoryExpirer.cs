using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// On the leader, periodically proposes to expire history that is older than its policy's retention time. Automatic
/// compaction cannot do this: its commands carry no time, and it does not run on an idle or full store. Owned by the
/// node loop.
/// </summary>
internal sealed class HistoryExpirer(MemberOptions options, ClusterClock clock) : IProposalWaiter
{
    // History expires by a replicated clock, which each expiry command advances by at most ClockStepMsMax. Proposing
    // six commands per ClockStepMsMax lets that clock catch up with real time after an outage.
    private readonly int _interval = options.Ticks(TimeSpan.FromMilliseconds(FloorApplier.ClockStepMsMax / 6));
    private long _lastTick;

    /// <summary>The command to propose now, or null.</summary>
    public byte[]? Next(StateInUse store, bool leads, long tick)
    {
        if (tick - _lastTick < _interval)
        {
            return null;
        }

        _lastTick = tick;
        return leads && clock is { IsAgreed: true, NowMs: > 0 and var now }
            && store.Root.Tables.Policies.Prefixes.Any(static policy => policy.KeepHistorySeconds > 0)
            ? CommandCodec.ToBytes(new ExpireHistoryCommand(now))
            : null;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        // The outcome is ignored, because the next periodic command makes up for a lost one.
    }
}
