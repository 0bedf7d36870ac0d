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
/// <see cref="KvCalls"/>.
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
    private const byte HeaderTag = (PutResponse.HeaderFieldNumber << 3) | 2;

    // A ResponseHeader is shorter than 128 bytes, so its tag and length prefix take two bytes.
    private const int HeaderStart = HeadBytes + 2;

    private readonly MessageParser _parser = parser;
    private readonly GrpcEdge.Rpc _rpc = edge.RpcOf(method);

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
        if (RejectIfLate(context) || !TryBegin(edge, _rpc, context, request, out var call))
        {
            return;
        }

        try
        {
            await edge.AdmitAsync(call);
            var admitted = await store.AdmitAsync(command, kv.OptionsOfWrite(context, command));
            if (admitted.TryGet(out var write, out var failure))
            {
                var first = await store.SubmitAsync(write);
                _ = RespondAsync(request, context, call, write, first);
            }
            else
            {
                _ = ContinueAsync(request, context, call, failure);
            }
        }
        catch (Exception fault)
        {
            edge.Fail(call, fault);
            Fail(context, fault);
        }
    }

    // Sends the response once the write's proposal has an outcome. This is a separate async method because it usually
    // completes synchronously, in which case its state machine is never allocated on the heap.
    private async Task RespondAsync(
        RequestBytes request, DirectContext context, GrpcEdge.Call call, AdmittedWrite write,
        Node.ProposeOutcome first)
    {
        ByteChain response;
        try
        {
            var outcome = await store.FinishAsync(write, first);
            if (!outcome.TryGet(out var result, out _) || Encode(result) is not { } encoded)
            {
                _ = ContinueAsync(request, context, call, outcome);
                return;
            }

            response = encoded;
            edge.Succeed(call, (int)response.Length - HeadBytes);
        }
        catch (Exception fault)
        {
            edge.Fail(call, fault);
            Fail(context, fault);
            return;
        }

        // Release the request's buffer for reuse. This is done only after a successful write, when no retry, disk read
        // or audit record can still need the bytes.
        request.Release();
        context.Respond(response);
    }

    // Finishes the call through GrpcEdge in two cases that the fast path does not handle. A failed write may need to be
    // relayed to the leader. A large response must be charged to the memory budget.
    private Task ContinueAsync(
        RequestBytes request, DirectContext context, GrpcEdge.Call call, Outcome<ApplyResult> outcome)
    {
        var message = (TRequest)request.Message;
        if (outcome.Rejected is null)
        {
            request.Release();
        }

        return ServeAsync(message, context, (_, _) => edge.RespondAsync(
            method, _rpc, message, context, (_, _) => Task.FromResult(ToMessage(calls.Settle(outcome))), call));
    }

    private TResponse ToMessage(in ApplyResult result) => codec.ToMessage(result, calls.HeaderAt(result.Revision));

    private ByteChain? Encode(in ApplyResult result)
    {
        var header = calls.HeaderAt(result.Revision);
        var end = HeaderStart + header.CalculateSize();
        if (end + codec.BytesMaxOf(result) is not { } bytesMax || bytesMax >= SendBacklog.LargeBytes)
        {
            return null;
        }

        var response = new ByteChain();
        var buffer = response.GetSpan(bytesMax);
        (buffer[HeadBytes], buffer[HeadBytes + 1]) = (HeaderTag, (byte)(end - HeaderStart));
        header.WriteTo(buffer[HeaderStart..end]);
        end += codec.Encode(result, buffer[end..]);
        WriteHead(buffer, end - HeadBytes);
        response.Advance(end);
        return response;
    }
}
