using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Quorate.Server.Transport.Http2;

/// <summary>The handlers for HTTP/2 requests.</summary>
/// <param name="Respond">The general handler, which accepts any request.</param>
/// <param name="FindDirect">Returns the fast-path handler to try first, or null.</param>
/// <param name="Logger">Logs the exceptions of handlers.</param>
internal sealed record Http2Handlers(
    RequestDelegate Respond, Func<RequestHead, IDirectMethod?> FindDirect, ILogger Logger)
{
    /// <summary>
    /// Lets a busy connection postpone running the node's Raft loop, so that one iteration handles the requests of
    /// several connections. If null, the loop is never postponed.
    /// </summary>
    public SocketThreadQueue? Turns { get; } = SocketThreadQueue.Shared;

    /// <summary>Applied to each header and trailer that a handler has set, before it is sent.</summary>
    public Func<HeaderField, HeaderField> FilterHeader { get; init; } = static header => header;

    /// <summary>The header block and body for a stream that is rejected before it has a handler.</summary>
    public Func<RequestHead, Failure, (byte[] Headers, byte[] Body)> RejectStream { get; init; } =
        static (_, _) => (HeaderEncoder.Encode(new HeaderField(":status", "429")), []);

    /// <summary>The exception that a handler gets from a request body that exceeds the memory budget.</summary>
    public Func<Failure, Exception> RejectBody { get; init; } = static failure => new IOException(failure.Message);
}
