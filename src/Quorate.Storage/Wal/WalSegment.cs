using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>One open segment file. Its header is in its first 512 bytes; see docs/format/wal.md.</summary>
/// <param name="id">Its id.</param>
/// <param name="file">The file.</param>
/// <param name="length">The length of the file.</param>
/// <param name="form">The layout that its header specifies.</param>
internal sealed class WalSegment(ulong id, IFile file, int length, SegmentForm form) : IDisposable
{
    public const string Extension = ".wal";

    // The length of the 64-bit id in a file name.
    private const int HexDigits = 16;

    public ulong Id { get; } = id;

    public IFile File { get; } = Configure(file, form);

    public int Length { get; } = length;

    /// <summary>Whether the segment is reused, so that its unwritten space holds old frames instead of zeros.</summary>
    public bool Recycled => form.Recycled;

    /// <inheritdoc cref="SegmentForm.IsLinkable"/>
    public bool IsLinkable => form.IsLinkable;

    /// <summary>
    /// Whether a checkpoint may have a hard link to this file. If so, the file must never be recycled. At startup,
    /// every segment that is in use and allows hard links is assumed to have one. Guarded by the lock of
    /// <c>LogSegments</c>.
    /// </summary>
    public bool MayBeLinked { get; set; } = form.IsLinkable;

    /// <summary>The alignment of frames.</summary>
    public int Block => form.Block;

    /// <summary>The offset of the first frame, after the header's block.</summary>
    public int FirstFrame => form.Block;

    /// <summary>
    /// The number of active readers, which prevent removal. Guarded by the lock of <c>LogSegments</c>.
    /// </summary>
    public int Pins { get; set; }

    /// <summary>
    /// Whether the segment is known to be damaged. A damaged segment is removed as soon as possible. Guarded by the
    /// lock of <c>LogSegments</c>.
    /// </summary>
    public bool IsDamaged { get; set; }

    /// <summary>Whether recovery skipped all or part of the segment. It is deleted once it is not needed.</summary>
    public bool IsRetired { get; set; }

    /// <summary>Whether the file may be overwritten for a new segment.</summary>
    public bool IsReusable => !IsDamaged && !MayBeLinked && !IsRetired;

    public static string NameOf(ulong id) => $"{id:x16}{Extension}";

    /// <summary>Parses the id from a segment's file name. Returns null for other names.</summary>
    public static ulong? IdOf(string name)
    {
        if (name.Length != HexDigits + Extension.Length || !name.EndsWith(Extension, StringComparison.Ordinal))
        {
            return null;
        }

        var digits = name.AsSpan(0, HexDigits);
        if (!ulong.TryParse(digits, System.Globalization.NumberStyles.AllowHexSpecifier, null, out var id))
        {
            return null;
        }

        // The parser also accepts uppercase digits, which a segment's name never has.
        return NameOf(id) == name ? id : null;
    }

    public void Dispose() => File.Dispose();

    public override string ToString() => $"segment {Id}";

    private static IFile Configure(IFile file, SegmentForm form)
    {
        (file as RealFile)?.CachesWrites = form.IsLinkable;
        return file;
    }
}

/// <summary>The layout of a segment.</summary>
/// <param name="Block">The alignment of frames, which depends on the format version.</param>
/// <param name="Recycled">
/// Whether the segment is reused, so that its unwritten space holds old frames instead of zeros.
/// </param>
internal readonly record struct SegmentForm(int Block, bool Recycled)
{
    /// <summary>
    /// Whether a checkpoint is allowed to hard-link this WAL segment's file. If so, the file is preallocated without
    /// writing zeros.
    /// </summary>
    public bool IsLinkable { get; init; }
}

/// <summary>The first 512 bytes of a segment. Zeros follow up to the first frame.</summary>
internal static class SegmentHeader
{
    public const int Bytes = 512;

    // The two segment format versions differ only in block size.
    private const uint SmallBlocksVersion = 2;
    private const uint Version = 3;
    private const int ChecksumOffset = 72;

    // How the file was prepared; see SegmentForm.
    private const uint ZeroedKind = 0;
    private const uint RecycledKind = 1;
    private const uint LinkableKind = 2;

    private static ReadOnlySpan<byte> Magic => "QWALSEG1"u8;

    public static byte[] Make(ulong id, int length, SegmentForm form, LogIdentity identity)
    {
        var kind = form switch
        {
            { Recycled: true } => RecycledKind,
            { IsLinkable: true } => LinkableKind,
            _ => ZeroedKind,
        };
        var bytes = new byte[form.Block];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), VersionOf(form.Block));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), kind);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), id);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(24), length);
        identity.Write(bytes.AsSpan(32));
        BinaryPrimitives.WriteUInt32LittleEndian(
            bytes.AsSpan(ChecksumOffset), Crc32C.Of(bytes.AsSpan(0, ChecksumOffset)));
        return bytes;
    }

    /// <summary>Validates a segment's header against its file length, and returns its layout.</summary>
    /// <exception cref="DamageException">The header is damaged, or the file is truncated.</exception>
    /// <exception cref="IdentityException">The data belongs to another node or has an unsupported format.</exception>
    public static SegmentForm Check(
        ReadOnlySpan<byte> bytes, long fileLength, string path, ulong id, LogIdentity identity)
    {
        if (!bytes.StartsWith(Magic))
        {
            throw new DamageException(path, 0, "invalid log segment header");
        }

        // Verify the checksum first, so that a corrupt version field is reported as damage, not as an unsupported
        // format. The checksum has the same offset in every format version.
        if (Crc32C.Of(bytes[..ChecksumOffset]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumOffset..]))
        {
            throw new DamageException(path, 0, "segment header checksum mismatch");
        }

        var version = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);
        if (version != SmallBlocksVersion)
        {
            FormatVersion.Require(version, Version, path, "log");
        }

        if (bytes[(ChecksumOffset + sizeof(uint))..].ContainsAnyExcept((byte)0))
        {
            throw new DamageException(path, 0, "unexpected data after the segment header");
        }

        CheckOwner(bytes, path, identity);
        CheckPlace(bytes, fileLength, path, id);
        var kind = BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]);
        var block = version == SmallBlocksVersion ? FrameHeader.BlockMin : FrameHeader.BlockMax;
        return new SegmentForm(block, Recycled: kind == RecycledKind) { IsLinkable = kind == LinkableKind };
    }

    /// <summary>The owner and the file length that a header states; null if it is damaged.</summary>
    public static (LogIdentity Owner, long Length)? TryRead(ReadOnlySpan<byte> bytes) =>
        Crc32C.Of(bytes[..ChecksumOffset]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumOffset..])
            ? (LogIdentity.Read(bytes[32..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]))
            : null;

    private static uint VersionOf(int block) => block == FrameHeader.BlockMax ? Version : SmallBlocksVersion;

    private static void CheckOwner(ReadOnlySpan<byte> bytes, string path, LogIdentity identity)
    {
        var owner = LogIdentity.Read(bytes[32..]);
        if (owner != identity)
        {
            throw new IdentityException(
                path,
                $"{path} belongs to {owner}, not to {identity}: restore the correct files, or use a different "
                + "directory.");
        }
    }

    private static void CheckPlace(ReadOnlySpan<byte> bytes, long fileLength, string path, ulong id)
    {
        if (BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]) != id)
        {
            throw new DamageException(path, 16, "the segment id in the header does not match the file name");
        }

        var length = BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]);
        if (length != fileLength)
        {
            throw new DamageException(
                path, fileLength, $"the file length differs from the {length} bytes it was created with");
        }
    }
}
