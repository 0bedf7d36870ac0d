using System.Buffers.Binary;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// One log entry as bytes; see docs/format/wal.md.
/// <code>
/// | group u32 | kind u8 | 0 u8 x 3 | term | index | member | nonce | sequence | length u32 | payload | crc32c u32 |
/// </code>
/// Numbers are little endian, and u64 unless marked. The checksum covers all preceding bytes. The leader encodes each
/// entry once, and every node stores, sends and applies those same bytes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EntryRecord
{
    /// <summary>Where the payload begins.</summary>
    public const int PayloadOffset = 52;

    /// <summary>The size of a record without its payload.</summary>
    public const int Overhead = PayloadOffset + sizeof(uint);

    private const int KindOffset = 4;
    private const int TermOffset = 8;
    private const int IndexOffset = 16;
    private const int MemberOffset = 24;
    private const int NonceOffset = 32;
    private const int SequenceOffset = 40;
    private const int LengthOffset = 48;

    /// <summary>Bytes of the whole record.</summary>
    public static int SizeOf(int payloadLength) => checked(Overhead + payloadLength);

    /// <summary>Writes a record, which fills <paramref name="target"/> exactly.</summary>
    public static void Write(Span<byte> target, GroupId group, EntryHeader header, ReadOnlySpan<byte> payload)
    {
        if (header.Length != SizeOf(payload.Length))
        {
            throw new ArgumentException("The header's length must be that of the whole record.", nameof(header));
        }

        WriteKind(target, group, (byte)header.Kind, header.Id, header.Proposal, payload);
    }

    /// <summary>
    /// Reads the first record in <paramref name="source"/>. Returns false if it is truncated, is not a Raft entry, or
    /// fails its checksum. <see cref="EntryHeader.Length"/> determines where the record ends.
    /// </summary>
    public static bool TryRead(
        ReadOnlySpan<byte> source, out GroupId group, out EntryHeader header, out ReadOnlySpan<byte> payload)
    {
        if (!TryReadKind(source, out group, out header, out payload) || !IsEntry((byte)header.Kind))
        {
            header = default;
            payload = default;
            return false;
        }

        return true;
    }

    /// <summary>Reads a record and ignores its group.</summary>
    public static bool TryRead(ReadOnlySpan<byte> source, out EntryHeader header, out ReadOnlySpan<byte> payload) =>
        TryRead(source, out _, out header, out payload);

    /// <summary>The length of the record at the start of the bytes, or 0 if its header is incomplete.</summary>
    public static int PeekLength(ReadOnlySpan<byte> source)
    {
        if (source.Length < PayloadOffset)
        {
            return 0;
        }

        var payload = BinaryPrimitives.ReadUInt32LittleEndian(source[LengthOffset..]);
        return payload <= int.MaxValue - Overhead ? Overhead + (int)payload : 0;
    }

    /// <summary>The checksum at the end of a whole record.</summary>
    internal static uint ChecksumOf(ReadOnlySpan<byte> record) =>
        BinaryPrimitives.ReadUInt32LittleEndian(record[^sizeof(uint)..]);

    internal static void WriteKind(
        Span<byte> target, GroupId group, byte kind, EntryId id, ProposalId proposal, ReadOnlySpan<byte> payload)
    {
        if (target.Length != SizeOf(payload.Length))
        {
            throw new ArgumentException("The target must be exactly as long as the record.", nameof(target));
        }

        BinaryPrimitives.WriteUInt32LittleEndian(target, group.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(target[KindOffset..], kind);
        BinaryPrimitives.WriteUInt64LittleEndian(target[TermOffset..], id.Term.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[IndexOffset..], id.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[MemberOffset..], proposal.Member.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[NonceOffset..], proposal.BootNonce);
        BinaryPrimitives.WriteUInt64LittleEndian(target[SequenceOffset..], proposal.Sequence);
        BinaryPrimitives.WriteInt32LittleEndian(target[LengthOffset..], payload.Length);
        payload.CopyTo(target[PayloadOffset..]);
        BinaryPrimitives.WriteUInt32LittleEndian(target[^sizeof(uint)..], Crc32C.Of(target[..^sizeof(uint)]));
    }

    /// <summary>
    /// Reads a record of any kind: a Raft entry, or a local record such as the marker of an installed snapshot.
    /// </summary>
    internal static bool TryReadKind(
        ReadOnlySpan<byte> source, out GroupId group, out EntryHeader header, out ReadOnlySpan<byte> payload)
    {
        group = default;
        header = default;
        payload = default;
        var length = PeekLength(source);
        if (length == 0 || length > source.Length)
        {
            return false;
        }

        source = source[..length];
        if (Crc32C.Of(source[..^sizeof(uint)]) != ChecksumOf(source))
        {
            return false;
        }

        // The kind is one byte, and the three reserved bytes after it must be zero.
        var kind = BinaryPrimitives.ReadUInt32LittleEndian(source[KindOffset..]);
        if (kind > byte.MaxValue)
        {
            return false;
        }

        group = new GroupId(BinaryPrimitives.ReadUInt32LittleEndian(source));
        header = new EntryHeader(ReadId(source), (EntryKind)kind, ReadProposal(source), length);
        payload = source[PayloadOffset..^sizeof(uint)];
        return true;
    }

    private static bool IsEntry(byte kind) => kind is >= (byte)EntryKind.Noop and <= (byte)EntryKind.ConfigChange;

    private static EntryId ReadId(ReadOnlySpan<byte> source) => new(
        new Term(BinaryPrimitives.ReadUInt64LittleEndian(source[TermOffset..])),
        new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(source[IndexOffset..])));

    private static ProposalId ReadProposal(ReadOnlySpan<byte> source) => new(
        new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(source[MemberOffset..])),
        BinaryPrimitives.ReadUInt64LittleEndian(source[NonceOffset..]),
        BinaryPrimitives.ReadUInt64LittleEndian(source[SequenceOffset..]));
}
