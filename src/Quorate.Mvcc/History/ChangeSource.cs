namespace Quorate.Mvcc;

/// <summary>Finds the retained changes of a set of keys, newest revision first. The view must stay open.</summary>
internal static class ChangeSource
{
    // The estimated cost of reading one key's history through the index, as a number of scanned records. It is used to
    // choose between the index and a scan.
    private const int VisitsPerKey = 8;

    /// <summary>
    /// Lists the changes to the keys in <c>scope</c>, going backward from revision <c>until</c>. A visited version that
    /// is compacted or out of scope yields a null change, so that the caller can count and limit the work. Uses the key
    /// index if the scope has few keys, and otherwise scans all records.
    /// </summary>
    public static IEnumerable<(long Revision, KeptVersion? Change)> Visit(
        ReadView view, SpanSet scope, long until, int visitsMax) =>
        FindNewest(view, scope, until, visitsMax) is { } newest
            ? Merge(newest)
            : new Scanner(view, scope, until, largeChanges: visitsMax / 32).Visit();

    /// <summary>The last change that one revision made to each key.</summary>
    public static IEnumerable<KeptVersion> Of(ReadView view, long revision) =>
        view.History.Changes(revision, revision + 1).Where(IsFinal);

    /// <summary>False if the same transaction changed the key again, so that this version was never current.</summary>
    public static unsafe bool IsFinal(KeptVersion change) =>
        Volatile.Read(ref change.Record->SupersededAt) != change.Revision;

    /// <summary>
    /// Walks back from a version to its key's last put or delete at or before a revision, or to null if there is none.
    /// Adds the number of steps to <c>visits</c>.
    /// </summary>
    public static KeptVersion? Rewind(KeptVersion? version, long revision, ref long visits)
    {
        for (; version?.Revision > revision; visits++)
        {
            version = version.Value.Older;
        }

        return version;
    }

    // Uses the index to find each key's last change at or before a revision. Returns null if that would visit too many
    // keys or versions, unless the scope has only one key.
    private static PriorityQueue<KeptVersion, long>? FindNewest(ReadView view, SpanSet scope, long until, int visitsMax)
    {
        var (newest, visits) = (new PriorityQueue<KeptVersion, long>(), 0L);
        foreach (var range in scope.Ranges)
        {
            var (place, end) = view.Reader.Seek(range.Key.Span, range.RangeEnd.Span);
            while (!place.IsAt(end) && visits <= visitsMax)
            {
                place.PassLeaf(end, out var keys);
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

    // Scans the records from newest to oldest. Within a revision that has many changes, it reads them in the order of
    // writing instead. That is usually key order, so the caller can cheaply select the revision's lowest keys.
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
            var record = _largeRevision == 0 ? null : _forward.Next();
            if (record is null || record->ModRevision != _largeRevision)
            {
                record = _back.Next();
                _largeRevision = record is not null && record->SubRevision >= largeChanges ? record->ModRevision : 0;
                if (_largeRevision != 0)
                {
                    _back = new ReverseScan(_records, _largeRevision, subRevision: 0);
                    _forward = RecordScan.From(_records, _largeRevision);
                    record = _forward.Next();
                }
            }

            return record is null
                ? null
                : (record->ModRevision, scope.Contains(Record.Key(record)) ? _kept.Of(record) : null);
        }
    }
}
