namespace Quorate.Mvcc;

/// <summary>
/// Checks, without blocking, whether a read would have to wait for the disk. Values found in the page cache are copied
/// to the value cache, so the actual read makes no system call.
/// </summary>
internal sealed class ColdProbe : IRangeSink
{
    // A read of more keys than this is assumed to need the disk: prefetching its last values could evict its first ones
    // from the cache.
    private const int KeysMax = 1024;

    private int _keys;

    /// <summary>Whether any query probed so far may have to wait for the disk.</summary>
    public bool IsCold { get; private set; }

    ValueUse IRangeSink.Values => ValueUse.Prefetch;

    /// <summary>
    /// Checks whether one query may need the disk, and sets <c>IsCold</c> if so. The check walks the index as the query
    /// itself would, so do not call it for expensive queries.
    /// </summary>
    public void Probe(in KvReader reader, in RangeQuery query, Revision current, Revision compact)
    {
        if (IsCold || query.CountOnly || reader.Segments is not { Files.Length: > 0 })
        {
            return;
        }

        // Sorting by value reads every value of the range, so assume that it needs the disk.
        IsCold = query.OrderBy == SortTarget.Value && !query.RangeEnd.IsEmpty;
        if (!IsCold && !query.KeysOnly)
        {
            RangeReader.Read(reader, query with { NoCount = true }, current, compact, this);
        }
    }

    bool IRangeSink.TryTake(in StoredKeyValue kv)
    {
        IsCold = kv.UnreadLength > 0 || ++_keys > KeysMax;
        return !IsCold;
    }
}
