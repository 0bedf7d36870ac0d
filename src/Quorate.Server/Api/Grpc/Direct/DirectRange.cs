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
/// Range, with a cheaper encoding for the most frequent request: the current value of one key. That request waits in a
/// single async method, and the read pipeline writes the value straight into the response. If the value is large or the
/// read fails, the call continues in the general handler.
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

    /// <summary>Takes the fast path for a request that is certainly valid.</summary>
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

    // A separate method, because it usually completes synchronously and then allocates no state.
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
        context.Answer(response);
    }

    // Errors also pass through GrpcEdge, which may relay the call to the leader.
    private Task ContinueAsync(
        RangeRequest request, DirectContext context, GrpcEdge.Call call, Failure? error, CallOptions options)
    {
        return ServeAsync(request, context, (_, _) => edge.AnswerAsync(method, _rpc, request, context, Handle, call));

        Task<EncodedRange> Handle(RangeRequest range, ServerCallContext of) => error is null
            ? kv.RangeEncodedAsync(range, of, options with { IsConfirmed = true })
            : Task.FromResult(calls.Settle<EncodedRange>(error));
    }

    // The other fields are known only after the read, so the key-value is written after a gap that is left for them.
    private sealed class ResponseEncoder : IResponseSink
    {
        // The header's four numbers take up to 11 bytes each. Its tag and length take 2, and so does a count of 1.
        private const int GapBytes = HeadBytes + (4 * 11) + 2 + 2;
        private const byte HeaderTag = (RangeResponse.HeaderFieldNumber << 3) | 2;
        private const byte CountTag = RangeResponse.CountFieldNumber << 3;

        private readonly ByteChain _bytes = new();
        private int _end = GapBytes;

        public bool IsSmall => true;

        public void Clear() => _end = GapBytes;

        public bool TryTake(in StoredKeyValue kv)
        {
            // A large response must be charged to the memory budget, which the general handler does.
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
