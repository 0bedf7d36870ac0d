namespace Quorate.Mvcc;

/// <summary>
/// Finds the changes to a set of keys that compaction has not removed, newest revision first. The caller must keep its
/// read view open while it uses the results.
/// </summary>
internal static class ChangeSource
{
    // Looking up one key's history in the index costs about as much as scanning this many records. This estimate
    // decides whether to use the index or a scan.
    private const int VisitsPerKey = 8;

    // A revision counts as large in proportion to the caller's work limit. See Scanner for how it is then read.
    private const int LargeRevisionDivisor = 32;

    /// <summary>
    /// Lists the changes to the keys in <c>scope</c>, going backward from revision <c>until</c>. It uses the key index
    /// if there are few keys, and otherwise scans all records. Records that are compacted or belong to other keys are
    /// returned with a null change, so that the caller can count them toward its work limit.
    /// </summary>
    public static IEnumerable<(long Revision, KeptVersion? Change)> Visit(
        ReadView view, SpanSet scope, long until, int visitsMax) =>
        FindNewest(view, scope, until, visitsMax) is { } newest
            ? Merge(newest)
            : new Scanner(view, scope, until, largeChanges: visitsMax / LargeRevisionDivisor).Visit();

    /// <summary>The last change that one revision made to each key.</summary>
    public static IEnumerable<KeptVersion> Of(ReadView view, long revision) =>
        view.History.Changes(revision, revision + 1).Where(IsFinal);

    /// <summary>False if the same transaction changed the key again, so that this version was never current.</summary>
    public static unsafe bool IsFinal(KeptVersion change) =>
        Volatile.Read(ref change.Record->SupersededAt) != change.Revision;

    /// <summary>
    /// Follows a key's versions backward, and returns the newest one at or before <c>revision</c>, or null if there is
    /// none. Adds the number of versions skipped to <c>visits</c>.
    /// </summary>
    public static KeptVersion? Rewind(KeptVersion? version, long revision, ref long visits)
    {
        for (; version?.Revision > revision; visits++)
        {
            version = version.Value.Older;
        }

        return version;
    }

    // Uses the index to find each key's last change at or before revision `until`. Gives up and returns null if the
    // cost exceeds visitsMax. It never gives up on a single key.
    private static PriorityQueue<KeptVersion, long>? FindNewest(ReadView view, SpanSet scope, long until, int visitsMax)
    {
        var newest = new PriorityQueue<KeptVersion, long>();
        var visits = 0L;

        // Count the keys first, which is cheap because it skips whole leaves of the index.
        foreach (var range in scope.Ranges)
        {
            var (place, end) = view.Reader.Seek(range.Key.Span, range.RangeEnd.Span);
            while (!place.IsAt(end) && visits <= visitsMax)
            {
                place.SkipLeaf(end, out var keys);
                visits += keys * VisitsPerKey;
            }
        }

        foreach (var latest in scope.Ranges.SelectMany(view.History.Keys))
        {
            if (visits > visitsMax)
            {
                return null;
            }

            if (Rewind(latest, until, ref visits) is { } version)
            {
                // The queue returns the lowest priority first, so negate the revision.
                newest.Enqueue(version, -version.Revision);
            }
        }

        return newest;
    }

    private static IEnumerable<(long, KeptVersion?)> Merge(PriorityQueue<KeptVersion, long> newest)
    {
        while (newest.TryDequeue(out var change, out _))
        {
            yield return (change.Revision, change);
            if (change.Older is { } older)
            {
                newest.Enqueue(older, -older.Revision);
            }
        }
    }

    // Scans the revisions from newest to oldest. The changes within a large revision are read in write order, which is
    // usually key order. That makes it cheap for the caller to select the revision's lowest keys.
    private sealed class Scanner(ReadView view, SpanSet scope, long until, int largeChanges)
    {
        private readonly RecordSequence _records = view.Root.Records;
        private readonly KeptKeys _kept = new(view.Reader, view.Root.Floors) { Root = view.Root };
        private ReverseScan _back = new(view.Root.Records, until + 1, subRevision: 0);
        private RecordScan _forward;
        private long _largeRevision;

        public IEnumerable<(long, KeptVersion?)> Visit()
        {
            while (Next() is { } visit)
            {
                yield return visit;
            }
        }

        private unsafe (long, KeptVersion?)? Next()
        {
            // _largeRevision is the revision that is being read forward, or 0 while the scan runs backward.
            var record = _largeRevision == 0 ? null : _forward.Next();
            if (record is null || record->ModRevision != _largeRevision)
            {
                record = _back.Next();

                // Going backward, a revision's last change comes first, so its sub-revision shows the revision's size.
                var isLarge = record is not null && record->SubRevision >= largeChanges;
                _largeRevision = isLarge ? record->ModRevision : 0;
                if (_largeRevision != 0)
                {
                    // Read this revision from its first change. The backward scan later resumes before it.
                    _back = new ReverseScan(_records, _largeRevision, subRevision: 0);
                    _forward = RecordScan.From(_records, _largeRevision);
                    record = _forward.Next();
                }
            }

            if (record is null)
            {
                return null;
            }

            var change = scope.Contains(Record.Key(record)) ? _kept.Of(record) : null;
            return (record->ModRevision, change);
        }
    }
}
