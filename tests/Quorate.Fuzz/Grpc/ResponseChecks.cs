using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Fuzz.Grpc;

/// <summary>
/// Encodes responses with the hand-written marshallers, and checks that Google.Protobuf decodes them unchanged.
/// </summary>
internal static class ResponseChecks
{
    /// <summary>
    /// Checks that a RangeResponse arrives unchanged on each path: unary, streamed, in process, and relayed from the
    /// leader.
    /// </summary>
    public static bool Range(byte[] input)
    {
        var parser = RangeResponse.Parser.WithDiscardUnknownFields(true);
        if (Protobuf.TryParse(parser, input) is not { } expected)
        {
            return false;
        }

        RangeResponse[] actual =
        [
            parser.ParseFrom(Serialize(Encode(expected), EncodedRange.Serialize)),
            RangeStreamResponse.Parser.ParseFrom(Serialize(Encode(expected), EncodedRange.SerializeStreamed))
                .RangeResponse,
            Encode(expected).ToMessage(),
            parser.ParseFrom(Serialize(EncodedRange.Deserialize(new Input(input)), EncodedRange.Serialize)),
        ];
        FindingException.ThrowUnless(actual.All(expected.Equals), "Marshalling changes a range.");
        return true;
    }

    /// <summary>Checks that a WatchResponse arrives unchanged both over the wire and in process.</summary>
    public static bool Watch(byte[] input)
    {
        if (Protobuf.TryParse(WatchResponse.Parser.WithDiscardUnknownFields(true), input) is not { } expected)
        {
            return false;
        }

        var encoded = new EncodedEvents(expected.Clone());
        encoded.Rest.Events.Clear();
        foreach (var change in expected.Events)
        {
            // The server's events always have a key-value and a known type.
            change.Kv ??= new();
            var isDelete = change.Type == Event.Types.EventType.Delete;
            change.Type = isDelete ? change.Type : Event.Types.EventType.Put;
            var before = change.PrevKv is null ? (Mvcc.KeyValue?)null : Stored(change.PrevKv);
            encoded.Add(new EncodedEvent(isDelete, Stored(change.Kv), before));
        }

        FindingException.ThrowUnless(
            expected.Equals(WatchResponse.Parser.ParseFrom(Serialize(encoded, EncodedEvents.Serialize)))
                && expected.Equals(encoded.ToMessage()),
            "Marshalling changes watch events.");
        return true;
    }

    private static EncodedRange Encode(RangeResponse response)
    {
        var range = new EncodedRange(long.MaxValue)
        {
            Rest = { Header = response.Header, Count = response.Count, More = response.More },
        };
        foreach (var kv in response.Kvs)
        {
            range.TryTake(StoredKeyValue.Of(Stored(kv)));
        }

        return range;
    }

    private static Mvcc.KeyValue Stored(Protocol.KeyValue kv) => new()
    {
        Key = kv.Key.Memory,
        Value = kv.Value.Memory,
        CreateRevision = new Revision(kv.CreateRevision),
        ModRevision = new Revision(kv.ModRevision),
        Version = kv.Version,
        Lease = kv.Lease,
    };

    private static ReadOnlySpan<byte> Serialize<T>(T message, Action<T, SerializationContext> serialize)
    {
        var output = new Output();
        serialize(message, output);
        FindingException.ThrowUnless(output.Length == output.Bytes.WrittenCount, "A message has the wrong length.");
        return output.Bytes.WrittenSpan;
    }

    private sealed class Input(byte[] bytes) : DeserializationContext
    {
        public override int PayloadLength => bytes.Length;

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => new(bytes);
    }

    private sealed class Output : SerializationContext
    {
        public ArrayBufferWriter<byte> Bytes { get; } = new();

        public int Length { get; private set; }

        public override void SetPayloadLength(int payloadLength) => Length = payloadLength;

        public override IBufferWriter<byte> GetBufferWriter() => Bytes;

        public override void Complete()
        {
        }
    }
}
