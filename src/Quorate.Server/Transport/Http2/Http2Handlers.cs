using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Quorate.Server.Transport.Http2;

/// <summary>Who answers what comes over HTTP/2.</summary>
/// <param name="Answer">Takes any request.</param>
/// <param name="FindDirect">Who would take it first; null for nobody.</param>
/// <param name="Logger">Where faults of handlers are logged.</param>
internal sealed record Http2Handlers(
    RequestDelegate Answer, Func<RequestHead, IDirectMethod?> FindDirect, ILogger Logger)
{
    /// <summary>Where a busy connection postpones the node loop's turn; null to run it at once.</summary>
    public SocketThreadQueue? Turns { get; } = SocketThreadQueue.Shared;

    /// <summary>Applied to each header and trailer that a handler has set, before it is sent.</summary>
    public Func<HeaderField, HeaderField> FilterHeader { get; init; } = static header => header;

    /// <summary>The header block and body for a stream that is rejected before it has a handler.</summary>
    public Func<RequestHead, Failure, (byte[] Headers, byte[] Body)> RejectStream { get; init; } =
        static (_, _) => (HeaderEncoder.Encode(new HeaderField(":status", "429")), []);

    /// <summary>The exception that a handler gets from a request body that exceeds the memory budget.</summary>
    public Func<Failure, Exception> RejectBody { get; init; } = static failure => new IOException(failure.Message);
}
