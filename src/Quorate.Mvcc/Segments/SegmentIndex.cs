using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>Reads the index of one segment file at a time, and walks through its entries.</summary>
internal sealed class SegmentIndex : IDisposable
{
    private readonly NativeBuffer<byte> _bytes = new();
    private int _at;

    /// <summary>The zero-based number of the entry that <see cref="Next"/> will return.</summary>
    public int Ordinal { get; private set; }

    /// <summary>The file offset of the next entry's value.</summary>
    public int ValueOffset { get; private set; }

    /// <summary>Whether there is another entry.</summary>
    public bool HasNext => _at < _bytes.Length;

    /// <summary>
    /// Verifies the checksum of a segment file's index, without holding the whole index in memory. Each step of the
    /// enumeration reads one piece. The enumeration throws at its end if the index is damaged.
    /// </summary>
    /// <returns>How many bytes each step has read.</returns>
    public static IEnumerable<int> Verify(ISegmentFile file, SegmentInfo info, int stepBytes)
    {
        var piece = new byte[Math.Min(stepBytes, info.IndexBytes)];
        var checksum = 0u;
        for (long at = info.IndexOffset; at < info.FileBytes; at += piece.Length)
        {
            var read = file.Read(at, piece);
            checksum = StateFormat.Checksum(checksum, piece.AsSpan(0, read));
            yield return read;
        }

        Require(file, info, checksum);
    }

    /// <summary>
    /// Reads a segment's index, and moves to its first entry. Corrects a single flipped bit, and throws on any other
    /// damage.
    /// </summary>
    public void Load(ISegmentFile file, SegmentInfo info)
    {
        _bytes.Clear();
        var read = file.Read(info.IndexOffset, _bytes.Append(info.IndexBytes));
        _at = _bytes.Length;
        var checksum = StateFormat.Checksum(0, _bytes.Span[..read]);
        if (checksum != info.IndexChecksum && IndexCorrection.TryCorrect(info, _bytes.Span[..read]))
        {
            _ = file.IndexDamaged(info.IndexOffset, "one flipped bit in its index was corrected");
            checksum = info.IndexChecksum;
        }

        Require(file, info, checksum);
        _at = 0;
        Ordinal = 0;
        ValueOffset = SegmentInfo.Magic.Length;
    }

    /// <summary>The next entry, valid until another index is loaded.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public SegmentRow Next()
    {
        var row = SegmentRow.Read(_bytes.Span[_at..]);
        _at = _at + row.Length;
        Ordinal = Ordinal + 1;
        ValueOffset = ValueOffset + row.ValueLength;
        return row;
    }

    /// <inheritdoc/>
    public void Dispose() => _bytes.Dispose();

    private static void Require(ISegmentFile file, SegmentInfo info, uint checksum)
    {
        var length = file.Length;
        if (length != info.FileBytes)
        {
            throw file.IndexDamaged(0, $"the file has {length} bytes instead of {info.FileBytes}");
        }

        if (checksum != info.IndexChecksum)
        {
            throw file.IndexDamaged(info.IndexOffset, "checksum mismatch in the segment's index");
        }
    }
}
