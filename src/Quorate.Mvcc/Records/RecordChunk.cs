namespace Quorate.Mvcc;

/// <summary>
/// Memory for records. A position is the chunk's number times 2^20 plus the offset in it, so that a record larger than
/// a common chunk gets one of its own, at offset 0.
/// </summary>
/// <param name="number">Counts from 1, since position 0 is none. Used again after the chunk was dropped.</param>
/// <param name="address">Where its bytes are.</param>
/// <param name="capacity">How many bytes it can take.</param>
/// <param name="bornIn">The batch of the first root that can reach any of its records, wherever they lay then.</param>
internal sealed class RecordChunk(int number, nint address, int capacity, long bornIn)
{
    /// <summary>Bits of a position that are the offset.</summary>
    public const int OffsetBits = 20;

    private const int MarkCount = 64;

    // For each of so many equal stretches: where the last record begins that begins in it, or 0.
    private readonly int[] _marks = new int[MarkCount];

    /// <summary>Its number.</summary>
    public int Number { get; } = number;

    /// <summary>Where its bytes are.</summary>
    public nint Address { get; } = address;

    /// <summary>How many bytes it can take.</summary>
    public int Capacity { get; } = capacity;

    /// <summary>The batch of the first root that can reach any of its records.</summary>
    public long BornIn { get; } = bornIn;

    /// <summary>How many bytes are taken.</summary>
    public int Used { get; private set; }

    /// <summary>Bytes of tombstones and superseded versions: the most that compaction can free.</summary>
    public long DoubtfulBytes { get; set; }

    /// <summary>The position of its first byte.</summary>
    public ulong Position => (ulong)Number << OffsetBits;

    /// <summary>
    /// Offsets of some records, ascending between zeros: places to begin a search at. Any thread; those at or behind
    /// the end that a reader's root knows are not written yet.
    /// </summary>
    public ReadOnlySpan<int> Marks => _marks;

    /// <summary>Takes the room of the next record, and returns its offset.</summary>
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
