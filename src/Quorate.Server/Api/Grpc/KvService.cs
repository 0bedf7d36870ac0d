using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Direct;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's KV service.</summary>
internal sealed class KvService(ServiceLayer services, GrpcCalls calls) : KV.KVBase
{
    private const int RangeAttemptsMax = 3;

    /// <inheritdoc/>
    public override async Task<RangeResponse> Range(RangeRequest request, ServerCallContext context) =>
        (await RangeEncodedAsync(request, context)).ToMessage();

    /// <inheritdoc/>
    public override Task RangeStream(
        RangeRequest request, IServerStreamWriter<RangeStreamResponse> responseStream, ServerCallContext context) =>
        StreamEncodedAsync(
            request,
            piece => responseStream.WriteAsync(
                new RangeStreamResponse { RangeResponse = piece.ToMessage() }, context.CancellationToken),
            context);

    /// <summary>Reads a range directly into its protobuf encoding.</summary>
    public Task<EncodedRange> RangeEncodedAsync(RangeRequest request, ServerCallContext context) =>
        RangeEncodedAsync(request, context, OptionsOfRead(context, request.Serializable));

    /// <summary>Reads a range directly into its protobuf encoding, using the given call options.</summary>
    public async Task<EncodedRange> RangeEncodedAsync(
        RangeRequest request, ServerCallContext context, Services.CallOptions options)
    {
        // A large response is sent while it is still being read. Only our own HTTP/2 listener supports that.
        var direct = request.RangeEnd.IsEmpty ? null : context as DirectContext;
        for (var attempt = 1; ; attempt++)
        {
            var response = new EncodedRange(
                direct is null ? long.MaxValue : LargeRange.BufferedBytesMax(direct.Memory), options.Memory);
            var read = calls.Settle(await services.Kv.RangeWholeAsync(KvRequests.ToQuery(request), response, options));
            if (!response.IsFull)
            {
                return End(response, read.Revision, read.Count, read.More);
            }

            options = options with { Unsent = null, IsConfirmed = true };
            if (direct is not null)
            {
                response.Clear();
                direct.Memory.Resize(0);
                var sent = await new LargeRange(services.Kv, calls, direct, options)
                    .SendAsync(KvRequests.ToQuery(request));
                direct.Memory.Dispose();
                return new EncodedRange(bytesMax: 0) { SentBytes = sent };
            }

            // The response exceeded its memory reservation, so reserve more and read again. The range may have grown
            // meanwhile, so this can take several attempts.
            await (attempt < RangeAttemptsMax
                ? ReserveAsync(response.NeededBytes, options)
                : throw GrpcErrors.Of(options.Memory!.Reject()));
        }
    }

    /// <summary>Streams a range in pieces. Only the last piece has the fields that describe the whole range.</summary>
    public async Task StreamEncodedAsync(
        RangeRequest request, Func<EncodedRange, Task> writeAsync, ServerCallContext context)
    {
        // Reject options that streaming does not support. Skip this check for an invalid request, so that the read
        // below reports the validation error.
        if (CommandValidator.Validate(KvRequests.ToQuery(request)) is null
            && KvRequests.FindUnstreamable(request) is { } why)
        {
            throw new RpcException(new Status(StatusCode.Unimplemented, why));
        }

        var options = OptionsOfRead(context, request.Serializable);
        var reading = calls.Settle(await services.Kv.CheckedRangeAsync(KvRequests.ToQuery(request), options));
        do
        {
            var piece = await ReadPieceAsync(reading, options.Memory);
            await (piece.NeededBytes == 0 ? writeAsync(piece) : ReserveAsync(piece.NeededBytes, options));
        }
        while (!reading.IsOver);
    }

    /// <inheritdoc/>
    public override async Task<PutResponse> Put(PutRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await WriteAsync(KvRequests.ToCommand(request), context));
        return KvResponses.OfPut(done.PrevKvs, calls.HeaderAt(done.Revision));
    }

    /// <inheritdoc/>
    public override async Task<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await WriteAsync(KvRequests.ToCommand(request), context));
        return KvResponses.OfDelete(done.Deleted, done.PrevKvs, calls.HeaderAt(done.Revision));
    }

    /// <inheritdoc/>
    public override async Task<TxnResponse> Txn(TxnRequest request, ServerCallContext context)
    {
        var options = WithWriteId(OptionsOfRead(context, KvRequests.AreAllSerializable(request)), context);
        var done = calls.Settle(await services.Kv.TxnAsync(KvRequests.ToCommand(request), options));
        return KvResponses.OfTxn(done.Txn!, done.Revision, calls.HeaderAt(done.Revision));
    }

    /// <inheritdoc/>
    public override async Task<CompactionResponse> Compact(CompactionRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await services.Kv.CompactAsync(
            new CompactCommand(request.Revision), waitsForSpace: request.Physical, calls.OptionsOf(context)));
        return new CompactionResponse { Header = calls.HeaderAt(done.Revision) };
    }

    /// <summary>The options of a call that reads.</summary>
    public Services.CallOptions OptionsOfRead(ServerCallContext context, bool isSerializable) =>
        calls.OptionsOf(context, isSerializable ? ReadLevel.Stale : ReadLevel.Default, GrpcCalls.UnsentOf(context));

    /// <summary>
    /// Returns the call options for a write. A transaction gets the options of a linearizable read, because it may
    /// contain reads.
    /// </summary>
    public Services.CallOptions OptionsOfWrite(ServerCallContext context, Command command) => WithWriteId(
        command is TxnCommand ? OptionsOfRead(context, isSerializable: false) : calls.OptionsOf(context), context);

    private ValueTask<Outcome<ApplyResult>> WriteAsync(Command command, ServerCallContext context) =>
        services.Kv.WriteAsync(command, OptionsOfWrite(context, command));

    private static Services.CallOptions WithWriteId(Services.CallOptions options, ServerCallContext context) =>
        context.RequestHeaders.GetValue(WriteIds.Header) is { } id ? options with { WriteId = id } : options;

    private async Task ReserveAsync(long bytes, Services.CallOptions options)
    {
        if (await services.Kv.Values.ReserveAsync(bytes, options) is { } rejection)
        {
            throw GrpcErrors.Of(rejection);
        }
    }

    private async ValueTask<EncodedRange> ReadPieceAsync(RangeReading reading, MemoryReservation? memory)
    {
        var piece = new EncodedRange(CommandLimits.BytesMax, memory);
        if (!reading.IsOver && await reading.ReadNextAsync(piece) is { } rejected)
        {
            throw GrpcErrors.Of(rejected);
        }

        return reading.IsOver ? End(piece, reading.At.Revision, reading.Count ?? 0, reading.More) : piece;
    }

    private EncodedRange End(EncodedRange response, Revision revision, long count, bool more)
    {
        (response.Rest.Header, response.Rest.Count, response.Rest.More) = (calls.HeaderAt(revision), count, more);
        return response;
    }
}
