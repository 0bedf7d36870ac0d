using System.Buffers;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>Converts a key version to and from etcd's protobuf <c>KeyValue</c>, without an object for each.</summary>
internal static class SavedVersion
{
    private const int VarintBytesMax = 10, BitsPerByte = 7;
    private const byte MoreBit = 0x80;

    /// <summary>Returns the message in <paramref name="buffer"/>. In an outline, only its length is right.</summary>
    public static ReadOnlyMemory<byte> Encode(
        in KeyVersion version, int valueLength, bool isOutline, ArrayBufferWriter<byte> buffer)
    {
        var kv = StoredKeyValue.Of(version.Kv) with
        {
            ModRevision = version.IsDelete ? default : version.Kv.ModRevision,
            UnreadLength = valueLength - version.Kv.Value.Length,
        };
        var length = KvEncoder.LengthOf(kv, out var fieldsLength);
        var field = buffer.GetMemory(length)[..length];
        if (!isOutline)
        {
            new KvEncoder(field.Span).Write(kv, fieldsLength);
        }

        return field[^fieldsLength..];
    }

    /// <exception cref="InvalidDataException">The entry's value is not a valid message.</exception>
    public static KeyValue Decode(BoltEntry entry, Revision revision)
    {
        // etcd and Quorate write the fields in this order. The library parses any other form.
        var rest = entry.Value;
        var key = TakeBytes(ref rest, KvEncoder.Key);
        var created = TakeNumber(ref rest, KvEncoder.CreateRevision);
        _ = TakeNumber(ref rest, KvEncoder.ModRevision);
        var version = TakeNumber(ref rest, KvEncoder.Version);
        var value = TakeBytes(ref rest, KvEncoder.Value);
        var lease = TakeNumber(ref rest, KvEncoder.Lease);
        if (!rest.IsEmpty)
        {
            var saved = BackupSchema.Parse(Protocol.KeyValue.Parser, entry);
            (key, value) = (saved.Key.Memory, saved.Value.Memory);
            (created, version, lease) = (saved.CreateRevision, saved.Version, saved.Lease);
        }

        return new KeyValue
        {
            Key = key,
            Value = value,
            CreateRevision = new Revision(created),
            ModRevision = revision,
            Version = version,
            Lease = lease,
        };
    }

    // Takes nothing, and returns 0, unless a complete field with this tag comes next.
    private static long TakeNumber(ref ReadOnlyMemory<byte> rest, byte tag)
    {
        var bytes = rest.Span;
        if (bytes.IsEmpty || bytes[0] != tag)
        {
            return 0;
        }

        var number = 0L;
        for (var at = 1; at < bytes.Length && at <= VarintBytesMax; at++)
        {
            number |= (long)(bytes[at] & ~MoreBit) << (BitsPerByte * (at - 1));
            if (bytes[at] < MoreBit)
            {
                rest = rest[(at + 1)..];
                return number;
            }
        }

        return 0;
    }

    private static ReadOnlyMemory<byte> TakeBytes(ref ReadOnlyMemory<byte> rest, byte tag)
    {
        var content = rest;
        var length = TakeNumber(ref content, tag);
        if (length < 0 || length > content.Length)
        {
            return default;
        }

        rest = content[(int)length..];
        return content[..(int)length];
    }
}
