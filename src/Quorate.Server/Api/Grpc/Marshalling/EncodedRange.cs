using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;
using Quorate.Storage;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>
/// A range response, or one piece of it. Key-values are encoded as they are read, so that no object is allocated per
/// key.
/// </summary>
/// <param name="bytesMax">The size at which it stops accepting keys.</param>
/// <param name="memory">The reservation that its buffers are charged to; null for no limit.</param>
internal sealed class EncodedRange(long bytesMax, MemoryReservation? memory = null) : IResponseSink
{
    /// <summary>The maximum size of the keys and values in one message. Protobuf limits a message to 2 GiB.</summary>
    public const long MessageBytesMax = int.MaxValue - PieceBytes;

    private const int PieceBytes = 32 * 1024;

    // The extra memory reserved per key for the objects and field names of a JSON response. The reservation multiplies
    // this by its Weight, as it does for keys and values, to cover the copies made for JSON.
    private const int JsonBytesPerKey = 48;

    // The tag of the RangeStreamResponse field that holds the range.
    private const byte StreamedTag = (1 << 3) | 2;

    // The buffers of encoded key-values. No key-value spans two buffers, so each buffer can be parsed on its own.
    private readonly List<(byte[] Rented, int Length, bool IsPooled)> _pieces = [];
    private int _free = -1;
    private long _length;
    private long _charge;

    /// <summary>
    /// The memory to reserve before retrying a read that exceeded the memory budget and so returned no keys. It is 0 if
    /// no retry is needed.
    /// </summary>
    public long NeededBytes { get; private set; }

    /// <summary>Whether a key was left out of the response because of the size limit or the memory budget.</summary>
    public bool IsFull { get; private set; }

    /// <summary>
    /// If not 0, a response of this length was already written directly to the client, and this object is only an empty
    /// placeholder for it.
    /// </summary>
    public int SentBytes { get; init; }

    /// <summary>The response without its key-values.</summary>
    public RangeResponse Rest { get; } = new();

    /// <summary>The size of the range when encoded as a RangeResponse.</summary>
    public int MessageLength => checked((int)(Rest.CalculateSize() + _length + SentBytes));

    // The most that the last buffer may leave unused.
    private int SpareBytes => _charge > ByteChain.PooledBytesMax ? ByteChain.UnpooledPieceBytes : PieceBytes;

    /// <summary>Serializes the range as a RangeResponse and releases its buffers.</summary>
    public static void Serialize(EncodedRange range, SerializationContext context)
    {
        if (range.SentBytes == 0)
        {
            context.SetPayloadLength(range.MessageLength);
            range.WriteTo(context.GetBufferWriter());
        }

        context.Complete();
    }

    /// <summary>Wraps another member's encoded RangeResponse, to relay it.</summary>
    public static EncodedRange Deserialize(DeserializationContext context)
    {
        var range = new EncodedRange(long.MaxValue);
        context.PayloadAsReadOnlySequence().CopyTo(range.Take(context.PayloadLength));
        return range;
    }

    /// <summary>Serializes the range as a RangeStreamResponse and releases its buffers.</summary>
    public static void SerializeStreamed(EncodedRange range, SerializationContext context)
    {
        var length = range.MessageLength;
        var headLength = 1 + CodedOutputStream.ComputeLengthSize(length);
        context.SetPayloadLength(headLength + length);
        var output = context.GetBufferWriter();
        new KvEncoder(output.GetSpan(headLength)).WriteNumber(StreamedTag, length);
        output.Advance(headLength);
        range.WriteTo(output);
        context.Complete();
    }

    /// <summary>Decodes the response for an in-process caller and releases the buffers.</summary>
    public RangeResponse ToMessage()
    {
        foreach (var (rented, length, _) in _pieces)
        {
            Rest.MergeFrom(rented.AsSpan(0, length));
        }

        GiveBack();
        return Rest;
    }

    /// <inheritdoc/>
    public bool TryTake(in StoredKeyValue kv)
    {
        var length = KvEncoder.LengthOf(kv, out var fieldsLength);
        if (_length > 0 && _length + length > bytesMax)
        {
            IsFull = true;
            return false;
        }

        _charge += length + (memory is { Weight: > 1 } ? JsonBytesPerKey : 0);
        if (memory is not null && (NeededBytes > 0 || (!HasSpaceFor(length) && !TryReserve(memory))))
        {
            IsFull = true;
            return Measure(memory);
        }

        new KvEncoder(Take(length)).Write(kv, fieldsLength);
        return true;
    }

    /// <inheritdoc/>
    public void Clear()
    {
        GiveBack();
        (_charge, NeededBytes, IsFull) = (0, 0, false);
    }

    private bool TryReserve(MemoryReservation reservation) =>
        _charge <= MessageBytesMax && reservation.TryReserve(_charge + (_pieces.Count > 0 ? SpareBytes : 0));

    // Called when memory for the next key cannot be reserved; returns whether to keep reading. A streamed response ends
    // its current message early. Any other response keeps reading but stores no keys, to measure how much memory a
    // retry needs.
    private bool Measure(MemoryReservation reservation)
    {
        var isWhole = bytesMax == long.MaxValue;
        if (!isWhole && _length > 0)
        {
            return false;
        }

        if (NeededBytes == 0)
        {
            GiveBack();
            reservation.Resize(0);
        }

        NeededBytes = _charge > MessageBytesMax ? long.MaxValue : _charge + (isWhole ? SpareBytes : 0);
        return isWhole && NeededBytes <= reservation.MaxBytes;
    }

    private bool HasSpaceFor(int count) => _free >= count;

    private void GiveBack()
    {
        foreach (var (rented, _, isPooled) in _pieces)
        {
            if (isPooled)
            {
                ArrayPool<byte>.Shared.Return(rented);
            }
        }

        _pieces.Clear();
        (_length, _free) = (0, -1);
    }

    /// <summary>Writes the fields without a length prefix, and releases the buffers.</summary>
    public void WriteTo(IBufferWriter<byte> output)
    {
        Rest.WriteTo(output);
        var keys = new GatheringWriter(output);
        var chain = output as ByteChain;
        foreach (ref var piece in CollectionsMarshal.AsSpan(_pieces))
        {
            // Hand nearly full buffers over to the output, and copy the others. Handing over a mostly empty buffer
            // would keep more memory in use than was charged to the memory budget.
            if (chain is not null && piece.Rented.Length >= PieceBytes && IsNearlyFull(piece.Rented, piece.Length))
            {
                keys.End();
                chain.Adopt(piece.Rented, piece.Length, piece.IsPooled);
                piece.IsPooled = false;
            }
            else
            {
                keys.Write(piece.Rented.AsSpan(0, piece.Length));
            }
        }

        keys.End();
        GiveBack();
    }

    private static bool IsNearlyFull(byte[] buffer, int length) => length > buffer.Length - (buffer.Length / 8);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Take(int count)
    {
        _length += count;
        if (!HasSpaceFor(count))
        {
            AddPiece(count);
        }

        ref var piece = ref CollectionsMarshal.AsSpan(_pieces)[^1];
        piece.Length += count;
        _free = piece.Rented.Length - piece.Length;
        return piece.Rented.AsSpan(piece.Length - count, count);
    }

    private void AddPiece(int count)
    {
        if (_length <= ByteChain.PooledBytesMax)
        {
            var size = _pieces.Count == 0 ? count : Math.Max(count, PieceBytes);
            _pieces.Add((ArrayPool<byte>.Shared.Rent(size), 0, true));
            return;
        }

        var block = GC.AllocateUninitializedArray<byte>(count > PieceBytes ? count : ByteChain.UnpooledPieceBytes);
        NativeHeap.Prefault(block);
        _pieces.Add((block, 0, false));
    }
}
