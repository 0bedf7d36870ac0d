using System.Numerics;
using System.Runtime.CompilerServices;
using Quorate.Mvcc;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>
/// Encodes key-values as the <c>kvs</c> field of a RangeResponse. In protobuf, each field is a tag (field number and
/// wire type) followed by a varint, or by a length and bytes. Zero and empty fields are omitted.
/// </summary>
internal ref struct KvEncoder(Span<byte> output)
{
    private const int Bytes = 2;
    private const byte Kvs = (2 << 3) | Bytes;
    private const byte Key = (1 << 3) | Bytes, Value = (5 << 3) | Bytes;
    private const byte CreateRevision = 2 << 3, ModRevision = 3 << 3, Version = 4 << 3, Lease = 6 << 3;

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

    public void Write(in StoredKeyValue kv, int fieldsLength)
    {
        WriteNumber(Kvs, fieldsLength);
        WriteBytes(Key, kv.Key);
        WriteUnlessZero(CreateRevision, kv.CreateRevision.Value);
        WriteUnlessZero(ModRevision, kv.ModRevision.Value);
        WriteUnlessZero(Version, kv.Version);
        WriteBytes(Value, kv.Value);
        WriteUnlessZero(Lease, kv.Lease);
    }

    /// <summary>Writes a tag and a varint.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteNumber(byte tag, long number)
    {
        var bytes = _output;
        var (at, left) = (_at, (ulong)number);
        bytes[at++] = tag;
        for (; left >= 0x80; left >>= 7)
        {
            bytes[at++] = (byte)(left | 0x80);
        }

        bytes[at] = (byte)left;
        _at = at + 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int VarintLength(long number) => (int)((uint)BitOperations.Log2((ulong)number) / 7) + 1;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int LengthOf(ReadOnlySpan<byte> bytes) => LengthOf(bytes.Length) + bytes.Length;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int LengthOf(long number) => number == 0 ? 0 : 1 + VarintLength(number);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void WriteUnlessZero(byte tag, long number)
    {
        if (number != 0)
        {
            WriteNumber(tag, number);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void WriteBytes(byte tag, ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty)
        {
            WriteNumber(tag, bytes.Length);
            bytes.CopyTo(_output[_at..]);
            _at += bytes.Length;
        }
    }
}
