using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Tests.Grpc;

public sealed class EncodedRangeTests
{
    private static readonly long[] Numbers = [0, 1, 127, 128, 16_383, 16_384, int.MaxValue, long.MaxValue, -1];
    private static readonly int[] Lengths = [0, 1, 127, 128, 16_384, 100_000];

    [Fact]
    public void Bytes_written_by_EncodedRange_parse_as_the_expected_RangeResponse()
    {
        var wanted = new RangeResponse { Header = new ResponseHeader { Revision = 5 }, Count = 9, More = true };
        var (whole, streamed, asked) = (Begin(wanted), Begin(wanted), Begin(wanted));
        foreach (var kv in EveryKind())
        {
            wanted.Kvs.Add(new Protocol.KeyValue
            {
                Key = ByteString.CopyFrom(kv.Key.Span),
                Value = ByteString.CopyFrom(kv.Value.Span),
                CreateRevision = kv.CreateRevision.Value,
                ModRevision = kv.ModRevision.Value,
                Version = kv.Version,
                Lease = kv.Lease,
            });
            Assert.True(whole.TryTake(StoredKeyValue.Of(kv)));
            Assert.True(streamed.TryTake(StoredKeyValue.Of(kv)));
            Assert.True(asked.TryTake(StoredKeyValue.Of(kv)));
        }

        Assert.Equal(wanted, RangeResponse.Parser.ParseFrom(Sent(whole, EncodedRange.Serialize)));
        Assert.Equal(
            wanted,
            RangeStreamResponse.Parser.ParseFrom(Sent(streamed, EncodedRange.SerializeStreamed)).RangeResponse);
        Assert.Equal(wanted, asked.ToMessage());
    }

    [Fact]
    public void Only_the_first_key_of_a_range_may_exceed_the_byte_limit()
    {
        var range = new EncodedRange(bytesMax: 100);

        Assert.True(range.TryTake(new StoredKeyValue { Key = "a"u8, Value = new byte[200] }));
        Assert.False(range.TryTake(new StoredKeyValue { Key = "b"u8 }));
        Assert.Single(range.ToMessage().Kvs);
    }

    private static EncodedRange Begin(RangeResponse rest) => new(long.MaxValue)
    {
        Rest = { Header = rest.Header, Count = rest.Count, More = rest.More },
    };

    private static IEnumerable<Mvcc.KeyValue> EveryKind() =>
        from number in Numbers
        from length in Lengths
        select new Mvcc.KeyValue
        {
            Key = Bytes(length + 1),
            Value = Bytes(length),
            CreateRevision = new Revision(number),
            ModRevision = new Revision(number),
            Version = number,
            Lease = number,
        };

    private static byte[] Bytes(int length) => [.. Enumerable.Range(0, length).Select(at => (byte)at)];

    private static byte[] Sent(EncodedRange range, Action<EncodedRange, SerializationContext> serialize)
    {
        var context = new Output();
        serialize(range, context);
        Assert.Equal(context.Length, context.Bytes.WrittenCount);
        return context.Bytes.WrittenSpan.ToArray();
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
