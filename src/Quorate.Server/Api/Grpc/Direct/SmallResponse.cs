using System.Buffers.Binary;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// Encodes a response that is too small to count toward the memory budget, in a buffer that each thread reuses. A gap
/// is left at the front for the header, which is known only after the store has been read.
/// </summary>
internal sealed class SmallResponse : IRangeSink, IDisposable
{
    /// <summary>The size of a gRPC message's prefix: whether it is compressed, and its length.</summary>
    public const int PrefixBytes = 5;

    // Besides the header, the gap holds its tag and length (2 bytes), and the count of a get (2 bytes).
    private const int GapBytes = PrefixBytes + 2 + ResponseHeaders.BytesMax + 2;

    // The header is the first field of every response.
    private const byte HeaderTag = (RangeResponse.HeaderFieldNumber << 3) | 2;
    private const byte CountTag = RangeResponse.CountFieldNumber << 3;

    [ThreadStatic]
    private static SmallResponse? _spare;

    private readonly byte[] _bytes = new byte[SendBacklog.LargeBytes - 1];
    private int _end;

    /// <summary>The space for the fields that follow the header.</summary>
    public Span<byte> Free => _bytes.AsSpan(_end);

    /// <summary>Returns an empty response. Its bytes are valid until it is disposed.</summary>
    public static SmallResponse Rent()
    {
        ref var spare = ref _spare;
        (var response, spare) = (spare ?? new(), null);
        response._end = GapBytes;
        return response;
    }

    /// <summary>Adds bytes that were written to <see cref="Free"/>.</summary>
    public void Advance(int count) => _end += count;

    /// <inheritdoc/>
    public bool TryTake(in StoredKeyValue kv)
    {
        var length = KvEncoder.LengthOf(kv, out var fieldsLength);
        if (length > Free.Length)
        {
            return false;
        }

        new KvEncoder(Free).Write(kv, fieldsLength);
        Advance(length);
        return true;
    }

    /// <summary>Adds the header and, for a get, the count of 0 or 1. Returns the message with its prefix.</summary>
    public ReadOnlySpan<byte> Finish(GrpcCalls calls, Revision revision, long count = 0)
    {
        var headerEnd = GapBytes - KvEncoder.LengthOf(count);
        KvEncoder.WriteUnlessZero(_bytes, headerEnd, CountTag, count);
        var headerBytes = calls.WriteHeader(revision, _bytes.AsSpan(0, headerEnd));
        var message = _bytes.AsSpan((headerEnd - headerBytes - 2 - PrefixBytes).._end);
        WritePrefix(message, message.Length - PrefixBytes);
        (message[PrefixBytes], message[PrefixBytes + 1]) = (HeaderTag, (byte)headerBytes);
        return message;
    }

    /// <summary>Writes the prefix of a gRPC message.</summary>
    public static void WritePrefix(Span<byte> prefix, int messageLength)
    {
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], messageLength);
    }

    /// <inheritdoc/>
    public void Dispose() => _spare = this;
}
