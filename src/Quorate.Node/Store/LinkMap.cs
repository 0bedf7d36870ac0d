using System.Buffers.Binary;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Maps byte ranges of a segment (a file of stored values) to offsets in a WAL file. A segment can reuse values that
/// the WAL already holds by keeping a hard link to that WAL file, or a copy of it. The segment's own file holds its
/// remaining bytes, without gaps. See docs/format/segment.md.
/// </summary>
/// <param name="fileBytes">The disk space that the linked file takes.</param>
internal sealed class LinkMap(int fileBytes)
{
    private const int HeaderBytes = 24;
    private const int ExtentBytes = 12;
    private const int PageBytes = 4096;

    private readonly List<int> _starts = [];
    private readonly List<(int Length, int FileOffset, int LinkedBefore)> _extents = [];

    /// <summary>
    /// How many of the segment's bytes are stored in a WAL file instead of in the segment's own file.
    /// </summary>
    public int LinkedBytes { get; private set; }

    /// <summary>The number of bytes in the linked WAL file that the segment does not use.</summary>
    public int UnusedBytes => Math.Max(0, fileBytes - LinkedBytes);

    /// <summary>
    /// The segment offset of the first byte that is stored in the linked WAL file; null if there is none.
    /// </summary>
    public long? FirstOffset => _starts.Count > 0 ? _starts[0] : null;

    private static ReadOnlySpan<byte> Magic => "QRMLINK1"u8;

    /// <summary>Decodes whichever of the two copies in a map file is intact. Returns null if neither is.</summary>
    public static LinkMap? Decode(ReadOnlySpan<byte> file, ulong id) =>
        DecodeCopy(file, id) ?? DecodeCopy(file[(file.Length / 2)..], id);

    /// <summary>
    /// Records that a byte range of the segment is stored at <c>fileOffset</c> in the linked WAL file. Ranges must be
    /// added in ascending order of <c>start</c>.
    /// </summary>
    public void Add(int start, int length, int fileOffset)
    {
        _starts.Add(start);
        _extents.Add((length, fileOffset, LinkedBytes));
        LinkedBytes += length;
    }

    /// <summary>
    /// Translates an offset in the segment to an offset in its own file or its linked WAL file. Also returns how many
    /// of the requested bytes are contiguous there.
    /// </summary>
    public (bool IsLinked, long Offset, int Length) Locate(long offset, int length)
    {
        // Find the first linked extent that starts after the offset. Only the one before it can contain the offset.
        var found = _starts.BinarySearch((int)Math.Min(offset, int.MaxValue));
        var next = found < 0 ? ~found : found + 1;
        if (next > 0)
        {
            var into = offset - _starts[next - 1];
            var extent = _extents[next - 1];
            if (into < extent.Length)
            {
                return (IsLinked: true, extent.FileOffset + into, (int)Math.Min(length, extent.Length - into));
            }
        }

        // The segment's own file lacks the linked bytes before the offset.
        if (next < _starts.Count)
        {
            var untilNextExtent = (int)Math.Min(length, _starts[next] - offset);
            return (IsLinked: false, offset - _extents[next].LinkedBefore, untilNextExtent);
        }

        return (IsLinked: false, offset - LinkedBytes, length);
    }

    /// <summary>Encodes two copies of the map in separate pages, so that it survives a bad sector.</summary>
    public byte[] Encode(ulong id)
    {
        var end = HeaderBytes + (ExtentBytes * _starts.Count);
        var copy = new byte[(end + sizeof(uint) + PageBytes - 1) & -PageBytes].AsSpan();
        Magic.CopyTo(copy);
        BinaryPrimitives.WriteUInt64LittleEndian(copy[8..], id);
        BinaryPrimitives.WriteInt32LittleEndian(copy[16..], fileBytes);
        BinaryPrimitives.WriteInt32LittleEndian(copy[20..], _starts.Count);
        for (var i = 0; i < _starts.Count; i++)
        {
            var entry = copy[(HeaderBytes + (ExtentBytes * i))..];
            BinaryPrimitives.WriteInt32LittleEndian(entry, _starts[i]);
            BinaryPrimitives.WriteInt32LittleEndian(entry[4..], _extents[i].Length);
            BinaryPrimitives.WriteInt32LittleEndian(entry[8..], _extents[i].FileOffset);
        }

        BinaryPrimitives.WriteUInt32LittleEndian(copy[end..], Crc32C.Of(copy[..end]));
        return [.. copy, .. copy];
    }

    private static LinkMap? DecodeCopy(ReadOnlySpan<byte> copy, ulong id)
    {
        if (copy.Length < HeaderBytes || !copy.StartsWith(Magic)
            || BinaryPrimitives.ReadUInt64LittleEndian(copy[8..]) != id)
        {
            return null;
        }

        var end = HeaderBytes + ((long)ExtentBytes * BinaryPrimitives.ReadUInt32LittleEndian(copy[20..]));
        if (end + sizeof(uint) > copy.Length
            || Crc32C.Of(copy[..(int)end]) != BinaryPrimitives.ReadUInt32LittleEndian(copy[(int)end..]))
        {
            return null;
        }

        var map = new LinkMap(BinaryPrimitives.ReadInt32LittleEndian(copy[16..]));
        for (var rest = copy[HeaderBytes..(int)end]; !rest.IsEmpty; rest = rest[ExtentBytes..])
        {
            map.Add(
                BinaryPrimitives.ReadInt32LittleEndian(rest),
                BinaryPrimitives.ReadInt32LittleEndian(rest[4..]),
                BinaryPrimitives.ReadInt32LittleEndian(rest[8..]));
        }

        return map;
    }
}
