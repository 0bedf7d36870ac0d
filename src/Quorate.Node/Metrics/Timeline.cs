using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The times at which a batch of entries was committed and applied, on the member's clock.</summary>
/// <param name="Entries">The entries of the batch.</param>
/// <param name="Committed">When they were committed and durable here, and so were queued.</param>
/// <param name="Began">When apply started.</param>
/// <param name="Ended">When readers could see them.</param>
public readonly record struct ApplyTimes(EntryRange Entries, long Committed, long Began, long Ended);

/// <summary>
/// Records when recent WAL fsyncs ran and when recent batches of entries were applied. These times show what a slow or
/// traced request waited for, without each request having to collect timestamps. Thread-safe.
/// </summary>
public sealed class Timeline
{
    private const int Kept = 256;

    private readonly Lock _gate = new();
    private readonly ApplyTimes[] _applies = new ApplyTimes[Kept];
    private readonly (long Began, long Ended)[] _syncs = new (long, long)[Kept];
    private uint _applyCount;
    private uint _syncCount;

    /// <summary>
    /// Finds the batch that applied an entry. Returns null if it is too old or arrived in a snapshot.
    /// </summary>
    public ApplyTimes? FindApply(LogIndex index)
    {
        lock (_gate)
        {
            var found = Array.Find(_applies, batch => batch.Entries.First <= index && index <= batch.Entries.Last);
            return found.Ended == 0 ? null : found;
        }
    }

    /// <summary>
    /// Finds the WAL fsync that overlaps an interval the most, clipped to that interval; null if none does.
    /// </summary>
    public (long Began, long Ended)? FindLongestSync(long from, long to)
    {
        lock (_gate)
        {
            var longest = _syncs.Select(sync => (Began: Math.Max(sync.Began, from), Ended: Math.Min(sync.Ended, to)))
                .MaxBy(static sync => sync.Ended - sync.Began);
            return longest.Ended > longest.Began ? longest : null;
        }
    }

    internal void Applied(in ApplyTimes batch)
    {
        lock (_gate)
        {
            _applies[_applyCount++ % Kept] = batch;
        }
    }

    internal void Synced(long began, long ended)
    {
        lock (_gate)
        {
            _syncs[_syncCount++ % Kept] = (began, ended);
        }
    }
}
