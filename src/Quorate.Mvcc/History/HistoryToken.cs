using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// The encoding that all history cursors and edit previews share: three numbers and a key. A checksum detects a token
/// that was issued for another request. A client can still forge a token, so its revisions and keys must be validated
/// like any other input.
/// </summary>
internal readonly record struct HistoryToken(long First, long Second, long Third, ReadOnlyMemory<byte> Key)
{
    private const int SecondAt = sizeof(long), ThirdAt = 2 * sizeof(long), ChecksumAt = 3 * sizeof(long);
    private const int KeyAt = ChecksumAt + sizeof(ulong);

    /// <summary>Decodes a token; null if it is malformed or belongs to another request.</summary>
    public static HistoryToken? Read(ReadOnlyMemory<byte> token, ReadOnlySpan<byte> request)
    {
        var bytes = token.Span;
        if (bytes.Length < KeyAt)
        {
            return null;
        }

        if (BinaryPrimitives.ReadUInt64LittleEndian(bytes[ChecksumAt..]) != ChecksumOf(bytes, request))
        {
            return null;
        }

        return new HistoryToken(
            BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[SecondAt..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[ThirdAt..]), token[KeyAt..]);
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
        var bytes = new byte[KeyAt + Key.Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, First);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(SecondAt), Second);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(ThirdAt), Third);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(ChecksumAt), ChecksumOf(bytes, request));
        Key.CopyTo(bytes.AsMemory(KeyAt));
        return bytes;
    }

    private static ulong ChecksumOf(ReadOnlySpan<byte> token, ReadOnlySpan<byte> request)
    {
        var hash = new StateHash(0);
        hash.Add(request);
        hash.Add(token[..ChecksumAt]);
        return hash.Value;
    }
}
