using System.Buffers.Binary;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// A command's header, with its optional user and request id; see docs/format/commands.md. The smallest header has 3
/// bytes.
/// </summary>
/// <param name="Principal">The requesting user, or null.</param>
/// <param name="AuthRevision">
/// The auth revision at which the request was authorized. Used only with a principal.
/// </param>
/// <param name="Session">The client's session; 0 for none.</param>
/// <param name="Request">The request's number within the session. Unused without a session.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CommandHead(
    string? Principal = null, ulong AuthRevision = 0, ulong Session = 0, ulong Request = 0)
{
    /// <summary>
    /// A log index from before the client first sent this write, or 0. A nonzero value means that retries are
    /// deduplicated by <see cref="WriteSlots"/> instead of by request id. <see cref="Session"/> then identifies the
    /// client's slot in that table, and <see cref="Request"/> is the write's sequence number in the slot.
    /// </summary>
    internal ulong Floor { get; init; }

    internal int Length => CommandFormat.HeadBytes
        + (Principal is null ? 0 : sizeof(ushort) + Encoding.UTF8.GetByteCount(Principal) + sizeof(ulong))
        + (Session == 0 ? 0 : 2 * sizeof(ulong))
        + (Floor == 0 ? 0 : sizeof(ulong));

    /// <summary>Whether an encoded command has a write id, which is used to deduplicate retries.</summary>
    internal static bool HasWriteId(ReadOnlySpan<byte> source) =>
        source.Length >= CommandFormat.HeadBytes && (source[2] & CommandFormat.WriteIdFlag) != 0;

    /// <summary>Whether a command's header includes a time and an author.</summary>
    internal static bool HasStamp(ReadOnlySpan<byte> source) =>
        source.Length >= CommandFormat.HeadBytes && (source[2] & CommandFormat.StampFlag) != 0;

    /// <summary>Reads a command's time and author. Returns the default if they are missing or malformed.</summary>
    internal static Stamp StampOf(ReadOnlySpan<byte> source) =>
        HasStamp(source) ? Stamp.Read(source[CommandFormat.HeadBytes..]) : default;

    /// <summary>Whether all header flags are known to this build, and the request id flag is not set.</summary>
    internal static bool AreKnownWithoutRequestId(byte flags) =>
        (flags & ~(CommandFormat.PrincipalFlag | CommandFormat.WriteIdFlag | CommandFormat.StampFlag)) == 0;

    /// <summary>Whether an encoded command has a request id.</summary>
    internal static bool HasRequestId(ReadOnlySpan<byte> source) =>
        source.Length >= CommandFormat.HeadBytes && (source[2] & CommandFormat.RequestFlag) != 0;

    /// <summary>Reads the header of an encoded command.</summary>
    /// <returns>Its length, or 0 if it is truncated or malformed.</returns>
    /// <exception cref="UnknownCommandException">The version or a flag is not known here.</exception>
    internal static int TryRead(ReadOnlySpan<byte> source, out CommandHead head, out byte kind)
    {
        var length = TryRead(source, out head, out kind, out var principal);
        if (!principal.IsEmpty)
        {
            head = head with { Principal = Encoding.UTF8.GetString(principal) };
        }

        return length;
    }

    /// <summary>
    /// Reads the header without allocating. The principal is returned separately as UTF-8, and is left null in
    /// <paramref name="head"/>.
    /// </summary>
    internal static int TryRead(
        ReadOnlySpan<byte> source, out CommandHead head, out byte kind, out ReadOnlySpan<byte> principal)
    {
        head = default;
        kind = 0;
        principal = default;
        if (source.Length > 0 && source[0] != CommandFormat.Version)
        {
            throw UnknownCommandException.Version(source[0]);
        }

        if (source.Length < CommandFormat.HeadBytes)
        {
            return 0;
        }

        kind = source[1];
        var flags = source[2];
        if (flags == 0)
        {
            return CommandFormat.HeadBytes;
        }

        return TryReadParts(source, flags, out head, out principal);
    }

    // Writes the header and returns its length. A nonzero Floor makes the id a write id rather than a request id.
    internal int Write(Span<byte> target, byte kind, in Stamp stamp = default)
    {
        var idFlag = Floor == 0 ? CommandFormat.RequestFlag : CommandFormat.WriteIdFlag;
        target[0] = CommandFormat.Version;
        target[1] = kind;
        target[2] = (byte)((Principal is null ? 0 : CommandFormat.PrincipalFlag)
            | (stamp.IsKnown ? CommandFormat.StampFlag : 0)
            | (Session == 0 ? 0 : idFlag));
        stamp.Write(target[CommandFormat.HeadBytes..]);
        var at = CommandFormat.HeadBytes + stamp.Length;
        if (Principal is not null)
        {
            var length = Encoding.UTF8.GetBytes(Principal, target[(at + sizeof(ushort))..]);
            BinaryPrimitives.WriteUInt16LittleEndian(target[at..], checked((ushort)length));
            at += sizeof(ushort) + length;
            BinaryPrimitives.WriteUInt64LittleEndian(target[at..], AuthRevision);
            at += sizeof(ulong);
        }

        if (Session != 0)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(target[at..], Session);
            BinaryPrimitives.WriteUInt64LittleEndian(target[(at + sizeof(ulong))..], Request);
            at += 2 * sizeof(ulong);
        }

        if (Floor != 0)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(target[at..], Floor);
            at += sizeof(ulong);
        }

        return at;
    }

    // Reads the optional fields that the flags announce. Returns the header's length, or 0 if it is malformed.
    private static int TryReadParts(
        ReadOnlySpan<byte> source, byte flags, out CommandHead head, out ReadOnlySpan<byte> principal)
    {
        head = default;
        principal = default;
        if ((flags & ~CommandFormat.HeadFlags) != 0)
        {
            throw UnknownCommandException.HeadFlags(flags);
        }

        // The stamp is the command's time and author. A malformed one has length 0.
        var at = CommandFormat.HeadBytes + StampOf(source).Length;
        var isStampMalformed = HasStamp(source) && at == CommandFormat.HeadBytes;
        if (isStampMalformed)
        {
            return 0;
        }

        if ((flags & CommandFormat.PrincipalFlag) != 0)
        {
            if (source.Length < at + sizeof(ushort))
            {
                return 0;
            }

            int length = BinaryPrimitives.ReadUInt16LittleEndian(source[at..]);
            at += sizeof(ushort);
            if (length == 0 || source.Length < at + length + sizeof(ulong))
            {
                return 0;
            }

            principal = source.Slice(at, length);
            head = head with { AuthRevision = BinaryPrimitives.ReadUInt64LittleEndian(source[(at + length)..]) };
            at += length + sizeof(ulong);
        }

        // Both kinds of id let apply recognize a retry. For a write id, these two fields are its slot and sequence.
        if ((flags & (CommandFormat.RequestFlag | CommandFormat.WriteIdFlag)) != 0)
        {
            if (source.Length < at + (2 * sizeof(ulong)))
            {
                return 0;
            }

            head = head with
            {
                Session = BinaryPrimitives.ReadUInt64LittleEndian(source[at..]),
                Request = BinaryPrimitives.ReadUInt64LittleEndian(source[(at + sizeof(ulong))..]),
            };
            at += 2 * sizeof(ulong);

            // Session 0 means "no id", which contradicts the flag.
            if (head.Session == 0)
            {
                return 0;
            }
        }

        if (!HasWriteId(source))
        {
            return at;
        }

        // A write id ends with a nonzero floor, and cannot be combined with a request id.
        // This floor is a log index from before the write was first sent, not a compact revision. Apply uses it to
        // decide whether the result of an earlier attempt may have been evicted.
        var floor = BinaryPrimitives.TryReadUInt64LittleEndian(source[at..], out var read) ? read : 0;
        head = head with { Floor = floor };
        return head.Floor == 0 || HasRequestId(source) ? 0 : at + sizeof(ulong);
    }
}
