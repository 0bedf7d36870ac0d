using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;

namespace Quorate.Load;

/// <summary>
/// Encodes etcd's requests by hand, to save CPU on the machine that also runs the nodes. A message is a five-byte
/// prefix followed by tagged fields.
/// </summary>
internal sealed class GrpcRequests(LoadOptions options, byte[] value)
{
    /// <summary>The gRPC message prefix: the compression flag and the length.</summary>
    public const int HeadBytes = 5;

    // The protobuf tags of fields 1 to 3, as length-delimited and as varint fields.
    private const byte Bytes1 = 0x0A, Bytes2 = 0x12, Bytes3 = 0x1A;
    private const byte Number1 = 0x08, Number2 = 0x10, Number3 = 0x18, Number6 = 0x30, Number7 = 0x38;
    private const int LeaseSeconds = 3600;
    private const int KeyBytes = 16;

    private readonly OutputBytes _output = new();
    private readonly byte[] _value = ValueField(value);
    private readonly byte[] _level = options.Level == "stale" ? [Number7, 1] : [];

    /// <summary>A request to watch all keys: the key and the range end are each one zero byte.</summary>
    public static ReadOnlySpan<byte> WatchAll => [0, 0, 0, 0, 8, Bytes1, 6, Bytes1, 1, 0, Bytes2, 1, 0];

    /// <summary>The path of the method that does an operation.</summary>
    public ReadOnlySpan<byte> PathOf(OperationKind kind) => kind switch
    {
        OperationKind.Put when options.PutsEach == 0 => "/etcdserverpb.KV/Put"u8,
        OperationKind.Get => "/etcdserverpb.KV/Range"u8,
        OperationKind.Put or OperationKind.Txn => "/etcdserverpb.KV/Txn"u8,
        OperationKind.Renew => "/etcdserverpb.Lease/LeaseKeepAlive"u8,
        _ => "/etcdserverpb.Lease/LeaseGrant"u8,
    };

    /// <summary>Parses a response into its outcome and, for a get or a transaction, the key's mod revision.</summary>
    public static (AnswerKind Kind, int Revision) Read(OperationKind kind, ReadOnlySpan<byte> response) => kind switch
    {
        OperationKind.Get when Find(response, Bytes2).IsEmpty => (AnswerKind.Missing, 0),
        OperationKind.Get => (AnswerKind.Done, ModRevisionIn(response)),
        OperationKind.Renew when Find(response, Number3).IsEmpty => (AnswerKind.Missing, 0),

        // If the compare succeeded, the key was put, so its mod revision is the response header's revision. Otherwise
        // the key was read, and its mod revision is in responses[0].response_range.
        OperationKind.Txn when NumberIn(response, Number2) != 0 =>
            (AnswerKind.Done, NumberIn(MessageIn(response, Bytes1), Number3)),
        OperationKind.Txn => (AnswerKind.Conflict, ModRevisionIn(MessageIn(MessageIn(response, Bytes3), Bytes1))),
        _ => (AnswerKind.Done, 0),
    };

    /// <summary>Encodes an operation. The result is valid until the next call.</summary>
    public ReadOnlyMemory<byte> Make(Operation operation)
    {
        _output.Clear();
        _output.Take(HeadBytes).Clear();
        var key = operation.Key;
        switch (operation.Kind)
        {
            case OperationKind.Put when options.PutsEach == 0:
                AppendPut(key);
                break;
            case OperationKind.Put:
                for (var i = 0; i < options.PutsEach; i++)
                {
                    AppendPutOnSuccess(key + i);
                }

                break;
            case OperationKind.Get:
                AppendKey(Bytes1, key);
                if (options.KeysEach > 1)
                {
                    AppendKey(Bytes2, key + options.KeysEach);
                }

                _output.Append(_level);
                break;
            case OperationKind.Txn:
                AppendTxn(key, operation.Revision);
                break;
            case OperationKind.Renew:
                AppendNumber(Number1, (int)key + 1);
                break;
            default:
                AppendNumber(Number1, LeaseSeconds);
                AppendNumber(Number2, (int)key + 1);
                break;
        }

        BinaryPrimitives.WriteInt32BigEndian(_output.Written.Span[1..], _output.Length - HeadBytes);
        return _output.Written;
    }

    private void AppendPut(long key)
    {
        AppendKey(Bytes1, key);
        _output.Append(_value);
    }

    private void AppendPutOnSuccess(long key)
    {
        var put = 2 + KeyBytes + _value.Length;
        AppendNumber(Bytes2, 1 + NumberLength(put) + put);
        AppendNumber(Bytes2, put);
        AppendPut(key);
    }

    // If the key has this mod revision (0: it does not exist), put it; else get it.
    private void AppendTxn(long key, int revision)
    {
        const byte targetMod = 2;
        AppendNumber(Bytes1, 5 + KeyBytes + NumberLength(revision));
        _output.Append([Number2, targetMod]);
        AppendKey(Bytes3, key);
        AppendNumber(Number6, revision);
        AppendPutOnSuccess(key);
        AppendNumber(Bytes3, 4 + KeyBytes);
        AppendNumber(Bytes1, 2 + KeyBytes);
        AppendKey(Bytes1, key);
    }

    // Pads with zeros, so that keys sort numerically.
    private void AppendKey(byte tag, long key)
    {
        _output.Append([tag, KeyBytes, (byte)'k']);
        Utf8Formatter.TryFormat(key, _output.Take(KeyBytes - 1), out _, new StandardFormat('D', KeyBytes - 1));
    }

    private void AppendNumber(byte tag, int number)
    {
        _output.Append(tag);
        _output.AppendVarint(number);
    }

    private static byte[] ValueField(byte[] value)
    {
        var output = new OutputBytes();
        output.Append(Bytes2);
        output.AppendVarint(value.Length);
        output.Append(value);
        return output.Written.ToArray();
    }

    private static int NumberLength(int number) => number < 0x80 ? 1 : 1 + NumberLength(number >> 7);

    /// <summary>Counts the occurrences of a field in a protobuf message.</summary>
    public static int CountFields(ReadOnlySpan<byte> message, byte wanted)
    {
        var count = 0;
        while (message.Length > 1)
        {
            count += message[0] == wanted ? 1 : 0;
            message = SkipField(message);
        }

        return count;
    }

    private static int ModRevisionIn(ReadOnlySpan<byte> range) => NumberIn(MessageIn(range, Bytes2), Number3);

    private static int NumberIn(ReadOnlySpan<byte> message, byte tag) =>
        Find(message, tag) is { Length: > 1 } field ? ReadNumber(field[1..], out _) : 0;

    // Returns the nested message with this tag, truncated if only part of it has been received.
    private static ReadOnlySpan<byte> MessageIn(ReadOnlySpan<byte> message, byte tag)
    {
        if (Find(message, tag) is not { Length: > 1 } field)
        {
            return [];
        }

        var length = ReadNumber(field[1..], out var lengthBytes);
        var rest = field[(1 + lengthBytes)..];
        return rest[..Math.Min(length, rest.Length)];
    }

    // Returns the rest of the message, starting at the first field with this tag; empty if there is none.
    private static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> message, byte wanted)
    {
        while (message.Length > 1 && message[0] != wanted)
        {
            message = SkipField(message);
        }

        return message;
    }

    private static ReadOnlySpan<byte> SkipField(ReadOnlySpan<byte> message)
    {
        var number = ReadNumber(message[1..], out var length);
        var isBytes = (message[0] & 7) == 2;
        var next = 1 + length + (isBytes ? number : 0);
        return next <= message.Length ? message[next..] : [];
    }

    private static int ReadNumber(ReadOnlySpan<byte> bytes, out int length)
    {
        ulong number = 0;
        length = 0;
        do
        {
            number |= (ulong)(bytes[length] & 0x7F) << (7 * length);
        }
        while (bytes[length++] >= 0x80 && length < bytes.Length);
        return (int)Math.Min(number, int.MaxValue / 2);
    }
}
