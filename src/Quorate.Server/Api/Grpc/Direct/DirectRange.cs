using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;
using CallOptions = Quorate.Server.Services.CallOptions;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// Serves Range calls, with a fast path for the most frequent request: the current value of one key. The fast path
/// awaits in only one async method, and the read writes the value straight into the response buffer. If the value is
/// large or the read fails, the call continues in the general handler.
/// </summary>
internal sealed class DirectRange(
    Method<RangeRequest, EncodedRange> method, KvService kv, KvCalls store, GrpcCalls calls, GrpcEdge edge,
    ILogger logger)
    : DirectMethod<RangeRequest, EncodedRange>(
        RangeRequest.Parser, IsBrief, edge.Around(method, kv.RangeEncodedAsync), method.ResponseMarshaller, logger)
{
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

    private async Task GetAsync(RangeRequest request, DirectContext context)
    {
        if (!TryBegin(edge, _rpc, context, request, out var call))
        {
            return;
        }

        try
        {
            await edge.AdmitAsync(call);
            var options = kv.OptionsOfRead(context, request.Serializable);
            var readIndex = await store.Reads.RequestReadIndexAsync(options);
            _ = RespondAsync(request, context, call, readIndex, options);
        }
        catch (Exception fault)
        {
            edge.Fail(call, fault);
            Fail(context, fault);
        }
    }

    // This code usually completes synchronously. As a method separate from GetAsync, it then needs no heap allocation
    // for its async state.
    private async Task RespondAsync(
        RangeRequest request, DirectContext context, GrpcEdge.Call call, ReadOutcome readIndex, CallOptions options)
    {
        ByteChain response;
        try
        {
            var encoder = new ResponseEncoder();
            var outcome = await store.Reads.ContinueAsync<RangeRead, RangeResult>(
                new(KvRequests.ToQuery(request), encoder), readIndex, options);
            if (!outcome.TryGet(out var got, out var error) || got.More)
            {
                _ = ContinueAsync(request, context, call, error, options);
                return;
            }

            response = encoder.Finish(calls.HeaderAt(got.Revision), got.Count);
        }
        catch (Exception fault)
        {
            edge.Fail(call, fault);
            Fail(context, fault);
            return;
        }

        edge.Succeed(call, (int)response.Length - HeadBytes);
        context.Respond(response);
    }

    // Hands the call to the general handler if the value is too large for the fast path, or the read failed. A failure
    // is not sent straight to the client, because GrpcEdge may still forward the call to the leader.
    private Task ContinueAsync(
        RangeRequest request, DirectContext context, GrpcEdge.Call call, Failure? error, CallOptions options)
    {
        return ServeAsync(request, context, (_, _) => edge.RespondAsync(method, _rpc, request, context, Handle, call));

        Task<EncodedRange> Handle(RangeRequest range, ServerCallContext of) => error is null
            ? kv.RangeEncodedAsync(range, of, options with { IsConfirmed = true })
            : Task.FromResult(calls.Settle<EncodedRange>(error));
    }

    // Encodes the key and value while the store is being read. It leaves a gap before them for the response's header
    // and count, which are known only after the read.
    private sealed class ResponseEncoder : IResponseSink
    {
        // The gap holds the gRPC message prefix, the header's four numbers (up to 11 bytes each), the header's tag and
        // length (2 bytes), and the count field (2 bytes).
        private const int GapBytes = HeadBytes + (4 * 11) + 2 + 2;
        private const byte HeaderTag = (RangeResponse.HeaderFieldNumber << 3) | 2;
        private const byte CountTag = RangeResponse.CountFieldNumber << 3;

        private readonly ByteChain _bytes = new();
        private int _end = GapBytes;

        public bool IsSmall => true;

        public void Clear() => _end = GapBytes;

        public bool TryTake(in StoredKeyValue kv)
        {
            // Leave a large response to the general handler, which charges it to the memory budget.
            var length = KvEncoder.LengthOf(kv, out var fieldsLength);
            if (GapBytes + length >= SendBacklog.LargeBytes)
            {
                return false;
            }

            _end += length;
            new KvEncoder(_bytes.GetSpan(_end)[GapBytes..]).Write(kv, fieldsLength);
            return true;
        }

        public ByteChain Finish(ResponseHeader header, long count)
        {
            var buffer = _bytes.GetSpan(_end);
            var (headerBytes, headerEnd) = (header.CalculateSize(), count == 0 ? GapBytes : GapBytes - 2);
            var start = headerEnd - headerBytes - 2;
            new KvEncoder(buffer[start..]).WriteNumber(HeaderTag, headerBytes);
            header.WriteTo(buffer[(start + 2)..headerEnd]);
            if (count != 0)
            {
                new KvEncoder(buffer[headerEnd..]).WriteNumber(CountTag, count);
            }

            WriteHead(buffer[(start - HeadBytes)..], _end - start);
            _bytes.Advance(_end);
            _bytes.Skip(start - HeadBytes);
            return _bytes;
        }
    }
}
