using System.Numerics;

namespace Quorate.Mvcc;

/// <summary>What a checkpoint says about one segment file; see docs/format/segment.md.</summary>
/// <param name="Id">The file.</param>
/// <param name="Rows">How many versions it holds.</param>
/// <param name="IndexOffset">Where the values end and the index begins.</param>
/// <param name="IndexBytes">The length of the index, which ends the file.</param>
/// <param name="IndexChecksum">The CRC-32C of the index, which in turn has that of each value.</param>
/// <param name="LiveBytes">The bytes in the file of the versions that are not dead.</param>
internal sealed record SegmentInfo(
    ulong Id, int Rows, int IndexOffset, int IndexBytes, uint IndexChecksum, long LiveBytes)
{
    /// <summary>Every segment file begins with this.</summary>
    public static ReadOnlySpan<byte> Magic => "QRMSEGM1"u8;

    /// <summary>
    /// One bit for each version, set if compaction has removed that version. Empty if none was removed.
    /// </summary>
    public byte[] Dead { get; init; } = [];

    /// <summary>The length of the segment, including any values in a linked WAL file.</summary>
    public long FileBytes => (long)IndexOffset + IndexBytes;

    /// <summary>How many versions are not dead.</summary>
    public int LiveRows => Rows - Dead.Sum(static bits => BitOperations.PopCount(bits));

    /// <summary>Whether compaction has removed the version at this place.</summary>
    public bool IsDead(int ordinal) => Dead.Length > 0 && (Dead[ordinal >> 3] & (1 << (ordinal & 7))) != 0;
}
