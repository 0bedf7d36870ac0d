using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Compacts history automatically: the leader proposes a compaction when revisions exceed the retention period or
/// count. Every member samples the revision over time, so that a new leader can continue. Owned by the node loop.
/// </summary>
/// <param name="history">The retention setting.</param>
/// <param name="ticksOf">Converts a duration to ticks.</param>
internal sealed class AutoCompactor(HistoryKept history, Func<TimeSpan, int> ticksOf) : IProposalWaiter
{
    // As in etcd, check for a due compaction ten times per retention period, and at least ten times per hour. If
    // retention is a number of revisions, check every five minutes.
    private const int NotesPerPeriod = 10;
    private static readonly TimeSpan LongestPeriod = TimeSpan.FromHours(1);
    private static readonly TimeSpan CountingInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly int _interval = history.Period is { } period
        ? Math.Max(1, ticksOf(period < LongestPeriod ? period : LongestPeriod) / NotesPerPeriod)
        : ticksOf(CountingInterval);

    private readonly Queue<(long Tick, Revision Revision)> _notes = new();
    private bool _underWay;
    private long _nextTick;
    private long _retryTick;
    private Revision _expired;

    /// <summary>Returns the encoded compaction command to propose now, or null if none is due.</summary>
    /// <param name="current">The store's revision.</param>
    /// <param name="compact">Its compact revision.</param>
    /// <param name="leads">Whether this member leads.</param>
    /// <param name="tick">The current tick.</param>
    /// <param name="claims">Revisions that transactions have pinned are not compacted.</param>
    public byte[]? Next(Revision current, Revision compact, bool leads, long tick, ClaimTable? claims = null)
    {
        if (history.IsAll || tick < _nextTick)
        {
            return null;
        }

        _nextTick = tick + _interval;
        var oldest = history.Period is { } period
            ? FindOldest(current, tick, ticksOf(period))
            : new Revision(current.Value - history.Revisions);
        _expired = oldest > _expired ? oldest : _expired;
        oldest = claims?.OldestPin is { } pin && pin.Revision < oldest ? pin.Revision : oldest;
        if (!leads || oldest <= compact || oldest <= Revision.Empty || Volatile.Read(ref _underWay))
        {
            return null;
        }

        Volatile.Write(ref _underWay, true);
        return CommandCodec.ToBytes(new CompactCommand(oldest.Value));
    }

    /// <summary>
    /// Returns the revision up to which expired history is still stored, because pins have protected it; null if there
    /// is none. The caller must revoke those pins and propose the compaction, with this object as its waiter.
    /// </summary>
    public long? NextOverdue(Revision compact, long tick, ClaimTable claims)
    {
        var revision = Math.Min(_expired.Value, claims.AdminPinRevision);
        if (revision <= Math.Max(compact.Value, Revision.Empty.Value) || tick < _retryTick
            || Volatile.Read(ref _underWay))
        {
            return null;
        }

        _retryTick = tick + ticksOf(RetryInterval);
        Volatile.Write(ref _underWay, true);
        return revision;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Volatile.Write(ref _underWay, false);

    // Returns the revision that was current one period ago, or none if no sample is that old.
    private Revision FindOldest(Revision current, long tick, int periodTicks)
    {
        _notes.Enqueue((tick, current));
        var oldest = Revision.None;
        while (_notes.Peek().Tick <= tick - periodTicks)
        {
            oldest = _notes.Dequeue().Revision;
        }

        return oldest;
    }
}
