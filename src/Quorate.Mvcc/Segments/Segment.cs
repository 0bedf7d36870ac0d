namespace Quorate.Mvcc;

/// <summary>
/// An open segment file, with the file offset of each key version's value. A version is identified by its row number
/// (<see cref="Record.Row"/>). Immutable.
/// </summary>
/// <param name="File">The file.</param>
/// <param name="Info">Its entry in the newest checkpoint.</param>
/// <param name="FirstRevision">The revision of its first version.</param>
/// <param name="FirstRow">The row number of that version.</param>
/// <param name="Rows">The row numbers of all its versions; null if they are consecutive.</param>
/// <param name="Offsets">The offsets of their values.</param>
internal sealed record Segment(
    ISegmentFile File, SegmentInfo Info, long FirstRevision, long FirstRow, long[]? Rows, int[] Offsets)
{
    /// <summary>
    /// The number of the write batch that first made this file visible to readers; 0 until the segment has been added
    /// to the store's state.
    /// </summary>
    public long BornIn { get; init; }

    /// <summary>The row number (<c>Record.Row</c>) of the last key version in the segment.</summary>
    public long LastRow => Rows is null ? FirstRow + Offsets.Length - 1 : Rows[^1];

    /// <summary>The disk space that the segment takes.</summary>
    public long DiskBytes => Info.FileBytes + (File.UnusedLinkedBytes ?? 0);

    /// <summary>
    /// Whether this segment was written before the last purge and may still contain values that the purge must erase.
    /// Such values can remain in two places: in key versions that were marked as dead but not erased, and in the unused
    /// parts of a hard-linked WAL file.
    /// </summary>
    public bool MayHoldPurged(ulong firstCleanId) =>
        Info.Id < firstCleanId && (Info.Dead.Length > 0 || File.UnusedLinkedBytes is not null);

    /// <summary>
    /// Converts a key version's store-wide number (<c>Record.Row</c>) to its zero-based position in this segment.
    /// </summary>
    public int OrdinalOf(long row)
    {
        var ordinal = Rows is null ? row - FirstRow : Array.BinarySearch(Rows, row);
        if ((ulong)ordinal >= (ulong)Offsets.Length)
        {
            throw NoValue(this, row);
        }

        return (int)ordinal;

        static StoreInvariantException NoValue(Segment segment, long row) =>
            new($"segment {segment.Info.Id} has no value for row {row}, which is still readable");
    }

    /// <summary>The inverse of <see cref="OrdinalOf"/>.</summary>
    public long RowAt(int ordinal) => Rows?[ordinal] ?? FirstRow + ordinal;
}
