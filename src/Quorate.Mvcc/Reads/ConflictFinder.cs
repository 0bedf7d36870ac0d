namespace Quorate.Mvcc;

/// <summary>
/// Checks whether any key in a set of ranges has changed since a revision. Nodes free compacted history at different
/// times, but they all get the same result: each keeps every version and tombstone newer than its key's floor.
/// </summary>
/// <param name="reader">Looks up key versions by key.</param>
/// <param name="records">The same key versions, in revision order.</param>
/// <param name="current">The store's current revision.</param>
/// <param name="floors">How far back the store can be read.</param>
internal readonly unsafe struct ConflictFinder(
    KvReader reader, RecordSequence records, Revision current, ReadFloors floors)
{
    // Check at least this many keys one by one before switching to a scan by revision. Just starting that scan costs
    // about as much as checking this many keys.
    private const int WalkedKeysMin = 4096;

    public ApplyResult Check(Revision since, IReadOnlyList<KeySpan> reads)
    {
        if (reads.Count == 0 || since == current)
        {
            // Nothing was read, or nothing has been written since, so there is no conflict.
            return default;
        }

        if (since > current)
        {
            return new ApplyResult { Error = ApplyError.FutureRevision };
        }

        var limits = floors;
        if (reads.Any(read => since < limits.Of(read.Key.Span, read.RangeEnd.Span)))
        {
            // Compaction may have discarded a delete since then, so a conflict cannot be ruled out.
            return new ApplyResult { Error = ApplyError.BaseCompacted };
        }

        var changed = FindLowestChangedKey(new SpanSet(reads), since.Value);
        if (changed is null)
        {
            return default;
        }

        var key = Record.Key(changed).ToArray();
        var span = reads.First(read => read.Contains(key));
        return new ApplyResult
        {
            Error = ApplyError.Conflict,
            Conflict = new Conflict(
                new KeySpan(span.Key.ToArray(), span.RangeEnd.ToArray()), key, changed->IsTombstone, since,
                new Revision(changed->ModRevision)),
        };
    }

    // Finds the lowest key in the read set that has changed since the given revision. It checks key by key, but
    // switches to scanning the newer revisions once the keys far outnumber them. Both ways find the same record.
    private Record* FindLowestChangedKey(SpanSet reads, long since)
    {
        var keysLeft = WalkedKeysMin + current.Value - since;
        foreach (var range in reads.Ranges)
        {
            var (cursor, end) = reader.Seek(range.Key.Span, range.RangeEnd.Span);
            for (; !cursor.IsAt(end); cursor.MoveNext())
            {
                var latest = reader.LatestAt(cursor.Value);
                if (latest->ModRevision > since)
                {
                    return latest;
                }

                keysLeft--;
                if (keysLeft == 0)
                {
                    return FindInHistory(reads, since);
                }
            }
        }

        return null;
    }

    private Record* FindInHistory(SpanSet reads, long since)
    {
        Record* least = null;
        var scan = RecordScan.From(records, since + 1);
        for (var record = scan.Next(); record is not null; record = scan.Next())
        {
            var key = Record.Key(record);
            if ((least is null || key.SequenceCompareTo(Record.Key(least)) <= 0) && reads.Contains(key))
            {
                least = record;
            }
        }

        return least;
    }
}
