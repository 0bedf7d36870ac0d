using System.Numerics;
using System.Runtime.CompilerServices;
using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>
/// Encodes key-values as the <c>kvs</c> field of a RangeResponse. In protobuf, each field is a tag (field number and
/// wire type) followed by a varint, or by a length and bytes. Zero and empty fields are omitted.
/// </summary>
internal ref struct KvEncoder(Span<byte> output)
{
    public const byte Key = (1 << 3) | Bytes, Value = (5 << 3) | Bytes;
    public const byte CreateRevision = 2 << 3, ModRevision = 3 << 3, Version = 4 << 3, Lease = 6 << 3;

    private const int Bytes = 2;
    private const byte Kvs = (2 << 3) | Bytes;

    private readonly Span<byte> _output = output;
    private int _at;

    /// <summary>The encoded size of a key-value, whether or not its value has been read.</summary>
    /// <param name="kv">The key-value.</param>
    /// <param name="fieldsLength">The size without the tag and length prefix, for <see cref="Write"/>.</param>
    public static int LengthOf(in StoredKeyValue kv, out int fieldsLength)
    {
        var valueLength = kv.Value.Length + kv.UnreadLength;
        fieldsLength = checked(
            LengthOf(kv.Key) + LengthOf(valueLength) + valueLength + LengthOf(kv.CreateRevision.Value)
            + LengthOf(kv.ModRevision.Value) + LengthOf(kv.Version) + LengthOf(kv.Lease));
        return checked(1 + VarintLength(fieldsLength) + fieldsLength);
    }

    /// <summary>The encoded size of a numeric field.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int LengthOf(long number) => number == 0 ? 0 : 1 + VarintLength(number);

    /// <summary>Writes a numeric field at an offset, and returns the offset after it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int WriteUnlessZero(Span<byte> bytes, int at, byte tag, long number) =>
        number == 0 ? at : WriteNumber(bytes, at, tag, number);

    /// <summary>Writes a key-value as the field with the given tag.</summary>
    public void Write(in StoredKeyValue kv, int fieldsLength, byte tag = Kvs)
    {
        // Work on a local copy of the output, which the compiler can keep in registers.
        var bytes = _output;
        var at = WriteBytes(bytes, WriteUpToValue(bytes, _at, tag, kv, fieldsLength), Value, kv.Value);
        _at = WriteUnlessZero(bytes, at, Lease, kv.Lease);
    }

    /// <summary>Like <see cref="Write"/>, but omits the value's bytes. Returns the offset where they belong.</summary>
    public int WriteWithoutValue(in StoredKeyValue kv, int fieldsLength, byte tag)
    {
        var at = WriteUnlessZero(_output, WriteUpToValue(_output, _at, tag, kv, fieldsLength), Value, kv.Value.Length);
        _at = WriteUnlessZero(_output, at, Lease, kv.Lease);
        return at;
    }

    /// <summary>Writes a tag and a varint.</summary>
    public void WriteNumber(byte tag, long number) => _at = WriteNumber(_output, _at, tag, number);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteUpToValue(Span<byte> bytes, int at, byte tag, in StoredKeyValue kv, int fieldsLength)
    {
        at = WriteNumber(bytes, at, tag, fieldsLength);
        at = WriteBytes(bytes, at, Key, kv.Key);
        at = WriteUnlessZero(bytes, at, CreateRevision, kv.CreateRevision.Value);
        at = WriteUnlessZero(bytes, at, ModRevision, kv.ModRevision.Value);
        return WriteUnlessZero(bytes, at, Version, kv.Version);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteNumber(Span<byte> bytes, int at, byte tag, long number)
    {
        var left = (ulong)number;
        bytes[at++] = tag;
        for (; left >= 0x80; left >>= 7)
        {
            bytes[at++] = (byte)(left | 0x80);
        }

        bytes[at] = (byte)left;
        return at + 1;
    }

    // Small numbers are handled by branches, which are cheaper than Log2. They predict well, because neighboring keys
    // have similar field values.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int VarintLength(long number) =>
        (ulong)number < 1 << 7 ? 1
        : (ulong)number < 1 << 14 ? 2
        : (int)((uint)BitOperations.Log2((ulong)number) / 7) + 1;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int LengthOf(ReadOnlySpan<byte> bytes) => LengthOf(bytes.Length) + bytes.Length;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteBytes(Span<byte> bytes, int at, byte tag, ReadOnlySpan<byte> field)
    {
        at = WriteUnlessZero(bytes, at, tag, field.Length);
        field.CopyTo(bytes[at..]);
        return at + field.Length;
    }
}
