using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>Whether a frame is written once or twice, and if twice, which copy a header belongs to.</summary>
internal enum FrameCopy : byte
{
    Only,
    FirstOfTwo,
    SecondOfTwo,
}

/// <summary>
/// The header of a WAL frame; see docs/format/wal.md for the layout. A header made by the writer does not own the
/// memory of its <c>Parts</c>, which is valid only until the frame is durable.
/// </summary>
internal readonly record struct FrameHeader
{
    /// <summary>The largest block size.</summary>
    public const int BlockMax = 4096;

    /// <summary>The smallest block size.</summary>
    public const int BlockMin = 512;

    private const uint Magic = 0x3246_5251;   // "QRF2"
    private const int PartCountOffset = 6;
    private const int LogicalOffset = 24;
    private const int PartsOffset = 48;

    /// <summary>The maximum size of a header.</summary>
    public static readonly int BytesMax = BytesOf(GroupId.CountMax);

    public FrameCopy Copy { get; init; }

    /// <summary>The segment's block size, to which the frame is aligned and padded.</summary>
    public required int Block { get; init; }

    public bool IsSeal { get; init; }

    public ulong Segment { get; init; }

    public int Offset { get; init; }

    public ulong Number { get; init; }

    public ulong PreviousHash { get; init; }

    /// <summary>One part for each Raft group in the frame, sorted by group.</summary>
    public ReadOnlyMemory<FramePart> Parts { get; init; }

    public uint RecordsChecksum { get; init; }

    /// <summary>The number of records in the frame, across all Raft groups.</summary>
    public int Records { get; init; }

    /// <summary>The size of the header.</summary>
    public int Bytes => BytesOf(Parts.Length);

    /// <summary>The total size of the frame's records.</summary>
    public int RecordBytes
    {
        get
        {
            var bytes = 0;
            foreach (ref readonly var part in Parts.Span)
            {
                bytes += part.RecordBytes;
            }

            return bytes;
        }
    }

    /// <summary>The frame's size, including padding. If it is written twice, this is the size of one copy.</summary>
    public int Size => SizeOf(Parts.Length, RecordBytes, Block);

    /// <summary>The frame's size on disk, including the second copy if it is written twice.</summary>
    public int TotalSize => Copy == FrameCopy.Only ? Size : 2 * Size;

    /// <summary>
    /// The offset at which the frame begins. For a frame that is written twice, this is the start of the first copy.
    /// </summary>
    public int Start => Copy == FrameCopy.SecondOfTwo ? Offset - Size : Offset;

    /// <summary>The header size of a frame with this many parts.</summary>
    public static int BytesOf(int parts) => PartsOffset + (parts * FramePart.Bytes) + sizeof(uint);

    /// <summary>Bytes of one copy of a frame with this many parts and this many bytes of records.</summary>
    public static int SizeOf(int parts, long recordBytes, int block) =>
        checked((int)((BytesOf(parts) + recordBytes + block - 1) / block * block));

    /// <summary>Returns the header of the given copy of this frame.</summary>
    public FrameHeader At(FrameCopy copy) =>
        this with { Copy = copy, Offset = copy == FrameCopy.SecondOfTwo ? Start + Size : Start };

    /// <summary>
    /// The hash that the next frame stores as its <c>PreviousHash</c>. Both copies of a frame have the same hash.
    /// </summary>
    public ulong Hash()
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        Write(bytes, crcStart: 0);
        return HashOf(bytes);
    }

    public void Write(Span<byte> target, uint crcStart)
    {
        target = target[..Bytes];
        target.Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(target, Magic);
        target[4] = (byte)Copy;
        target[5] = IsSeal ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt16LittleEndian(target[PartCountOffset..], (ushort)Parts.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(target[8..], Segment);
        BinaryPrimitives.WriteInt64LittleEndian(target[16..], Offset);
        BinaryPrimitives.WriteUInt64LittleEndian(target[24..], Number);
        BinaryPrimitives.WriteUInt64LittleEndian(target[32..], PreviousHash);
        BinaryPrimitives.WriteUInt32LittleEndian(target[40..], RecordsChecksum);
        BinaryPrimitives.WriteInt32LittleEndian(target[44..], Records);
        var at = PartsOffset;
        foreach (ref readonly var part in Parts.Span)
        {
            part.Write(target[at..]);
            at += FramePart.Bytes;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(target[^sizeof(uint)..], ChecksumOf(target, crcStart));
    }

    /// <summary>
    /// Reads the header at offset <paramref name="at"/> of a segment. Returns false unless it belongs to this log, was
    /// written for this exact position, and its frame ends within the segment. It does not verify the records.
    /// </summary>
    public static bool TryRead(
        ReadOnlySpan<byte> segment, int at, WalSegment owner, uint crcStart, out FrameHeader header)
    {
        header = default;
        if (!TryHead(segment[at..], crcStart, out var head))
        {
            return false;
        }

        header = Decode(head, owner.Block);
        return header.Segment == owner.Id && header.Offset == at && header.Fits(segment.Length);
    }

    /// <summary>Whether the bytes look like the header after <paramref name="end"/>, with one damaged field.</summary>
    public static bool Resembles(ReadOnlySpan<byte> source, ChainEnd end)
    {
        if (source.Length < BytesOf(1) || end.Number == 0)
        {
            return false;
        }

        var header = Decode(source[..BytesOf(1)], BlockMin);
        return header.PreviousHash == end.Hash
            || (header.Number == end.Number + 1 && BinaryPrimitives.ReadUInt32LittleEndian(source) == Magic);
    }

    /// <summary>Gets the bytes of a valid header, including its parts and checksum.</summary>
    private static bool TryHead(ReadOnlySpan<byte> source, uint crcStart, out ReadOnlySpan<byte> head)
    {
        head = default;
        if (source.Length < BytesOf(1) || BinaryPrimitives.ReadUInt32LittleEndian(source) != Magic)
        {
            return false;
        }

        var parts = BinaryPrimitives.ReadUInt16LittleEndian(source[PartCountOffset..]);
        if (parts is 0 or > GroupId.CountMax || source.Length < BytesOf(parts))
        {
            return false;
        }

        head = source[..BytesOf(parts)];
        return BinaryPrimitives.ReadUInt32LittleEndian(head[^sizeof(uint)..]) == ChecksumOf(head, crcStart);
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> head, uint crcStart) =>
        Crc32C.Finish(Crc32C.Append(crcStart, head[..^sizeof(uint)]));

    private static FrameHeader Decode(ReadOnlySpan<byte> source, int block) => new()
    {
        Block = block,
        Copy = (FrameCopy)source[4],
        IsSeal = source[5] == 1,
        Segment = BinaryPrimitives.ReadUInt64LittleEndian(source[8..]),
        Offset = (int)long.Min(BinaryPrimitives.ReadInt64LittleEndian(source[16..]), int.MaxValue),
        Number = BinaryPrimitives.ReadUInt64LittleEndian(source[24..]),
        PreviousHash = BinaryPrimitives.ReadUInt64LittleEndian(source[32..]),
        RecordsChecksum = BinaryPrimitives.ReadUInt32LittleEndian(source[40..]),
        Records = BinaryPrimitives.ReadInt32LittleEndian(source[44..]),
        Parts = ReadParts(source[PartsOffset..^sizeof(uint)]),
    };

    private static FramePart[] ReadParts(ReadOnlySpan<byte> source)
    {
        var parts = new FramePart[source.Length / FramePart.Bytes];
        for (var i = 0; i < parts.Length; i++)
        {
            parts[i] = FramePart.Read(source[(i * FramePart.Bytes)..]);
        }

        return parts;
    }

    private static ulong HashOf(ReadOnlySpan<byte> header)
    {
        ulong hash = 0;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(header[LogicalOffset..^sizeof(uint)]))
        {
            hash = (hash ^ word) * 0x9E37_79B9_7F4A_7C15;
            hash ^= hash >> 32;
        }

        return hash;
    }

    private bool Fits(int segmentLength) =>
        Copy <= FrameCopy.SecondOfTwo
        && HasValidParts(segmentLength - Bytes)
        && Start >= Block
        && Size <= segmentLength - Offset;

    // Whether the parts are in ascending order of group, and their records fit in `space` bytes.
    private bool HasValidParts(long space)
    {
        var previousGroup = -1L;
        foreach (ref readonly var part in Parts.Span)
        {
            space -= part.RecordBytes;
            if (part.Group.Value <= previousGroup || part.RecordBytes < 0 || space < 0)
            {
                return false;
            }

            previousGroup = part.Group.Value;
        }

        return true;
    }
}

/// <summary>An entry id as bytes: term, then index.</summary>
internal static class EntryIdBytes
{
    public const int Length = 16;

    public static void Write(Span<byte> target, EntryId id)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(target, id.Term.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[8..], id.Index.Value);
    }

    public static EntryId Read(ReadOnlySpan<byte> source) => new(
        new Term(BinaryPrimitives.ReadUInt64LittleEndian(source)),
        new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(source[8..])));
}
