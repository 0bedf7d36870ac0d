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
    // ClockStepMsMax, so it falls behind during an outage. Commands are frequent enough for it to catch up by running
    // this many times as fast as real time.
    private const int CatchUpSpeed = 6;

    private readonly int _interval =
        options.Ticks(TimeSpan.FromMilliseconds(FloorApplier.ClockStepMsMax / CatchUpSpeed));

    private long _lastTick;

    /// <summary>The command to propose now, or null.</summary>
    public byte[]? Next(StateInUse store, bool leads, long tick)
    {
        if (tick - _lastTick < _interval)
        {
            return null;
        }

        _lastTick = tick;

        // The command carries the cluster time, so a majority of the voters' clocks must agree on it.
        if (!leads || !clock.IsAgreed)
        {
            return null;
        }

        // The time is 0 while it is unknown.
        var nowMs = clock.NowMs;
        if (nowMs <= 0 || !store.Root.Tables.Policies.Prefixes.Any(static policy => policy.KeepHistorySeconds > 0))
        {
            return null;
        }

        return CommandCodec.ToBytes(new ExpireHistoryCommand(nowMs));
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        // The outcome is ignored, because the next periodic command makes up for a lost one.
    }
}
