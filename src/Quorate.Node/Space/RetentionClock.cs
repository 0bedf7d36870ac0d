using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Measures which revisions are older than the retention. Every member does, so that a new leader can continue. Owned
/// by the node loop.
/// </summary>
/// <param name="history">The retention setting.</param>
/// <param name="ticksOf">Converts a duration to ticks.</param>
internal sealed class RetentionClock(HistoryKept history, Func<TimeSpan, int> ticksOf)
{
    // As in etcd, measure ten times per retention period, and at least ten times per hour. If retention is a number of
    // revisions, measure every five minutes.
    private const int SamplesPerPeriod = 10;
    private static readonly TimeSpan LongestPeriod = TimeSpan.FromHours(1);
    private static readonly TimeSpan CountingInterval = TimeSpan.FromMinutes(5);

    private readonly int _interval = history.Period is { } period
        ? Math.Max(1, ticksOf(period < LongestPeriod ? period : LongestPeriod) / SamplesPerPeriod)
        : ticksOf(CountingInterval);

    private readonly Queue<(long Tick, Revision Revision)> _samples = new();
    private long _nextTick;

    /// <summary>The revision up to which history has expired; 0 if none has.</summary>
    public long Expired { get; private set; }

    /// <summary>Returns whether it has measured, given the store's current revision.</summary>
    public bool Tick(Revision current, long tick)
    {
        if (history.IsAll || tick < _nextTick)
        {
            return false;
        }

        _nextTick = tick + _interval;
        if (history.Period is not { } period)
        {
            Expired = Math.Max(0, current.Value - history.Revisions);
            return true;
        }

        _samples.Enqueue((tick, current));
        while (_samples.Peek().Tick <= tick - ticksOf(period))
        {
            Expired = _samples.Dequeue().Revision.Value;
        }

        return true;
    }
}
