namespace Quorate.Simulator;

/// <summary>Virtual time during which the cluster had a running leader.</summary>
/// <param name="events">Virtual time.</param>
/// <param name="allowanceUs">How much of each leaderless period still counts.</param>
internal sealed class LeaderClock(EventQueue events, long allowanceUs)
{
    private long _countedUs;
    private long _seenUs;

    public long Now => _countedUs + Math.Min(events.Now - _seenUs, allowanceUs);

    /// <summary>Called on each tick of a leader.</summary>
    public void LeaderRuns() => (_countedUs, _seenUs) = (Now, events.Now);
}
