using System.Numerics;

namespace Quorate.Mvcc;

/// <summary>A checkpoint's metadata for one segment file; see docs/format/segment.md.</summary>
/// <param name="Id">The file's id.</param>
/// <param name="Rows">How many versions it holds.</param>
/// <param name="IndexOffset">Where the values end and the index begins.</param>
/// <param name="IndexBytes">The length of the index, which ends the file.</param>
/// <param name="IndexChecksum">The CRC-32C of the index, which contains each value's checksum.</param>
/// <param name="LiveBytes">The file space used by the versions that compaction has not removed.</param>
internal sealed record SegmentInfo(
    ulong Id, int Rows, int IndexOffset, int IndexBytes, uint IndexChecksum, long LiveBytes)
{
    /// <summary>Every segment file begins with this.</summary>
    public static ReadOnlySpan<byte> Magic => "QRMSEGM1"u8;

    /// <summary>
    /// One bit for each version, set if compaction has removed that version. Empty if none was removed.
    /// </summary>
    public byte[] Dead { get; init; } = [];

    /// <summary>The segment's length, including values that it references in a WAL file instead of copying.</summary>
    public long FileBytes => (long)IndexOffset + IndexBytes;

    /// <summary>The number of versions that compaction has not removed.</summary>
    public int LiveRows => Rows - Dead.Sum(static bits => BitOperations.PopCount(bits));

    /// <summary>Whether compaction has removed the key version at this zero-based position in the segment.</summary>
    public bool IsDead(int ordinal) => Dead.Length > 0 && (Dead[ordinal >> 3] & (1 << (ordinal & 7))) != 0;
}
