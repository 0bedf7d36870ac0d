using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// The contents of a history page cursor, or of the token returned by previewing a revert, copy or move. A checksum
/// detects a token that was issued for another request. A client can still forge a token, so its revisions and keys
/// must be validated like any other input.
/// </summary>
/// <param name="From">
/// The first revision of a change listing or diff. For a preview, the edit's target revision.
/// </param>
/// <param name="To">The last revision of a diff, the next revision of a listing, or the revision of a preview.</param>
/// <param name="State">For a listing, how many changes at <c>To</c> were returned. For a preview, its digest.</param>
/// <param name="Key">The key at which to continue. For a preview, the end of its part.</param>
internal readonly record struct HistoryToken(long From, long To, long State, ReadOnlyMemory<byte> Key = default)
{
    private const int NumberBytes = 3 * sizeof(long), HeadBytes = NumberBytes + sizeof(ulong);

    /// <summary>Decodes a token; null if it is malformed or belongs to another request.</summary>
    public static HistoryToken? Read(ReadOnlyMemory<byte> token, ReadOnlySpan<byte> request)
    {
        var bytes = token.Span;
        return bytes.Length < HeadBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes[NumberBytes..]) != ChecksumOf(bytes, request)
                ? null
                : new HistoryToken(
                    BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
                    BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]), token[HeadBytes..]);
    }

    /// <summary>
    /// Returns the bytes that identify a request in a token's checksum: its name, options and two keys. Different
    /// requests always produce different bytes.
    /// </summary>
    public static byte[] Identify(FormattableString name, ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> second) =>
    [
        .. System.Text.Encoding.UTF8.GetBytes($"{FormattableString.Invariant(name)} {first.Length}\n"),
        .. first.Span, .. second.Span,
    ];

    /// <summary>
    /// The shortest key that is greater than <c>last</c> and at most <c>next</c>, which keeps cursors small.
    /// </summary>
    public static byte[] Between(ReadOnlySpan<byte> last, ReadOnlySpan<byte> next) =>
        next[..(last.CommonPrefixLength(next) + 1)].ToArray();

    public byte[] ToBytes(ReadOnlySpan<byte> request)
    {
        var bytes = new byte[HeadBytes + Key.Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, From);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), To);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), State);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(NumberBytes), ChecksumOf(bytes, request));
        Key.CopyTo(bytes.AsMemory(HeadBytes));
        return bytes;
    }

    private static ulong ChecksumOf(ReadOnlySpan<byte> token, ReadOnlySpan<byte> request)
    {
        var hash = new StateHash(0);
        hash.Add(request);
        hash.Add(token[..NumberBytes]);
        return hash.Value;
    }
}
