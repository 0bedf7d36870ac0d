namespace Quorate.Mvcc;

/// <summary>
/// Measures how many bytes of history are discarded when the compact revisions of key ranges are raised. There are two
/// methods, with the same result: walk the affected keys, or scan the revisions that become compacted.
/// </summary>
internal sealed unsafe class DroppedBytes
{
    private readonly KvReader _reader;
    private readonly HistoryFloors _from;
    private readonly HistoryFloors _to;
    private readonly List<(byte[] Start, byte[]? End, long From, long To)> _raised = [];
    private readonly List<(long First, long Last)> _revisions = [];

    public DroppedBytes(KvReader reader, HistoryFloors from, HistoryFloors to)
    {
        _reader = reader;
        _from = from;
        _to = to;
        var starts = from.SplitAt(to.Ranges.Select(static range => range.Start));
        for (var at = 0; at < starts.Count; at++)
        {
            var low = from.Of(starts[at]);
            var high = to.Of(starts[at]);
            StoreInvariant.Holds(low <= high, $"the compact revision of a key range falls from {low} to {high}");
            if (low < high)
            {
                _raised.Add((starts[at], starts.ElementAtOrDefault(at + 1), low, high));
            }
        }

        // Merge the overlapping intervals of revisions, so that a scan visits each record once.
        foreach (var (_, _, low, high) in _raised.OrderBy(static range => range.From))
        {
            if (_revisions is [.., var last] && low <= last.Last)
            {
                _revisions[^1] = (last.First, Math.Max(last.Last, high));
            }
            else
            {
                _revisions.Add((low, high));
            }
        }
    }

    /// <summary>How many revisions <see cref="Scan"/> would read; 0 if no key range's compact revision rises.</summary>
    public long Revisions => _revisions.Sum(static span => span.Last - span.First);

    /// <summary>
    /// Measures the dropped bytes by walking the affected keys. Returns null if they have more versions than the limit.
    /// </summary>
    public long? TryWalk(long versionsMax)
    {
        var bytes = 0L;
        foreach (var (start, end, from, to) in _raised)
        {
            // Find the stop position by seeking to `end` as a start key. Passing it as a range end would be wrong for
            // the key "\0", which as a range end means "no upper bound".
            var stop = end is null ? default : _reader.Seek(end, KeyRange.FromKey.Span).From;
            for (var key = _reader.Seek(start, KeyRange.FromKey.Span).From; !key.IsAt(stop); key.MoveNext())
            {
                var record = _reader.LatestAt(key.Value);
                for (; record is not null; record = _reader.Previous(record, from))
                {
                    versionsMax--;
                    if (versionsMax < 0)
                    {
                        return null;
                    }

                    bytes += Measure(record, from, to);
                }
            }
        }

        return bytes;
    }

    /// <summary>
    /// Measures how many bytes of history the compaction discards, by scanning the records in revision order. The scan
    /// counts a tombstone when it reaches it, and a put when it reaches the key's next version.
    /// </summary>
    /// <param name="records">The store's records.</param>
    /// <param name="onDropped">Receives the key and the size of each discarded version.</param>
    public long Scan(RecordSequence records, Action<ReadOnlySpan<byte>, long>? onDropped = null)
    {
        var bytes = 0L;
        foreach (var (first, last) in _revisions)
        {
            var scan = RecordScan.From(records, first);
            for (var record = scan.Next(); record is not null && record->ModRevision <= last; record = scan.Next())
            {
                var from = _from.Of(Record.Key(record));
                var to = _to.Of(Record.Key(record));
                var previous = _reader.Previous(record, from);
                Drop(record, record->IsTombstone ? Measure(record, from, to) : 0);
                Drop(record, previous is not null && !previous->IsTombstone ? Measure(previous, from, to) : 0);
            }
        }

        return bytes;

        void Drop(Record* record, int cost)
        {
            bytes += cost;
            if (cost > 0)
            {
                onDropped?.Invoke(Record.Key(record), cost);
            }
        }
    }

    private static int Measure(Record* record, long from, long to) =>
        Record.IsKept(record, from) && !Record.IsKept(record, to) ? record->Cost : 0;
}
