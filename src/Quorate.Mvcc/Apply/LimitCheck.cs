namespace Quorate.Mvcc;

/// <summary>
/// Checks, before anything is written, whether a command's net effect would exceed the usage limit of a key prefix. It
/// reads no values. If several prefixes would exceed their limits, it reports the last in key order, which is the
/// innermost if they are nested.
/// </summary>
internal sealed unsafe class LimitCheck
{
    private readonly WriteBatch _batch;

    // The keys that the command puts and that a prefix policy covers, sorted and distinct.
    private readonly List<ReadOnlyMemory<byte>> _keys = [];

    // The net change of usage, by the index of the policy.
    private readonly SortedList<int, PrefixUsage> _changes = [];

    private LimitCheck(WriteBatch batch) => _batch = batch;

    private PolicyTable Policies => _batch.Tables.Policies;

    /// <summary>Checks one put, without allocating if it passes.</summary>
    public static ExceededLimit? Of(WriteBatch batch, in PutReader put)
    {
        var at = batch.Usage.HasLimits ? batch.Tables.Policies.Innermost(put.Key) : -1;
        if (at < 0)
        {
            // No limit applies to this key.
            return null;
        }

        var before = PrefixUsage.Of(batch.Find(put.Key));
        // The key counts toward every enclosing prefix, so check each, from the innermost outward.
        for (; at >= 0; at = batch.Tables.Policies.Parent(at))
        {
            if (batch.Usage.Check(at, PrefixUsage.After(put, before) - before) is { } exceeded)
            {
                return exceeded;
            }
        }

        return null;
    }

    /// <summary>Checks puts and range deletes, which take effect in the given order.</summary>
    public static ExceededLimit? Of(WriteBatch batch, List<Command> writes) => new LimitCheck(batch).Run(writes);

    // Returns a prefix limit that the writes would exceed together, or null.
    private ExceededLimit? Run(List<Command> writes)
    {
        // Collect the distinct keys that are put under a policy, in key order.
        foreach (var key in writes.OfType<PutCommand>().Select(static put => put.Key).Order(KeyRange.Order))
        {
            if (Policies.Innermost(key.Span) >= 0 && (_keys.Count == 0 || !_keys[^1].Span.SequenceEqual(key.Span)))
            {
                _keys.Add(key);
            }
        }

        CountPutKeys(writes);

        // So far, only the keys that are put have been counted. Deletes of other keys can only lower the usage, so scan
        // the deleted ranges only if a limit appears to be exceeded.
        if (FindExceeded() is null)
        {
            return null;
        }

        var deleted = new SpanSet(
            writes.OfType<DeleteRangeCommand>().Select(static delete => new KeySpan(delete.Key, delete.RangeEnd)));
        foreach (var range in deleted.Ranges)
        {
            CountOtherKeys(range);
        }

        return FindExceeded();
    }

    // Computes the usage change of each key that is put. The writes are replayed in order, because etcd sometimes lets
    // a transaction both put and delete the same key.
    private void CountPutKeys(List<Command> writes)
    {
        PrefixUsage[] before = [.. _keys.Select(key => PrefixUsage.Of(_batch.Find(key.Span)))];
        PrefixUsage[] after = [.. before];
        foreach (var write in writes)
        {
            if (write is PutCommand put && Search(put.Key) is >= 0 and var at)
            {
                after[at] = PrefixUsage.After(PutReader.Of(put), after[at]);
            }
            else if (write is DeleteRangeCommand delete)
            {
                after.AsSpan(KeysIn(delete)).Clear();
            }
        }

        for (var at = 0; at < _keys.Count; at++)
        {
            Count(_keys[at].Span, after[at] - before[at]);
        }
    }

    // Subtracts the usage of a deleted range, except for the keys that CountPutKeys has counted.
    private void CountOtherKeys(KeySpan range)
    {
        var reader = _batch.Reader;
        var next = CountBelow(range.Key);
        var (cursor, end) = reader.Seek(range.Key.Span, range.RangeEnd.Span);
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = reader.LatestAt(cursor.Value);
            var key = Record.Key(record);
            while (next < _keys.Count && _keys[next].Span.SequenceCompareTo(key) < 0)
            {
                next++;
            }

            var isCounted = next < _keys.Count && _keys[next].Span.SequenceEqual(key);
            if (!isCounted)
            {
                Count(key, default(PrefixUsage) - PrefixUsage.Of(record));
            }
        }
    }

    private void Count(ReadOnlySpan<byte> key, PrefixUsage change)
    {
        for (var at = Policies.Innermost(key); at >= 0; at = Policies.Parent(at))
        {
            _changes[at] = _changes.GetValueOrDefault(at) + change;
        }
    }

    private ExceededLimit? FindExceeded() => _changes
        .Select(change => _batch.Usage.Check(change.Key, change.Value))
        .LastOrDefault(static exceeded => exceeded is not null);

    private Range KeysIn(DeleteRangeCommand delete)
    {
        var from = CountBelow(delete.Key);
        var to = EndOf(delete);
        return from..Math.Max(from, to);
    }

    private int EndOf(DeleteRangeCommand delete)
    {
        if (KeyRange.IsSingle(delete.RangeEnd.Span))
        {
            return Search(delete.Key) + 1;
        }

        return KeyRange.IsFromKey(delete.RangeEnd.Span) ? _keys.Count : CountBelow(delete.RangeEnd);
    }

    private int Search(ReadOnlyMemory<byte> key) => _keys.BinarySearch(key, KeyRange.Order);

    private int CountBelow(ReadOnlyMemory<byte> key)
    {
        var at = Search(key);
        return at >= 0 ? at : ~at;
    }
}
