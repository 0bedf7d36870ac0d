using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Transport.Http2;
using KeyValue = Quorate.Mvcc.KeyValue;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>
/// One event, encoded as a WatchResponse that has no other field. Protobuf parses concatenated messages as one merged
/// message. A large value is not copied: the event refers to it, and inserts it when it is written.
/// </summary>
internal sealed class EncodedEvent
{
    // A smaller value is copied, so that the event does not keep a second array alive.
    private const int SharedValueBytesMin = 1024;

    private const int Bytes = 2;
    private const byte EventsTag = (WatchResponse.EventsFieldNumber << 3) | Bytes;
    private const byte TypeTag = Event.TypeFieldNumber << 3;
    private const byte KvTag = (Event.KvFieldNumber << 3) | Bytes;
    private const byte PrevKvTag = (Event.PrevKvFieldNumber << 3) | Bytes;

    private readonly byte[] _fields;
    private (int At, ReadOnlyMemory<byte> Value)[] _shared = [];

    /// <summary>Encodes a change. The bytes of the key-values must never change.</summary>
    public EncodedEvent(bool isDelete, in KeyValue kv, KeyValue? before)
    {
        var type = (long)(isDelete ? Event.Types.EventType.Delete : Event.Types.EventType.Put);
        var eventLength = checked(KvEncoder.LengthOf(type) + LengthOf(kv) + LengthOf(before));
        Length = KvEncoder.LengthOf(eventLength) + eventLength;
        _fields = new byte[Length - SharedBytesOf(kv) - SharedBytesOf(before)];

        var at = KvEncoder.WriteUnlessZero(_fields, 0, EventsTag, eventLength);
        at = KvEncoder.WriteUnlessZero(_fields, at, TypeTag, type);
        at = Write(at, KvTag, kv);
        if (before is { } previous)
        {
            Write(at, PrevKvTag, previous);
        }
    }

    /// <summary>The encoded size, including the values.</summary>
    public int Length { get; }

    /// <summary>Writes the encoding.</summary>
    public void WriteTo(ref GatheringWriter output)
    {
        var written = 0;
        foreach (var (at, value) in _shared)
        {
            output.Write(_fields.AsSpan(written..at));
            output.Write(value.Span);
            written = at;
        }

        output.Write(_fields.AsSpan(written));
    }

    /// <summary>Decodes the event for an in-process caller, which gets its own copy of the bytes.</summary>
    public Event ToMessage()
    {
        var bytes = new ByteChain();

        // One buffer of the whole length keeps the encoding contiguous.
        bytes.GetSpan(Math.Max(Length, GatheringWriter.SpaceMin));
        var output = new GatheringWriter(bytes);
        WriteTo(ref output);
        output.End();
        var response = WatchResponse.Parser.ParseFrom(bytes.Front);
        bytes.Clear();
        return response.Events[0];
    }

    private static int LengthOf(KeyValue? kv) =>
        kv is { } present ? KvEncoder.LengthOf(StoredKeyValue.Of(present), out _) : 0;

    private static int SharedBytesOf(KeyValue? kv) =>
        kv is { Value.Length: >= SharedValueBytesMin and var length } ? length : 0;

    // Returns the offset after the field.
    private int Write(int at, byte tag, in KeyValue kv)
    {
        var stored = StoredKeyValue.Of(kv);
        var length = KvEncoder.LengthOf(stored, out var fieldsLength);
        scoped var encoder = new KvEncoder(_fields.AsSpan(at));
        if (SharedBytesOf(kv) == 0)
        {
            encoder.Write(stored, fieldsLength, tag);
        }
        else
        {
            _shared = [.. _shared, (at + encoder.WriteWithoutValue(stored, fieldsLength, tag), kv.Value)];
        }

        return at + length - SharedBytesOf(kv);
    }
}
