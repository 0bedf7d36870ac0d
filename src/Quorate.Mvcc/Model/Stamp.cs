using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>What caused a revision. The enum's numeric values are persisted, so they must not change.</summary>
internal enum AuthorKind : byte
{
    Unknown,
    User,
    Address,
    Lease,
    System,
}

/// <summary>
/// When and by whom a revision was written; see docs/format/stamps.md. The default value stands for a revision without
/// a stamp, and is encoded as no bytes.
/// </summary>
internal readonly ref struct Stamp(long unixMs, AuthorKind kind, ReadOnlySpan<byte> name)
{
    public const uint FirstLevel = 8;
    public const int FixedBytes = sizeof(ulong);
    public const int NameBytesMax = 512;

    private const string LeaseFormat = "x16";

    public long UnixMs { get; } = Math.Clamp(unixMs, 0, PackedStamp.UnixMsMax);

    public AuthorKind Kind { get; } = kind;

    /// <summary>The user or address in UTF-8, or the 8 bytes of a lease id.</summary>
    public ReadOnlySpan<byte> Name { get; } = name;

    public bool IsKnown => UnixMs != 0;

    /// <summary>The encoded length.</summary>
    public int Length => IsKnown ? FixedBytes + Name.Length : 0;

    /// <summary>The user, the address, or the lease id in hexadecimal; empty for the other kinds.</summary>
    public string Author => Kind == AuthorKind.Lease
        ? Lease.ToString(LeaseFormat, CultureInfo.InvariantCulture)
        : Encoding.UTF8.GetString(Name);

    private long Lease => BinaryPrimitives.ReadInt64LittleEndian(Name);

    /// <summary>
    /// Creates the time and author of a revision caused by a lease expiring. The lease is the author.
    /// </summary>
    public static Stamp OfExpiry(long unixMs, long lease)
    {
        var id = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(id, lease);
        return new Stamp(unixMs, AuthorKind.Lease, id);
    }

    /// <summary>
    /// Decodes a time and author from the start of the bytes. Returns the default if they are truncated or malformed.
    /// </summary>
    public static Stamp Read(ReadOnlySpan<byte> source)
    {
        var packed = new PackedStamp(BinaryPrimitives.TryReadUInt64LittleEndian(source, out var bits) ? bits : 0);

        // Here packed.Name is the length of the name. Only a stamp in memory may be interned, and have an id there.
        var isValid = packed is { UnixMs: > 0, IsInterned: false } && packed.Kind switch
        {
            AuthorKind.User or AuthorKind.Address => packed.Name <= NameBytesMax,
            AuthorKind.Lease => packed.Name == sizeof(long),
            AuthorKind.Unknown or AuthorKind.System => packed.Name == 0,
            _ => false,
        };
        return isValid && packed.Name <= source.Length - FixedBytes
            ? new Stamp(packed.UnixMs, packed.Kind, source.Slice(FixedBytes, packed.Name))
            : default;
    }

    /// <summary>Writes <see cref="Length"/> bytes.</summary>
    public void Write(Span<byte> target)
    {
        if (IsKnown)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(target, PackedStamp.Inline(this).Bits);
            Name.CopyTo(target[FixedBytes..]);
        }
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[Length];
        Write(bytes);
        return bytes;
    }

    /// <summary>Returns a stamp with the same author and another time.</summary>
    public Stamp At(long otherUnixMs) => otherUnixMs > 0 ? new Stamp(otherUnixMs, Kind, Name) : default;

    /// <summary>Whether the given UTF-8 text matches <see cref="Author"/>. Does not allocate.</summary>
    public bool IsBy(ReadOnlySpan<byte> utf8Author)
    {
        Span<byte> hex = stackalloc byte[2 * sizeof(long)];
        if (Kind != AuthorKind.Lease)
        {
            return utf8Author.SequenceEqual(Name);
        }

        return Lease.TryFormat(hex, out _, LeaseFormat, CultureInfo.InvariantCulture)
            && utf8Author.TrimStart((byte)'0').SequenceEqual(hex.TrimStart((byte)'0'));
    }

    public RevisionStamp Copy() => new(UnixMs, Kind, Author);
}

/// <summary>
/// A revision's time and author, copied from a <see cref="Stamp"/> so that they stay valid after the read view closes.
/// </summary>
internal readonly record struct RevisionStamp(long UnixMs, AuthorKind Kind, string Author)
{
    public bool IsKnown => UnixMs != 0;
}
