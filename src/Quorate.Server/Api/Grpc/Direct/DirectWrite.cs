using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// The fast path of a write method: common requests need no protobuf message objects, and wait in a single async
/// method. The general handler serves all other requests. Both paths run the same steps of <see cref="GrpcEdge"/> and
/// <see cref="WritePipeline"/>.
/// </summary>
internal sealed class DirectWrite<TRequest, TResponse>(
    Method<TRequest, TResponse> method, MessageParser<TRequest> parser, Func<TRequest, bool> isBrief,
    UnaryServerMethod<TRequest, TResponse> handler, IWriteCodec<TResponse> codec, KvService kv, KvCalls store,
    GrpcCalls calls, GrpcEdge edge, ILogger logger)
    : DirectMethod<TRequest, TResponse>(
        parser, isBrief, edge.Around(method, handler), method.ResponseMarshaller, logger)
    where TRequest : class, IMessage<TRequest>
    where TResponse : class
{
    private readonly MessageParser _parser = parser;
    private readonly GrpcEdge.Rpc _rpc = edge.RpcOf(method);
    private readonly WritePipeline _writes = store.Writes;

    /// <inheritdoc/>
    protected override bool TryStart(Http2Client client, DirectContext call, ReadOnlySpan<byte> message)
    {
        var request = new RequestBytes(_parser, message);
        if (codec.Decode(request.Fields) is not { } command)
        {
            request.Release();
            return base.TryStart(client, call, message);
        }

        if (codec.IsBrief(command))
        {
            _ = WriteAsync(request, command, call);
        }
        else
        {
            StartInTurn(client, request, command, call);
        }

        return true;
    }

    private void StartInTurn(Http2Client client, RequestBytes request, Command command, DirectContext context) =>
        client.Work.Add(() => _ = WriteAsync(request, command, context));

    private async Task WriteAsync(RequestBytes request, Command command, DirectContext context)
    {
        if (RejectIfLate(context) || TryBegin(edge, _rpc, context, request) is not { } call)
        {
            return;
        }

        try
        {
            await edge.AdmitAsync(call);
            var admitted = await _writes.AdmitAsync(command, kv.OptionsOfWrite(context, command));
            if (admitted.TryGet(out var write, out var failure))
            {
                // Usually only this step waits. It is cheaper if it does not look for a synchronization context.
                Respond(request, call, write, await _writes.SubmitAsync(write).ConfigureAwait(false));
            }
            else
            {
                Continue(request, call, new(failure));
            }
        }
        catch (Exception fault)
        {
            edge.Fail(call, fault);
            Fail(context, fault);
        }
    }

    private void Respond(RequestBytes request, GrpcEdge.Call call, in AdmittedWrite write, in Node.ProposeOutcome first)
    {
        if (!_writes.TryFinish(write, first))
        {
            Continue(request, call, _writes.FinishAsync(write, first));
            return;
        }

        var result = first.Result;
        using var response = SmallResponse.Rent();
        if (codec.BytesMaxOf(result) <= response.Free.Length)
        {
            response.Advance(codec.Encode(result, response.Free));
            Succeed(edge, call, response.Finish(calls, result.Revision));
            request.Release();
        }
        else
        {
            Continue(request, call, new(result));
        }
    }

    // Finishes the call through GrpcEdge. A failed write may need to be relayed to the leader, and a large response
    // must be charged to the memory budget.
    private void Continue(RequestBytes request, GrpcEdge.Call call, ValueTask<Outcome<ApplyResult>> finishing)
    {
        var (message, context) = ((TRequest)request.Message, (DirectContext)call.Context);
        _ = ServeAsync(
            message, context, (_, _) => edge.RespondAsync(method, _rpc, message, context, HandleAsync, call));

        async Task<TResponse> HandleAsync(TRequest parsed, ServerCallContext of)
        {
            var result = calls.Settle(await finishing);
            request.Release();
            return codec.ToMessage(result, calls.HeaderAt(result.Revision));
        }
    }
}
