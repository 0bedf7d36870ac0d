namespace Quorate.Simulator;

/// <summary>A clock that follows virtual time, but pauses while the cluster has no running leader.</summary>
/// <param name="events">The source of virtual time.</param>
/// <param name="allowanceUs">How long the clock keeps running after the last tick of a leader.</param>
internal sealed class LeaderClock(EventQueue events, long allowanceUs)
{
    private long _countedUs;
    private long _seenUs;

    public long Now => _countedUs + Math.Min(events.Now - _seenUs, allowanceUs);

    /// <summary>Called on each tick of a leader.</summary>
    public void LeaderRuns() => (_countedUs, _seenUs) = (Now, events.Now);
}
