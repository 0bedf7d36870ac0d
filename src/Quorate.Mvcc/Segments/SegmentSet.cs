namespace Quorate.Mvcc;

/// <summary>
/// Locates the values of one version of the store. Older values are in segment files. Values written since the last
/// checkpoint are in memory blocks, called the tail. Both are ordered by row, which is a value's sequence number. The
/// set is immutable, so a read view keeps reading the files that it began with.
/// </summary>
/// <param name="Files">The segments of the last checkpoint.</param>
/// <param name="Tail">The memory blocks. The first may also hold values that are already in a file.</param>
/// <param name="TailStart">The first row that is in no file.</param>
/// <param name="Floors">
/// The compact revision of each key range at the last checkpoint. The files hold no older history.
/// </param>
/// <param name="Cache">Values that were read from files.</param>
internal sealed record SegmentSet(
    Segment[] Files, TailBlock[] Tail, long TailStart, HistoryFloors Floors, ValueCache Cache)
{
    /// <summary>
    /// Whether the set belongs to a read of many values. Those are cached only while the cache has unused space, so
    /// that they do not evict the values of small reads.
    /// </summary>
    public bool IsForScan { get; init; }

    /// <summary>The segment and offset of a value that is not in the tail.</summary>
    public (Segment Segment, int Offset) Locate(long row)
    {
        var low = 0;
        var high = Files.Length - 1;
        while (low < high)
        {
            var middle = (low + high + 1) >> 1;
            if (Files[middle].FirstRow <= row)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        var segment = Files[low];
        return (segment, segment.Offsets[segment.OrdinalOf(row)]);
    }

    /// <summary>Reads a value that is still in memory (the tail), given its sequence number (row).</summary>
    public ReadOnlySpan<byte> ReadTail(long row, int length)
    {
        var low = 0;
        var high = Tail.Length - 1;
        while (low < high)
        {
            var middle = (low + high + 1) >> 1;
            if (Tail[middle].FirstRow <= row)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return Tail[low].Read(row, length);
    }
}

/// <summary>
/// A block of unflushed values with consecutive row numbers. The values are stored from the start of the chunk forward,
/// and their offsets from its end backward.
/// </summary>
internal readonly unsafe record struct TailBlock(RecordChunk Chunk, long FirstRow)
{
    /// <summary>The chunk size needed for one value of this length and its offset, rounded up to 4 bytes.</summary>
    public static int CapacityFor(int length) => (length + (2 * sizeof(int)) - 1) & -sizeof(int);

    /// <summary>Appends a value with the next sequence number (row). Returns false if it does not fit.</summary>
    public bool TryAppend(long row, ReadOnlySpan<byte> value)
    {
        if (Chunk.Used + value.Length + ((row - FirstRow + 1) * sizeof(int)) > Chunk.Capacity)
        {
            return false;
        }

        var offset = *OffsetOf(row) = Chunk.Take(value.Length);
        value.CopyTo(new Span<byte>((byte*)Chunk.Address + offset, value.Length));
        return true;
    }

    /// <summary>Reads the value with the given sequence number (row) from this block.</summary>
    public ReadOnlySpan<byte> Read(long row, int length) => new((byte*)Chunk.Address + *OffsetOf(row), length);

    private int* OffsetOf(long row) => (int*)(Chunk.Address + Chunk.Capacity) - 1 - (row - FirstRow);
}
