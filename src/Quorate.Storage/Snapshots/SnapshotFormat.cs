using System.Buffers.Binary;
using System.Globalization;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>Encodes and decodes the snapshot file format; see docs/format/snapshot.md.</summary>
internal static class SnapshotFormat
{
    public const string Extension = ".snap";

    /// <summary>
    /// The extension of a hard link to a WAL file. The link lets a snapshot use the large values in that WAL file
    /// without copying them.
    /// </summary>
    public const string ValuesExtension = ".val";

    /// <summary>
    /// The extension of a segment's map file, which gives the offsets of the values that were left in a WAL file.
    /// </summary>
    public const string MapExtension = ".map";
    public const int BlockContent = 64 * 1024;
    public const int BlockOverhead = 8;
    public const int FooterBytes = 32;

    private const uint Version = 1;
    private const int ConfigOffset = 80;
    private const int HeaderBytesMax = 8 * 1024 * 1024;
    private const int FooterChecksumOffset = FooterBytes - sizeof(uint);

    // The length of a 64-bit number in a file name.
    private const int HexDigits = 16;

    private static ReadOnlySpan<byte> HeaderMagic => "QSNAPSH1"u8;

    private static ReadOnlySpan<byte> FooterMagic => "QSNAPEND"u8;

    public static string NameOf(EntryId last) => $"{last.Index.Value:x16}-{last.Term.Value:x16}{Extension}";

    /// <summary>
    /// Parses the index and term of a snapshot's last log entry from its file name. Returns null for other names.
    /// </summary>
    public static EntryId? LastOf(string name)
    {
        const int TermOffset = HexDigits + 1;
        if (name.Length != TermOffset + HexDigits + Extension.Length
            || !ulong.TryParse(name.AsSpan(0, HexDigits), NumberStyles.AllowHexSpecifier, null, out var index)
            || !ulong.TryParse(name.AsSpan(TermOffset, HexDigits), NumberStyles.AllowHexSpecifier, null, out var term))
        {
            return null;
        }

        var last = new EntryId(new Term(term), new LogIndex(index));
        return NameOf(last) == name ? last : null;
    }

    /// <summary>The name of a segment file, which holds values for snapshots; see docs/format/segment.md.</summary>
    public static string SegmentNameOf(ulong id) => $"{id:x16}.seg";

    /// <summary>
    /// Parses the segment id from a file name. Returns null if the file does not belong to a segment.
    /// </summary>
    public static ulong? SegmentIdOf(string name)
    {
        if (name.Length <= HexDigits
            || !ulong.TryParse(name.AsSpan(0, HexDigits), NumberStyles.AllowHexSpecifier, null, out var id))
        {
            return null;
        }

        // The parser also accepts uppercase digits, which a segment's name never has.
        if (name[..HexDigits] != $"{id:x16}")
        {
            return null;
        }

        return name[HexDigits..] is ".seg" or ValuesExtension or MapExtension ? id : null;
    }

    public static byte[] MakeHeader(SnapshotMetadata metadata, LogIdentity identity)
    {
        var bytes = new byte[ConfigOffset + metadata.Config.EncodedLength + sizeof(uint)];
        HeaderMagic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Version);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(12), bytes.Length);
        identity.Write(bytes.AsSpan(16));
        EntryIdBytes.Write(bytes.AsSpan(56), metadata.Last);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(72), metadata.ConfigIndex.Value);
        metadata.Config.Write(bytes.AsSpan(ConfigOffset));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(bytes.Length - 4), Crc32C.Of(bytes.AsSpan()[..^4]));
        return bytes;
    }

    /// <summary>Reads the header of a file; <paramref name="length"/> is where the blocks begin.</summary>
    /// <exception cref="DamageException">The header is incomplete or its checksum is wrong.</exception>
    /// <exception cref="IdentityException">The data belongs to another node or has an unsupported format.</exception>
    public static SnapshotMetadata ReadHeader(IFile file, LogIdentity identity, out int length)
    {
        var head = new byte[16];
        DamageCheck.Read(file, 0, head);
        if (!head.AsSpan().StartsWith(HeaderMagic))
        {
            throw new DamageException(file.Path, 0, "invalid snapshot header");
        }

        length = BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(12));
        if (length is < ConfigOffset or > HeaderBytesMax || length > file.Length)
        {
            throw new DamageException(file.Path, 12, "invalid header length");
        }

        var bytes = new byte[length];
        DamageCheck.Read(file, 0, bytes);
        return Decode(file.Path, bytes, identity);
    }

    /// <summary>Writes the length before a block's content and the checksum after it. Returns the checksum.</summary>
    public static uint SealBlock(Span<byte> block, ulong number, uint crcStart)
    {
        BinaryPrimitives.WriteInt32LittleEndian(block, block.Length - BlockOverhead);
        var checksum = BlockChecksum(block, number, crcStart);
        BinaryPrimitives.WriteUInt32LittleEndian(block[^sizeof(uint)..], checksum);
        return checksum;
    }

    /// <summary>Whether a block is intact and at the position where it was written.</summary>
    public static bool IsBlockIntact(ReadOnlySpan<byte> block, ulong number, uint crcStart, out uint checksum)
    {
        checksum = BlockChecksum(block, number, crcStart);
        return BinaryPrimitives.ReadInt32LittleEndian(block) == block.Length - BlockOverhead
            && BinaryPrimitives.ReadUInt32LittleEndian(block[^sizeof(uint)..]) == checksum;
    }

    public static byte[] MakeFooter(long contentLength, long blocks, uint blocksChecksum, uint crcStart)
    {
        var bytes = new byte[FooterBytes];
        FooterMagic.CopyTo(bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), contentLength);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), blocks);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(24), blocksChecksum);
        var checksum = Crc32C.Finish(Crc32C.Append(crcStart, bytes.AsSpan(0, FooterChecksumOffset)));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(FooterChecksumOffset), checksum);
        return bytes;
    }

    /// <summary>Reads the footer, and checks the file's actual length against the length recorded there.</summary>
    public static (long ContentLength, uint BlocksChecksum) ReadFooter(IFile file, int headerLength, uint crcStart)
    {
        var at = file.Length - FooterBytes;
        if (at < headerLength)
        {
            throw new DamageException(file.Path, file.Length, "the file is truncated");
        }

        var bytes = new byte[FooterBytes];
        DamageCheck.Read(file, at, bytes);
        var checksum = Crc32C.Finish(Crc32C.Append(crcStart, bytes.AsSpan(0, FooterChecksumOffset)));
        if (!bytes.AsSpan().StartsWith(FooterMagic)
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(FooterChecksumOffset)) != checksum)
        {
            throw new DamageException(file.Path, at, "the footer is invalid, or the file is truncated");
        }

        var contentLength = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(8));
        var blocks = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(16));
        if (blocks != BlocksOf(contentLength) || at != headerLength + contentLength + (blocks * BlockOverhead))
        {
            throw new DamageException(file.Path, at, "the file length does not match the footer");
        }

        return (contentLength, BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(24)));
    }

    public static long BlocksOf(long contentLength) => (contentLength + BlockContent - 1) / BlockContent;

    private static uint BlockChecksum(ReadOnlySpan<byte> block, ulong number, uint crcStart)
    {
        Span<byte> prefix = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(prefix, number);
        return Crc32C.Finish(Crc32C.Append(Crc32C.Append(crcStart, prefix), block[..^sizeof(uint)]));
    }

    private static SnapshotMetadata Decode(string path, byte[] bytes, LogIdentity identity)
    {
        if (Crc32C.Of(bytes.AsSpan()[..^4]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(bytes.Length - 4)))
        {
            throw new DamageException(path, 0, "header checksum mismatch");
        }

        // Check the version after the checksum, so that a corrupt version field is reported as damage. This works
        // because all versions have the length and checksum in the same place.
        FormatVersion.Require(BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(8)), Version, path, "snapshot");

        var owner = LogIdentity.Read(bytes.AsSpan(16));
        if (owner != identity)
        {
            throw new IdentityException(
                path,
                $"{path} belongs to {owner}, not to {identity}: restore the correct files, or use a different "
                + "directory.");
        }

        if (!ClusterConfig.TryRead(bytes.AsSpan()[ConfigOffset..^4], out var config))
        {
            throw new DamageException(path, ConfigOffset, "the configuration in the header cannot be read");
        }

        var configIndex = new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(72)));
        return new SnapshotMetadata(EntryIdBytes.Read(bytes.AsSpan(56)), configIndex, config);
    }
}
