using System.Buffers.Binary;
using System.Text;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The content of the <c>identity</c> file. It is stored twice, because it cannot be recovered from anywhere else. See
/// docs/format/directory.md.
/// </summary>
internal sealed record IdentityFile(DirectoryIdentity Identity, DirectoryLife Life)
{
    public const string Name = "identity";

    /// <summary>The directory format that this program writes. A new one needs a fixture in tests/fixtures.</summary>
    public const uint Version = 5;

    /// <summary>The first directory format whose snapshots may have segment files.</summary>
    public const uint FirstWithSegments = 4;

    // Directory formats 1 and 2 store the identity once, and later formats twice. Format 1 also uses an older layout
    // for its log and snapshots.
    private const uint Format1 = 1;
    private const uint FirstWithTwoCopies = 3;
    private const int PageBytes = 4096;
    private const int LifeOffset = 56;
    private const int StringsOffset = 60;

    /// <summary>
    /// If the member lost its log and restarted with an empty one, the last entry that the lost log may have held; see
    /// docs/raft/lost-log.md.
    /// </summary>
    public EntryId LastHeld { get; init; }

    /// <summary>Whether the log and snapshots use the oldest data directory format, version 1.</summary>
    public bool IsFormat1 => Format == Format1;

    /// <summary>The format of the directory.</summary>
    public uint Format { get; init; } = Version;

    private static ReadOnlySpan<byte> Magic => "QUORATID"u8;

    /// <summary>Describes the damage to one of the file's two copies of the identity; null if there is none.</summary>
    public string? Fault { get; private init; }

    /// <summary>
    /// Encodes the file as two copies of the identity, each padded to whole pages. Formats 1 and 2 have one copy.
    /// </summary>
    public byte[] ToBytes()
    {
        var copy = ToCopy();
        if (Format < FirstWithTwoCopies)
        {
            return copy;
        }

        var space = (copy.Length + PageBytes - 1) / PageBytes * PageBytes;
        var bytes = new byte[2 * space];
        copy.CopyTo(bytes, 0);
        copy.CopyTo(bytes, space);
        return bytes;
    }

    private byte[] ToCopy()
    {
        var strings = new[] { Identity.Name, Identity.Alias, Identity.Token };
        var lastHeldBytes = LastHeld == EntryId.Zero ? 0 : EntryIdBytes.Length;
        var stringBytes = strings.Sum(text => 2 + Encoding.UTF8.GetByteCount(text));
        var length = StringsOffset + stringBytes + lastHeldBytes + sizeof(uint);
        var bytes = new byte[length];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Format);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(12), length);
        Identity.Log.Write(bytes.AsSpan(16));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(LifeOffset), Life.Number);
        var at = StringsOffset;
        foreach (var text in strings)
        {
            var count = Encoding.UTF8.GetBytes(text, bytes.AsSpan(at + 2));
            BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(at), checked((ushort)count));
            at += 2 + count;
        }

        if (lastHeldBytes > 0)
        {
            EntryIdBytes.Write(bytes.AsSpan(at), LastHeld);
            at += lastHeldBytes;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(at), Crc32C.Of(bytes.AsSpan(0, at)));
        return bytes;
    }

    /// <summary>Reads whichever copy is intact.</summary>
    /// <exception cref="DamageException">Both copies are damaged.</exception>
    /// <exception cref="IdentityException">The format is not supported.</exception>
    public static IdentityFile Read(string path, ReadOnlySpan<byte> bytes)
    {
        var secondCopy = bytes[(bytes.Length / 2)..];
        var firstFault = FindFault(bytes);
        var secondFault = FindFault(secondCopy);
        if (firstFault is null || secondFault is null)
        {
            var intact = firstFault is null ? bytes : secondCopy;
            var version = VersionOf(intact);
            // Note a damaged copy, so that it is repaired later. Older formats have no second copy to miss.
            var fault = version >= FirstWithTwoCopies ? firstFault ?? secondFault : null;
            return Decode(path, intact) with { Fault = fault, Format = version };
        }

        // A newer format is reported as unsupported, not as damage.
        if (bytes.StartsWith(Magic) && VersionOf(bytes) > Version)
        {
            FormatVersion.Require(VersionOf(bytes), Version, path, "directory");
        }

        throw new DamageException(path, 0, firstFault);
    }

    private static uint VersionOf(ReadOnlySpan<byte> copy) =>
        copy.Length < 12 ? 0 : BinaryPrimitives.ReadUInt32LittleEndian(copy[8..]);

    private static string? FindFault(ReadOnlySpan<byte> copy)
    {
        if (copy.Length < StringsOffset + sizeof(uint) || !copy.StartsWith(Magic))
        {
            return "not a Quorate identity file";
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(copy[12..]);
        var isIntact = VersionOf(copy) is >= Format1 and <= Version
            && length >= StringsOffset + sizeof(uint) && length <= copy.Length
            && Crc32C.Of(copy[..(length - 4)]) == BinaryPrimitives.ReadUInt32LittleEndian(copy[(length - 4)..]);
        return isIntact ? null : "wrong length or checksum";
    }

    private static IdentityFile Decode(string path, ReadOnlySpan<byte> bytes)
    {
        bytes = bytes[..BinaryPrimitives.ReadInt32LittleEndian(bytes[12..])];
        var owner = LogIdentity.Read(bytes[16..]);
        var life = BinaryPrimitives.ReadInt32LittleEndian(bytes[LifeOffset..]);
        var rest = bytes[StringsOffset..^4];
        var name = ReadString(path, ref rest);
        var identity = new DirectoryIdentity(owner.Cluster, owner.Member, owner.Directory, name)
        {
            Alias = ReadString(path, ref rest),
            Token = ReadString(path, ref rest),
        };

        // Only the optional LastHeld may follow the strings.
        var isValid = life > 0 && (rest.IsEmpty || rest.Length == EntryIdBytes.Length);
        if (!isValid)
        {
            throw new DamageException(path, LifeOffset, "the contents are invalid");
        }

        return new IdentityFile(identity, new DirectoryLife(life))
        {
            LastHeld = rest.IsEmpty ? EntryId.Zero : EntryIdBytes.Read(rest),
        };
    }

    private static string ReadString(string path, ref ReadOnlySpan<byte> source)
    {
        var length = source.Length < 2 ? -1 : BinaryPrimitives.ReadUInt16LittleEndian(source);
        if (length < 0 || length > source.Length - 2)
        {
            throw new DamageException(path, StringsOffset, "a name is truncated");
        }

        var text = Encoding.UTF8.GetString(source.Slice(2, length));
        source = source[(2 + length)..];
        return text;
    }
}
