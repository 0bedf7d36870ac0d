using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// On the leader, periodically proposes to expire history that is older than its policy's retention time. Automatic
/// compaction cannot do this: its commands carry no time, and it does not run on an idle or full store. Owned by the
/// node loop.
/// </summary>
internal sealed class HistoryExpirer(MemberOptions options, ClusterClock clock) : IProposalWaiter
{
    // The age of history is measured by a replicated clock. Each expiry command advances that clock by at most
    // ClockStepMsMax, so it falls behind during an outage. At this interval, it can catch up by running six times as
    // fast as real time.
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
