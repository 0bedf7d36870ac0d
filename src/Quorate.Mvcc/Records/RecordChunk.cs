namespace Quorate.Mvcc;

/// <summary>
/// A block of memory that holds records. A record's position is its chunk's number times 2^20, plus its offset in the
/// chunk. A record that is too large for a normal chunk gets its own chunk, where its offset is 0.
/// </summary>
/// <param name="number">
/// The chunk's number. Numbers start at 1, since position 0 means none, and are reused after a chunk is dropped.
/// </param>
/// <param name="address">The address of its memory.</param>
/// <param name="capacity">The capacity in bytes.</param>
/// <param name="bornIn">
/// The oldest write batch whose readers may use these records. Records moved here keep their old chunk's batch.
/// </param>
internal sealed class RecordChunk(int number, nint address, int capacity, long bornIn)
{
    /// <summary>The number of low bits in a record's position that hold its offset within the chunk.</summary>
    public const int OffsetBits = 20;

    private const int MarkCount = 64;

    // A sparse index with one element for each equal-sized slice of the chunk. An element is the offset of the last
    // record that starts in its slice, or 0 if there is none.
    private readonly int[] _marks = new int[MarkCount];

    public int Number { get; } = number;

    /// <summary>The address of its memory.</summary>
    public nint Address { get; } = address;

    /// <summary>The capacity in bytes.</summary>
    public int Capacity { get; } = capacity;

    /// <summary>
    /// The number of the first write batch in which any of this chunk's records was visible. Read views of earlier
    /// batches cannot reach the chunk, so they do not prevent freeing it.
    /// </summary>
    public long BornIn { get; } = bornIn;

    /// <summary>The number of bytes in use.</summary>
    public int Used { get; private set; }

    /// <summary>Bytes of tombstones and superseded versions: the most that compaction can free.</summary>
    public long ReclaimableBytes { get; set; }

    /// <summary>The bytes that only older read views need; see <see cref="RevisionLog.SetHeld"/>.</summary>
    public long HeldBytes { get; set; }

    /// <summary>The position (chunk number and offset combined) of the chunk's first byte.</summary>
    public ulong Position => (ulong)Number << OffsetBits;

    /// <summary>
    /// A sparse index: the offsets of some of the chunk's records, in ascending order, with 0 in unused entries. Any
    /// thread may start a search at one of them, but must ignore records that are newer than its read view.
    /// </summary>
    public ReadOnlySpan<int> Marks => _marks;

    /// <summary>Reserves space for the next record, and returns its offset.</summary>
    public int Take(int bytes)
    {
        var offset = Used;
        _marks[(long)offset * MarkCount / Capacity] = offset;
        Used += bytes;
        return offset;
    }

    /// <summary>Makes the last record longer.</summary>
    public void Extend(int bytes) => Used += bytes;
}
