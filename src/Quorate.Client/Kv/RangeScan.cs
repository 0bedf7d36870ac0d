using Google.Protobuf;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>
/// Streams a key range at one revision. If interrupted, the scan can continue on any endpoint, starting after the last
/// key received.
/// </summary>
/// <param name="rest">The request for the remaining keys.</param>
internal sealed class RangeScan(RangeRequest rest) : IDisposable
{
    private AsyncServerStreamingCall<RangeStreamResponse>? _stream;
    private Endpoint? _from;

    /// <summary>The request for the remaining keys.</summary>
    public RangeRequest Rest => rest;

    /// <summary>Whether everything was read.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Reads the next chunk.</summary>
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
            IsOver = !await _stream.ResponseStream.MoveNext(cancellationToken)
                .WaitAsync(Caller.TimeLeft(limits), cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Dispose();
            throw CallFault.DeadlineExceeded();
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

        // A single-key scan must not resume, because it would read a different key. A scan that has reached its limit
        // must not resume either, because its remaining limit of 0 would mean "unlimited".
        IsOver = rest.RangeEnd.IsEmpty || rest.Limit == piece.Count;
        rest.Limit -= rest.Limit == 0 ? 0 : piece.Count;
        return piece;
    }
}
