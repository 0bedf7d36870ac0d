using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// The fast path for small, ordinary Put, Range, Txn, LeaseGrant and LeaseKeepAlive calls. It bypasses Grpc.AspNetCore
/// but uses the same handlers and <see cref="GrpcEdge"/>. Grpc.AspNetCore serves all other calls, including malformed
/// unary ones.
/// </summary>
internal sealed class DirectMethods(
    KvService kv, LeaseService leases, KvCalls store, GrpcCalls calls, GrpcEdge edge, ILogger logger)
    : ServiceBinderBase
{
    private readonly Dictionary<string, IDirectMethod> _byPath = new(StringComparer.Ordinal);

    /// <summary>Returns the fast-path handler for a request, or null if it has none.</summary>
    public IDirectMethod? Find(RequestHead head) =>
        head.Method == "POST" && head.Find("content-type") is "application/grpc" or "application/grpc+proto"
        && head.Find("grpc-encoding") is null or "identity"
            ? _byPath.GetValueOrDefault(head.Target)
            : null;

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler)
    {
        switch (method)
        {
            case Method<PutRequest, PutResponse> put:
                Add(put, kv.Put, PutRequest.Parser, isBrief: static request => !request.PrevKv, new PutCodec());
                break;
            case Method<RangeRequest, RangeResponse> range:
                _byPath[range.FullName] = new DirectRange(WireMethods.Encoded(range), kv, store, calls, edge, logger);
                break;
            case Method<TxnRequest, TxnResponse> txn:
                Add(txn, kv.Txn, TxnRequest.Parser, IsBrief, new TxnCodec());
                break;
            case Method<LeaseGrantRequest, LeaseGrantResponse> grant:
                Add(grant, leases.LeaseGrant, LeaseGrantRequest.Parser, isBrief: static _ => true);
                break;
        }
    }

    /// <summary>
    /// Does nothing, because server-streaming methods (RangeStream) have no fast path. Grpc.AspNetCore serves them.
    /// </summary>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler)
    {
    }

    /// <inheritdoc/>
    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler)
    {
        if (handler is DuplexStreamingServerMethod<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlive)
        {
            _byPath[method.FullName] = new DirectStreamMethod<LeaseKeepAliveRequest, LeaseKeepAliveResponse>(
                LeaseKeepAliveRequest.Parser, edge.Around(method, keepAlive), logger);
        }
    }

    // Whether a transaction has only a few operations, all on single keys, as Kubernetes' writes do.
    private static bool IsBrief(TxnRequest request) =>
        request.Compare.Count + request.Success.Count + request.Failure.Count <= TxnCodec.BriefPartsMax
        && request.Compare.All(static compare => compare.RangeEnd.IsEmpty)
        && request.Success.All(IsBrief) && request.Failure.All(IsBrief);

    private static bool IsBrief(RequestOp operation) => operation.RequestRange is { } range
        ? DirectRange.IsBrief(range)
        : operation is { RequestPut.PrevKv: false }
            or { RequestDeleteRange: { RangeEnd.IsEmpty: true, PrevKv: false } };

    private void Add<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse> handler,
        MessageParser<TRequest> parser, Func<TRequest, bool> isBrief, IWriteCodec<TResponse>? codec = null)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class => _byPath[method.FullName] = codec is null
            ? new DirectMethod<TRequest, TResponse>(
                parser, isBrief, edge.Around(method, handler), method.ResponseMarshaller, logger)
            : new DirectWrite<TRequest, TResponse>(
                method, parser, isBrief, handler, codec, kv, store, calls, edge, logger);
}
