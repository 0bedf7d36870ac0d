namespace Quorate.Mvcc;

/// <summary>
/// Where the values of one root are: the older ones in segment files, and those since the last checkpoint in blocks of
/// memory, the tail. Both are in row order. Immutable, so a view keeps reading the files that it began with.
/// </summary>
/// <param name="Files">The segments of the last checkpoint.</param>
/// <param name="Tail">The blocks. The first may also hold rows that are in a file by now.</param>
/// <param name="TailStart">The first row that is in no file.</param>
/// <param name="TailRevision">No version in the tail is older than this revision.</param>
/// <param name="Floors">The floors of the last checkpoint. The files hold no history below them.</param>
/// <param name="Cache">Values that were read from files.</param>
internal sealed record SegmentSet(
    Segment[] Files, TailBlock[] Tail, long TailStart, long TailRevision, HistoryFloors Floors, ValueCache Cache)
{
    /// <summary>The segment and offset of a value that is not in the tail.</summary>
    public (Segment Segment, int Offset) Locate(long row)
    {
        var (low, high) = (0, Files.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) >> 1;
            (low, high) = Files[middle].FirstRow <= row ? (middle, high) : (low, middle - 1);
        }

        var segment = Files[low];
        return (segment, segment.Offsets[segment.OrdinalOf(row)]);
    }

    /// <summary>A value in the tail.</summary>
    public ReadOnlySpan<byte> ReadTail(long row, int length)
    {
        var (low, high) = (0, Tail.Length - 1);
        while (low < high)
        {
            var middle = (low + high + 1) >> 1;
            (low, high) = Tail[middle].FirstRow <= row ? (middle, high) : (low, middle - 1);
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
    /// <summary>The smallest chunk that holds a value.</summary>
    public static int CapacityFor(int length) => (length + (2 * sizeof(int)) - 1) & -sizeof(int);

    /// <summary>Adds the value of the next row, if it fits.</summary>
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

    /// <summary>The value of a row.</summary>
    public ReadOnlySpan<byte> Read(long row, int length) => new((byte*)Chunk.Address + *OffsetOf(row), length);

    private int* OffsetOf(long row) => (int*)(Chunk.Address + Chunk.Capacity) - 1 - (row - FirstRow);
}
