namespace Quorate.Mvcc;

/// <summary>
/// Finds the versions of keys that have not been compacted. It reads either a read view or the writer's latest state,
/// which is not yet visible to readers.
/// </summary>
internal sealed class KeptKeys(KvReader reader, HistoryFloors floors)
{
    public KvReader Reader => reader;

    /// <summary>
    /// The read view's state of the store; null if this instance reads the writer's latest state instead.
    /// </summary>
    public StoreRoot? Root { get; init; }

    /// <summary>Returns the key version in a record, or null if the record is null or has been compacted.</summary>
    public unsafe KeptVersion? Of(Record* record)
    {
        if (record is null)
        {
            return null;
        }

        var floor = floors.Of(Record.Key(record));
        return Record.IsKept(record, floor) ? new KeptVersion(this, record, floor) : null;
    }

    public unsafe KeptVersion? Latest(ReadOnlySpan<byte> key) => Of(reader.FindLatest(key));

    /// <summary>The newest change of each key in key order, including deletes.</summary>
    public IEnumerable<KeptVersion> In(KeySpan keys)
    {
        if (!KeyRange.IsSingle(keys.RangeEnd.Span))
        {
            return Walk(keys);
        }

        return Latest(keys.Key.Span) is { } latest ? [latest] : [];
    }

    private IEnumerable<KeptVersion> Walk(KeySpan keys)
    {
        var (cursor, end) = reader.Seek(keys.Key.Span, keys.RangeEnd.Span);
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            if (LatestAt(cursor.Value) is { } latest)
            {
                yield return latest;
            }
        }
    }

    private unsafe KeptVersion? LatestAt(ulong value) => Of(reader.LatestAt(value));
}
