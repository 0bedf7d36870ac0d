using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>The header of a log frame in directory format 1; see docs/format/directory.md.</summary>
internal readonly record struct Format1Frame
{
    public const int HeaderBytes = 116;
    public const int Block = 512;

    private const int ChecksumOffset = 112;

    public FrameCopy Copy { get; private init; }

    public int Offset { get; private init; }

    public ulong Number { get; private init; }

    public ulong PreviousHash { get; private init; }

    /// <summary>
    /// The hash that the next frame stores as its <c>PreviousHash</c>. If this frame is stored twice, both copies have
    /// the same hash.
    /// </summary>
    public ulong Hash { get; private init; }

    /// <summary>The frame's changes to the log of the only Raft group that format 1 supports.</summary>
    public FramePart Part { get; private init; }

    /// <summary>
    /// The offset at which the frame begins. For a frame that is stored twice, this is the start of the first copy.
    /// </summary>
    public int Start => Copy == FrameCopy.SecondOfTwo ? Offset - Size : Offset;

    /// <summary>
    /// The offset at which the frame ends. For a frame that is stored twice, this is the end of the second copy.
    /// </summary>
    public int End => Start + (Copy == FrameCopy.Only ? Size : 2 * Size);

    private int Records { get; init; }

    private uint RecordsChecksum { get; init; }

    private int Size => (HeaderBytes + Part.RecordBytes + Block - 1) / Block * Block;

    /// <summary>
    /// Reads the frame header at an offset. Returns null if it is invalid, or was written for another member's log,
    /// another WAL segment or another offset.
    /// </summary>
    public static Format1Frame? Read(SegmentImage image, int at, uint crcStart)
    {
        var bytes = image.Bytes[at..];
        var isHeaderIntact = bytes.Length >= HeaderBytes && bytes.StartsWith("QRF1"u8)
            && Crc32C.Finish(Crc32C.Append(crcStart, bytes[..ChecksumOffset])) == U32(bytes[ChecksumOffset..]);
        if (!isHeaderIntact)
        {
            return null;
        }

        var segmentId = U64(bytes[8..]);
        var offset = U64(bytes[16..]);
        var recordBytes = U32(bytes[104..]);
        if (segmentId != image.Segment.Id || offset != (ulong)at || recordBytes > bytes.Length - HeaderBytes)
        {
            return null;
        }

        var frame = new Format1Frame
        {
            Copy = (FrameCopy)bytes[4],
            Offset = at,
            Number = U64(bytes[24..]),
            PreviousHash = U64(bytes[32..]),
            Hash = HashOf(bytes[24..ChecksumOffset]),
            Part = new FramePart
            {
                Group = GroupId.First,
                Mark = EntryIdBytes.Read(bytes[40..]),
                HardState = new HardState(new Term(U64(bytes[56..])), new NodeId(U64(bytes[64..]))),
                CommitHint = new LogIndex(U64(bytes[72..])),
                Base = EntryIdBytes.Read(bytes[80..]),
                RecordBytes = (int)recordBytes,
            },
            Records = (int)U32(bytes[100..]),
            RecordsChecksum = U32(bytes[108..]),
        };

        // The padding must fit in the segment too.
        return frame.Size <= bytes.Length ? frame : null;
    }

    /// <summary>Whether the frame's records match their checksums, and its padding is all zeros.</summary>
    public bool IsIntact(SegmentImage image)
    {
        var body = image.Bytes.Slice(Offset, Size)[HeaderBytes..];
        var records = body[..Part.RecordBytes];
        var checksum = Crc32C.Start;
        for (var i = 0; i < Records; i++)
        {
            if (!EntryRecord.TryReadKind(records, out _, out var entry, out _))
            {
                return false;
            }

            checksum = Crc32C.Append(checksum, EntryRecord.ChecksumOf(records[..entry.Length]));
            records = records[entry.Length..];
        }

        return records.IsEmpty && Crc32C.Finish(checksum) == RecordsChecksum
            && !body[Part.RecordBytes..].ContainsAnyExcept((byte)0);
    }

    private static ulong HashOf(ReadOnlySpan<byte> fields)
    {
        ulong hash = 0;
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(fields))
        {
            hash = (hash ^ word) * 0x9E37_79B9_7F4A_7C15;
            hash ^= hash >> 32;
        }

        return hash;
    }

    private static uint U32(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    private static ulong U64(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(bytes);
}
