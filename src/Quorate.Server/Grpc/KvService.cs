using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Grpc.Marshalling;
using Quorate.Server.Service;

namespace Quorate.Server.Grpc;

/// <summary>etcd's service KV.</summary>
internal sealed class KvService(ServiceFloor floor, GrpcCalls calls) : KV.KVBase
{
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

    /// <summary>Reads a range into bytes.</summary>
    public async Task<EncodedRange> RangeEncodedAsync(RangeRequest request, ServerCallContext context)
    {
        var reading = await BeginAsync(request, context);
        return UnsentAnswers.FindCrowded(context) is { } crowded
            ? ReadSmall(reading) ?? await ReadInTurnAsync(crowded, request, context)
            : ReadAll(reading);
    }

    /// <summary>The same in pieces. Only the last one says what holds for all.</summary>
    public async Task StreamEncodedAsync(
        RangeRequest request, Func<EncodedRange, Task> writeAsync, ServerCallContext context)
    {
        // What is wrong with the request is said before what cannot be had as a stream.
        if (CommandValidator.Validate(KvRequests.ToQuery(request)) is null
            && KvRequests.FindUnstreamable(request) is { } why)
        {
            throw new RpcException(new Status(StatusCode.Unimplemented, why));
        }

        var reading = await BeginAsync(request, context);
        do
        {
            var piece = ReadPiece(reading, new EncodedRange(CommandLimits.BytesMax));
            await UnsentAnswers.HoldAsync(context, piece.MessageLength, () => writeAsync(piece));
        }
        while (!reading.IsOver);
    }

    /// <inheritdoc/>
    public override async Task<PutResponse> Put(PutRequest request, ServerCallContext context)
    {
        var done = await WriteAsync(KvRequests.ToCommand(request), context);
        return KvAnswers.OfPut(done.PrevKvs, calls.HeaderAt(done.Revision));
    }

    /// <inheritdoc/>
    public override async Task<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, ServerCallContext context)
    {
        var done = await WriteAsync(KvRequests.ToCommand(request), context);
        return KvAnswers.OfDelete(done.Deleted, done.PrevKvs, calls.HeaderAt(done.Revision));
    }

    /// <inheritdoc/>
    public override async Task<TxnResponse> Txn(TxnRequest request, ServerCallContext context)
    {
        var level = KvRequests.AreAllSerializable(request) ? ReadLevel.Stale : ReadLevel.Default;
        var options = calls.OptionsOf(context, level) with { IsSwamped = () => UnsentAnswers.AreTooMany(context) };
        var done = calls.Settle(await floor.Kv.TxnJudgedAsync(KvRequests.ToCommand(request), options));
        return KvAnswers.OfTxn(done.Txn!, done.Revision, calls.HeaderAt(done.Revision));
    }

    /// <inheritdoc/>
    public override async Task<CompactionResponse> Compact(CompactionRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await floor.Kv.CompactAsync(
            new CompactCommand(request.Revision), waitsForRoom: request.Physical, calls.OptionsOf(context)));
        return new CompactionResponse { Header = calls.HeaderAt(done.Revision) };
    }

    private async ValueTask<ApplyResult> WriteAsync(Command command, ServerCallContext context) =>
        calls.Settle(await floor.Kv.WriteJudgedAsync(command, calls.OptionsOf(context)));

    private async ValueTask<RangeReading> BeginAsync(RangeRequest request, ServerCallContext context)
    {
        var level = request.Serializable ? ReadLevel.Stale : ReadLevel.Default;
        return calls.Settle(
            await floor.Kv.RangeJudgedAsync(KvRequests.ToQuery(request), calls.OptionsOf(context, level)));
    }

    // Begun anew: what was the newest revision may be compacted by then.
    private Task<EncodedRange> ReadInTurnAsync(UnsentAnswers unsent, RangeRequest request, ServerCallContext context) =>
        unsent.InTurnAsync(async () => ReadAll(await BeginAsync(request, context)), context.CancellationToken);

    private EncodedRange ReadAll(RangeReading reading)
    {
        var answer = new EncodedRange(bytesMax: long.MaxValue);
        while (!reading.IsOver)
        {
            Read(reading, answer);
        }

        End(answer, reading);
        return answer;
    }

    private EncodedRange? ReadSmall(RangeReading reading)
    {
        var answer = ReadPiece(reading, new EncodedRange(UnsentAnswers.LargeBytes) { MayStayEmpty = true });
        if (reading.IsOver)
        {
            return answer;
        }

        answer.GiveBack();
        return null;
    }

    private EncodedRange ReadPiece(RangeReading reading, EncodedRange piece)
    {
        if (!reading.IsOver)
        {
            Read(reading, piece);
        }

        if (reading.IsOver)
        {
            End(piece, reading);
        }

        return piece;
    }

    private void End(EncodedRange answer, RangeReading reading)
    {
        answer.Rest.Header = calls.HeaderAt(reading.At.Revision);
        answer.Rest.Count = reading.Count ?? 0;
        answer.Rest.More = reading.More;
    }

    private static void Read(RangeReading reading, EncodedRange answer)
    {
        if (reading.ReadNext(answer) is { } refused)
        {
            throw GrpcErrors.Of(refused);
        }
    }
}
