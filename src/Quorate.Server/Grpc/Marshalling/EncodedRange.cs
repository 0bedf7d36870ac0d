using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;

namespace Quorate.Server.Grpc.Marshalling;

/// <summary>
/// An answer to a range, or one piece of it. Keys become bytes where they are found, so that a range of any length
/// costs no object for each of them.
/// </summary>
/// <param name="bytesMax">After so many bytes it takes no more keys.</param>
internal sealed class EncodedRange(long bytesMax) : IRangeSink
{
    private const int PieceBytes = 32 * 1024;

    // The field of RangeStreamResponse that holds it.
    private const byte StreamedTag = (1 << 3) | 2;

    // Whole keys in each, so each is a message by itself.
    private readonly List<(byte[] Rented, int Length)> _pieces = [];
    private long _length;

    /// <summary>All of the answer but its keys.</summary>
    public RangeResponse Rest { get; } = new();

    /// <summary>Its size as a RangeResponse.</summary>
    public int MessageLength => checked((int)(Rest.CalculateSize() + _length));

    /// <summary>Sends it as a RangeResponse. It is empty afterwards.</summary>
    public static void Serialize(EncodedRange range, SerializationContext context)
    {
        context.SetPayloadLength(range.MessageLength);
        range.Write(context.GetBufferWriter());
        context.Complete();
    }

    /// <summary>Takes the RangeResponse of another member, to pass it on.</summary>
    public static EncodedRange Deserialize(DeserializationContext context)
    {
        var range = new EncodedRange(long.MaxValue);
        context.PayloadAsReadOnlySequence().CopyTo(range.Take(context.PayloadLength));
        return range;
    }

    /// <summary>Sends it as a RangeStreamResponse. It is empty afterwards.</summary>
    public static void SerializeStreamed(EncodedRange range, SerializationContext context)
    {
        var length = range.MessageLength;
        var headLength = 1 + CodedOutputStream.ComputeLengthSize(length);
        context.SetPayloadLength(headLength + length);
        var output = context.GetBufferWriter();
        new KvEncoder(output.GetSpan(headLength)).WriteNumber(StreamedTag, length);
        output.Advance(headLength);
        range.Write(output);
        context.Complete();
    }

    /// <summary>The answer as an object, for a caller in this process. It is empty afterwards.</summary>
    public RangeResponse ToMessage()
    {
        foreach (var (rented, length) in _pieces)
        {
            Rest.MergeFrom(rented.AsSpan(0, length));
        }

        GiveBack();
        return Rest;
    }

    /// <inheritdoc/>
    public bool TryTake(in StoredKeyValue kv)
    {
        var length = KvEncoder.LengthOf(kv);
        if (_length > 0 && _length + length > bytesMax)
        {
            return false;
        }

        new KvEncoder(Take(length)).Write(kv);
        return true;
    }

    private void GiveBack()
    {
        foreach (var (rented, _) in _pieces)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }

        _pieces.Clear();
        _length = 0;
    }

    // A message has at most 2 GiB, in this package as in etcd's.
    private void Write(IBufferWriter<byte> output)
    {
        Rest.WriteTo(output);
        var keys = new GatheringWriter(output);
        foreach (var (rented, length) in _pieces)
        {
            keys.Write(rented.AsSpan(0, length));
        }

        keys.End();
        GiveBack();
    }

    private Span<byte> Take(int count)
    {
        _length += count;
        if (_pieces.Count == 0 || _pieces[^1].Rented.Length - _pieces[^1].Length < count)
        {
            _pieces.Add((ArrayPool<byte>.Shared.Rent(_pieces.Count == 0 ? count : Math.Max(count, PieceBytes)), 0));
        }

        var (rented, length) = _pieces[^1];
        _pieces[^1] = (rented, length + count);
        return rented.AsSpan(length, count);
    }
}
