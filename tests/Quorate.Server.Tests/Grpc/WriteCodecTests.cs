using Google.Protobuf;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Direct;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Tests.Grpc;

/// <summary>
/// The custom codecs for puts and transactions must give the same result as the protobuf library, or fall back to it.
/// </summary>
public sealed class WriteCodecTests
{
    private const int Rounds = 20_000;

    private readonly Random _random = new(1);

    [Fact]
    public void Put_decodes_to_the_same_entry_as_with_protobuf() =>
        AssertAgrees(new PutCodec(), Put, static bytes => KvRequests.ToCommand(PutRequest.Parser.ParseFrom(bytes)));

    [Fact]
    public void Txn_decodes_to_the_same_entry_as_with_protobuf() =>
        AssertAgrees(new TxnCodec(), Txn, static bytes => KvRequests.ToCommand(TxnRequest.Parser.ParseFrom(bytes)));

    [Fact]
    public void Txn_response_has_the_same_bytes_as_with_protobuf()
    {
        var codec = new TxnCodec();
        for (var round = 0; round < 500; round++)
        {
            var result = new ApplyResult
            {
                Revision = new Revision(long.MaxValue >> (round % 62)),
                Txn = new(_random.Next(2) == 0, [.. Enumerable.Repeat(new PutOperationResult([]), _random.Next(20))]),
            };
            var output = new byte[codec.BytesMaxOf(result)!.Value];

            var length = codec.Encode(result, output);

            Assert.Equal(codec.ToMessage(result, header: null!).ToByteArray(), output[..length]);
        }
    }

    [Fact]
    public void Response_header_has_the_same_bytes_as_with_protobuf()
    {
        var output = new byte[ResponseHeaders.BytesMax];
        for (var round = 0; round < Rounds; round++)
        {
            var (headers, revision, term) = (new ResponseHeaders(Any(), new Raft.NodeId(Any())), (long)Any(), Any());

            var length = headers.WriteToEnd(revision, term, output);

            Assert.Equal(headers.Create(revision, term).ToByteArray(), output[^length..]);
        }

        ulong Any() => (ulong)_random.NextInt64(long.MinValue, long.MaxValue) >> _random.Next(64);
    }

    private static void AssertAgrees(IWriteCodec<object> codec, Func<byte[]> generate, Func<byte[], Command> parse)
    {
        var decoded = 0;
        for (var round = 0; round < Rounds; round++)
        {
            var bytes = generate();

            // Append extra bytes, because a pooled buffer holds bytes of other requests past the end of the message.
            if (codec.Decode(new FieldReader([.. bytes, 1, 1, 1], 0, bytes.Length)) is { } command)
            {
                Assert.Equal(EntryOf(parse(bytes)), EntryOf(command));
                decoded++;
            }
        }

        Assert.InRange(decoded, Rounds / 10, Rounds * 19 / 20);
    }

    private static string EntryOf(Command command) => Convert.ToHexString(CommandCodec.ToBytes(command));

    private byte[] Put() => Message(Text(1), Text(2), Number(3, _random.NextInt64(long.MinValue, long.MaxValue)));

    private byte[] Txn() =>
        Message(Field(1, Condition()), Field(2, Operation()), Field(2, Operation()), Field(3, Operation()));

    private byte[] Condition()
    {
        var target = _random.Next(5);
        var operand = target == 3 ? Text(7) : Number(4 + target, _random.Next(-1, 300));
        return Message(Number(1, _random.Next(5)), Number(2, target), Text(3), operand);
    }

    private byte[] Operation()
    {
        var kind = _random.Next(1, 4);
        return Message(Field(kind, kind == 2 ? Put() : Message(Text(1))));
    }

    // Shuffles the fields. Sometimes one is repeated, unknown, of the wrong type, missing, truncated or corrupt.
    private byte[] Message(params byte[][] fields)
    {
        var number = _random.Next(8) == 0 ? 64 : _random.Next(10);
        fields = _random.Next(24) switch
        {
            0 => [.. fields, Text(number)],
            1 => [.. fields, Number(number, _random.Next(-1, 3))],
            2 => [.. fields, fields[_random.Next(fields.Length)]],
            _ => fields,
        };
        _random.Shuffle(fields);
        var bytes = fields.SelectMany(static encoded => encoded).ToArray();
        var at = _random.Next(bytes.Length);
        return _random.Next(48) switch
        {
            0 => bytes[..at],
            1 => bytes[fields[0].Length..],
            2 => [.. bytes[..at], (byte)_random.Next(256), .. bytes[(at + 1)..]],
            _ => bytes,
        };
    }

    private byte[] Text(int number)
    {
        var bytes = new byte[_random.Next(20) == 0 ? 130 : _random.Next(4)];
        _random.NextBytes(bytes);
        return Field(number, bytes);
    }

    private byte[] Field(int number, byte[] bytes) => [.. Varint((number << 3) | 2), .. Varint(bytes.Length), .. bytes];

    private byte[] Number(int number, long value) => [.. Varint(number << 3), .. Varint(value)];

    // Encodes a varint. Sometimes it adds padding, even beyond protobuf's limit of ten bytes.
    private byte[] Varint(long value)
    {
        List<byte> bytes = [];
        var (rest, padded) = ((ulong)value, _random.Next(100) == 0 ? _random.Next(12) : 0);
        for (; rest >= 0x80 || bytes.Count < padded; rest >>= 7)
        {
            bytes.Add((byte)((rest & 0x7F) | 0x80));
        }

        return [.. bytes, (byte)rest];
    }
}
