using System.Buffers.Binary;
using Quorate.Mvcc;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// Sends a Range response that is too large to build in memory. A gRPC message starts with its length, so the response
/// is first measured from the index. Each piece is then read when flow control has accepted the previous one.
/// </summary>
internal sealed class LargeRange(KvCalls store, GrpcCalls calls, DirectContext call, CallOptions options)
{
    private const int HeadBytes = 5, PieceBytes = 512 << 10;

    // How long a response may keep one read view of the store open (pinned). An open view protects the read from
    // compaction, but keeps the store from reusing memory.
    private static readonly TimeSpan PinTimeMax = TimeSpan.FromSeconds(15);

    private readonly ByteChain _bytes = new();

    /// <summary>The largest response that is built in memory.</summary>
    public static long BufferedBytesMax(MemoryReservation memory) => Math.Min(memory.MaxBytes / 4, 256 << 20);

    /// <summary>Sends the message, without the status that follows it, and returns its length.</summary>
    public async Task<int> SendAsync(RangeQuery query)
    {
        var reading = calls.Settle(await store.RangeAsync(query, options, isPinned: true));
        try
        {
            var size = new SizeCounter();
            var more = calls.Settle(await reading.MeasureAsync(size)).More;

            // The response is read in pieces. If it is sorted by anything but the key, each read sorts the whole range
            // again, so make the pieces as large as possible.
            var pieceBytes = query.OrderBy == SortTarget.Key ? PieceBytes : BufferedBytesMax(call.Memory);
            var first = size.IsTooLarge
                ? throw GrpcErrors.Of((await store.Values.ReserveAsync(long.MaxValue, options))!)
                : calls.Settle(await ReadPieceAsync(reading, pieceBytes, hasStarted: false));
            first.Rest.Header = calls.HeaderAt(reading.At.Revision);
            (first.Rest.Count, first.Rest.More) = (reading.Count ?? 0, more);
            var length = first.Rest.CalculateSize() + (int)size.Bytes;
            await SendPiecesAsync(reading, first, length, pieceBytes);
            return length;
        }
        finally
        {
            reading.Unpin();
        }
    }

    private async Task SendPiecesAsync(RangeReading reading, EncodedRange piece, int length, long pieceBytes)
    {
        var head = _bytes.GetSpan(HeadBytes);
        head[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(head[1..], length);
        _bytes.Advance(HeadBytes);
        for (long left = length; ;)
        {
            left -= piece.MessageLength;
            if (reading.IsOver ? left != 0 : left <= 0)
            {
                call.Reset(Http2Error.Internal);
                throw new InvalidOperationException("A range differs from its measured length.");
            }

            piece.WriteTo(_bytes);
            call.Memory.ReleaseWhenSent();
            var sending = call.SendAsync(_bytes);
            if (reading.IsOver)
            {
                return;
            }

            await WaitAsync(sending, reading);
            if (!(await ReadPieceAsync(reading, pieceBytes, hasStarted: true)).TryGet(out var next, out var error))
            {
                // A gRPC status cannot follow a partial message, so reset the stream. Transient errors use
                // REFUSED_STREAM, which clients report as UNAVAILABLE and retry.
                var mayPass = error.Code is FailureCode.Compacted or FailureCode.ShuttingDown or FailureCode.NoLeader;
                call.Reset(mayPass ? Http2Error.RefusedStream : Http2Error.Internal);
                throw GrpcErrors.Of(error);
            }

            piece = next;
        }
    }

    private async ValueTask<Outcome<EncodedRange>> ReadPieceAsync(RangeReading reading, long bytesMax, bool hasStarted)
    {
        while (true)
        {
            var piece = new EncodedRange(bytesMax, call.Memory);
            if (await reading.ReadNextAsync(piece) is { } error)
            {
                return error;
            }

            if (piece.NeededBytes == 0)
            {
                return piece;
            }

            // Once part of the response has been sent, it is too late to reject the request, so wait for memory.
            if (hasStarted && piece.NeededBytes <= call.Memory.MaxBytes)
            {
                await WaitAsync(call.Memory.ReserveAsync(piece.NeededBytes, options.CallerGone).AsTask(), reading);
            }
            else if (await store.Values.ReserveAsync(piece.NeededBytes, options) is { } rejection)
            {
                return rejection;
            }
        }
    }

    private async Task WaitAsync(Task task, RangeReading reading)
    {
        var pinTimeLeft = PinTimeMax - options.Deadline.Elapsed;
        if (pinTimeLeft > TimeSpan.Zero)
        {
            await task.WaitAsync(pinTimeLeft).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (pinTimeLeft <= TimeSpan.Zero || !task.IsCompleted)
        {
            reading.Unpin();
        }

        await task;
        if (call.IsGivenUp)
        {
            throw new IOException("The client has closed the stream.");
        }
    }

    private sealed class SizeCounter : IResponseSink
    {
        public long Bytes { get; private set; }

        public bool IsTooLarge => Bytes > EncodedRange.MessageBytesMax;

        ValueUse IRangeSink.Values => ValueUse.Length;

        public bool TryTake(in StoredKeyValue kv)
        {
            Bytes += KvEncoder.LengthOf(kv, out _);
            return !IsTooLarge;
        }

        public void Clear() => Bytes = 0;
    }
}
