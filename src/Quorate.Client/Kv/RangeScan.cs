using Google.Protobuf;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>A range read in pieces at one revision. It goes on behind the last key at any endpoint.</summary>
/// <param name="rest">What is still to be read.</param>
internal sealed class RangeScan(RangeRequest rest) : IDisposable
{
    private AsyncServerStreamingCall<RangeStreamResponse>? _stream;
    private Endpoint? _from;

    /// <summary>Whether everything was read.</summary>
    public bool IsOver { get; private set; }

    /// <summary>The next piece.</summary>
    public async Task<IReadOnlyList<Protocol.KeyValue>> NextAsync(Endpoint endpoint, CallOptions limits)
    {
        var cancellationToken = limits.CancellationToken;
        if (_stream is null || _from != endpoint)
        {
            Dispose();
            _from = endpoint;
            _stream = endpoint.Kv.RangeStream(rest, Caller.WithoutLeader(limits).Headers, null, cancellationToken);
        }

        try
        {
            IsOver = !await _stream.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            Dispose();
            throw;
        }

        return IsOver ? [] : Take(_stream.ResponseStream.Current.RangeResponse.Kvs);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stream?.Dispose();
        _stream = null;
    }

    private IReadOnlyList<Protocol.KeyValue> Take(IReadOnlyList<Protocol.KeyValue> piece)
    {
        if (piece.Count == 0)
        {
            return piece;
        }

        rest = rest.Clone();
        rest.Key = ByteString.CopyFrom([.. piece[^1].Key.Span, 0]);

        // Then nothing may be asked for any more: what is left would name another key, or have no limit.
        IsOver = rest.RangeEnd.IsEmpty || rest.Limit == piece.Count;
        rest.Limit -= rest.Limit == 0 ? 0 : piece.Count;
        return piece;
    }
}
