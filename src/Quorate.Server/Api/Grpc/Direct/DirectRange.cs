using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using CallOptions = Quorate.Server.Services.CallOptions;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// Serves Range calls, with a fast path for the most frequent request: the current value of one key. The fast path
/// awaits in only one async method, and the read writes the value straight into the response buffer. If the value is
/// large or not in memory, or the read fails, the call continues in the general handler.
/// </summary>
internal sealed class DirectRange(
    Method<RangeRequest, EncodedRange> method, KvService kv, KvCalls store, GrpcCalls calls, GrpcEdge edge,
    ILogger logger)
    : DirectMethod<RangeRequest, EncodedRange>(
        RangeRequest.Parser, IsBrief, edge.Around(method, kv.RangeEncodedAsync), method.ResponseMarshaller, logger)
{
    private const byte KeyTag = (RangeRequest.KeyFieldNumber << 3) | 2;

    private readonly GrpcEdge.Rpc _rpc = edge.RpcOf(method);

    /// <summary>Whether a request reads the current version of one key.</summary>
    public static bool IsBrief(RangeRequest request) => request is { RangeEnd.IsEmpty: true, Revision: 0 };

    /// <summary>
    /// Takes the fast path for an unsorted read of one non-empty key at the current revision, which needs no further
    /// validation. Other requests go to the general handler.
    /// </summary>
    protected override Task ServeAsync(RangeRequest request, DirectContext call) =>
        IsBrief(request) && request is { Key.IsEmpty: false, SortOrder: 0, SortTarget: 0 }
            ? GetAsync(request, call)
            : base.ServeAsync(request, call);

    /// <inheritdoc/>
    protected override RangeRequest? Parse(ReadOnlySpan<byte> message) =>
        message is [KeyTag, < 0x80 and var length, .. var key] && key.Length == length
            ? new RangeRequest { Key = ByteString.CopyFrom(key) }
            : base.Parse(message);

    private async Task GetAsync(RangeRequest request, DirectContext context)
    {
        if (TryBegin(edge, _rpc, context, request) is not { } call)
        {
            return;
        }

        try
        {
            await edge.AdmitAsync(call);
            var options = kv.OptionsOfRead(context, request.Serializable);

            // Usually only this step waits. It is cheaper if it does not look for a synchronization context.
            var readIndex = await store.Reads.RequestReadIndexAsync(options).ConfigureAwait(false);
            var error = await store.Reads.ConfirmAsync(readIndex, new(request.Key.Memory), options);
            if (error is not null || !TryRespond(request, call, options))
            {
                _ = ContinueAsync(request, context, call, error, options);
            }
        }
        catch (Exception fault)
        {
            edge.Fail(call, fault);
            Fail(context, fault);
        }
    }

    private bool TryRespond(RangeRequest request, GrpcEdge.Call call, CallOptions options)
    {
        using var response = SmallResponse.Rent();
        if (store.Reads.TryGet(KvRequests.ToQuery(request), response, options) is not { More: false } got)
        {
            return false;
        }

        Succeed(edge, call, response.Finish(calls, got.Revision, got.Count));
        return true;
    }

    // A failure is not sent straight to the client, because GrpcEdge may still forward the call to the leader.
    private Task ContinueAsync(
        RangeRequest request, DirectContext context, GrpcEdge.Call call, Failure? error, CallOptions options)
    {
        return ServeAsync(request, context, (_, _) => edge.RespondAsync(method, _rpc, request, context, Handle, call));

        Task<EncodedRange> Handle(RangeRequest range, ServerCallContext of) => error is null
            ? kv.RangeEncodedAsync(range, of, options with { IsConfirmed = true })
            : Task.FromResult(calls.Settle<EncodedRange>(error));
    }
}
