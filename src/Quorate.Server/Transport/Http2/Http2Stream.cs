using Microsoft.Extensions.Logging;

namespace Quorate.Server.Transport.Http2;

/// <summary>
/// The state of one request and its response. The connection's reader owns the request side. The
/// <see cref="Http2Sender"/> owns the response side, under its lock.
/// </summary>
internal sealed class Http2Stream(int id, RequestHead head, MemoryAccount account)
{
    private readonly CancellationTokenSource _aborted = new();
    private volatile bool _isClosed;
    private volatile bool _isRequestWhole;

    public int Id => id;

    public RequestHead Head => head;

    /// <summary>Cancelled asynchronously after the stream is reset or its connection closes.</summary>
    public CancellationToken Aborted => _aborted.Token;

    /// <summary>Whether the stream is closed in both directions.</summary>
    public bool IsClosed { get => _isClosed; set => _isClosed = value; }

    /// <summary>Whether the client has sent the whole request.</summary>
    public bool IsRequestWhole { get => _isRequestWhole; set => _isRequestWhole = value; }

    /// <summary>The number of body bytes received so far.</summary>
    public long Received { get; set; }

    /// <summary>The fast-path handler to try once the request is complete; null if the body is streamed.</summary>
    public IDirectMethod? Direct { get; set; }

    /// <summary>The request body buffered so far for the fast-path handler, <see cref="Direct"/>.</summary>
    public ByteChain? Gathered { get; set; }

    /// <summary>The pipe that streams the request body to its handler when the gRPC fast path is not used.</summary>
    public RequestPipe? Body { get; set; }

    /// <summary>The request body of a streaming gRPC call that bypasses Grpc.AspNetCore.</summary>
    public InlineBody? Inline { get; set; }

    /// <summary>Whether the headers of the response were sent.</summary>
    public bool HasResponded { get; set; }

    /// <summary>The request's header and body bytes that count toward the connection's memory limit.</summary>
    public long Held { get; set; }

    /// <summary>The bytes charged to the memory budget for the call's overhead, excluding headers and body.</summary>
    public int CallCharged { get; set; }

    /// <summary>Whether this is a monitoring request that was accepted although it exceeds a limit.</summary>
    public bool IsExempt { get; set; }

    /// <summary>The memory reserved for the request's headers and body. Set only once the body is large.</summary>
    public MemoryReservation? LargeBody { get; set; }

    /// <summary>The memory reserved for a large response until <c>Http2Sender</c> takes it over.</summary>
    public MemoryReservation Response { get; } = new(account);

    /// <summary>Whether the request body exceeded the memory budget. If so, the rest of it is discarded.</summary>
    public bool IsOverBudget { get; set; }

    /// <summary>The deadline of a gRPC call on the fast path, which bypasses Grpc.AspNetCore.</summary>
    public DateTime Deadline { get; init; } = DateTime.MaxValue;

    /// <summary>Whether a handler is still running for this request.</summary>
    public bool IsHandled { get; set; }

    /// <summary>
    /// The stream's flow-control window for sending, stored as an offset from the initial window size.
    /// </summary>
    public long Credit { get; set; }

    /// <summary>Response bytes that are waiting for flow control or for the socket.</summary>
    public ByteChain Unsent { get; } = new();

    /// <summary>
    /// What was last counted for this stream in the connection's total of unsent data: the number of bytes, and whether
    /// the response was complete at that time.
    /// </summary>
    public (long Bytes, bool IsWhole) Counted { get; set; }

    /// <summary>The trailer block: null while more data may follow, and empty to end without trailers.</summary>
    public byte[]? Trailers { get; set; }

    /// <summary>The stream's node in the queue of streams that are waiting to send.</summary>
    public LinkedListNode<Http2Stream>? Place { get; set; }

    /// <summary>Set while the handler waits for unsent data to drain.</summary>
    public TaskCompletionSource? Flushing { get; set; }

    /// <summary>Cancels the stream's handler. Cancellation callbacks run within this call.</summary>
    public void Abort(ILogger logger)
    {
        // End the request body before cancelling, so that an idle streaming call finishes without an exception.
        Inline?.End();
        try
        {
            _aborted.Cancel();
        }
        catch (AggregateException fault)
        {
            logger.RequestFailed(fault, head.Method, head.Target);
        }

        Body?.Abort();
        Flushing?.TrySetResult();
    }
}
