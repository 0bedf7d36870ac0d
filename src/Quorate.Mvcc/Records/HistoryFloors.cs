namespace Quorate.Mvcc;

/// <summary>
/// The compact revision of one key range. Ranges form a sorted list, and each ends where the next one starts.
/// </summary>
/// <param name="Start">The first key.</param>
/// <param name="Floor">The revision that these keys are compacted to.</param>
/// <param name="UnixMs">A time by which revision <c>Floor</c> had been written; 0 if unknown.</param>
internal sealed record FloorRange(byte[] Start, long Floor, long UnixMs);

/// <summary>
/// Records each key's floor: the revision to which its history is actually compacted. A floor never decreases, and is
/// at most the store's compact revision. A lower floor keeps extra history, but etcd's API still cannot read below the
/// compact revision.
/// </summary>
/// <param name="Ranges">Sorted ranges that cover all keys. Empty if every floor is the compact revision.</param>
/// <param name="Compact">The compact revision.</param>
internal readonly record struct HistoryFloors(FloorRange[] Ranges, long Compact)
{
    /// <summary>The compaction state of a store that was never compacted.</summary>
    public static HistoryFloors None => new([], Revision.NeverCompacted.Value);

    /// <summary>Whether all keys are compacted to the store's compact revision.</summary>
    public bool IsUniform => Ranges.Length == 0;

    public long Lowest => IsUniform ? Compact : Ranges.Min(static range => range.Floor);

    public long Of(ReadOnlySpan<byte> key) => IsUniform ? Compact : Ranges[IndexOf(key)].Floor;

    public long HighestOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        FindHighest(key, rangeEnd)?.Floor ?? Compact;

    /// <summary>Whether a version is still stored, even if only the history API can read it.</summary>
    public unsafe bool Keeps(Record* record) =>
        Record.IsKept(record, Compact) || (!IsUniform && Record.IsKept(record, Of(Record.Key(record))));

    /// <summary>
    /// Of the ranges that overlap the given keys, returns the one compacted furthest; null if <see cref="IsUniform"/>.
    /// </summary>
    public FloorRange? FindHighest(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        if (IsUniform)
        {
            return null;
        }

        var first = IndexOf(key);
        var highest = Ranges[first];
        for (var at = first + 1; at < Ranges.Length && KeyRange.Contains(key, rangeEnd, Ranges[at].Start); at++)
        {
            if (Ranges[at].Floor > highest.Floor)
            {
                highest = Ranges[at];
            }
        }

        return highest;
    }

    /// <summary>
    /// Splits the ranges at the given keys, and returns the sorted, distinct start keys of the resulting ranges.
    /// </summary>
    public List<byte[]> SplitAt(IEnumerable<byte[]> keys)
    {
        List<byte[]> starts = [[]];
        var all = keys.Concat(Ranges.Select(static range => range.Start));
        foreach (var key in all.OrderBy(static key => (ReadOnlyMemory<byte>)key, KeyRange.Order))
        {
            if (!key.AsSpan().SequenceEqual(starts[^1]))
            {
                starts.Add(key);
            }
        }

        return starts;
    }

    private int IndexOf(ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = Ranges.Length - 1;
        while (low < high)
        {
            var middle = (low + high + 1) >> 1;
            if (key.SequenceCompareTo(Ranges[middle].Start) >= 0)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }
}
