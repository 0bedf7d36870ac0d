namespace Quorate.Server.Transport.Http2;

/// <summary>A fast-path handler that serves small requests on their streams, without an <c>HttpContext</c>.</summary>
internal interface IDirectMethod
{
    /// <summary>The response headers to send when a call exceeds its deadline.</summary>
    byte[] ExpiredHeaders { get; }

    /// <summary>
    /// Whether the handler starts as soon as the headers arrive, and reads the body from
    /// <see cref="Http2Stream.Inline"/>.
    /// </summary>
    bool IsStreaming => false;

    /// <summary>
    /// The length that a request declares in its first bytes; 0 if it cannot be determined from them.
    /// </summary>
    long AnnouncedLength(ReadOnlySpan<byte> start) => 0;

    /// <summary>Returns the timeout of a call, or null if it has none.</summary>
    TimeSpan? TimeoutOf(RequestHead head);

    /// <summary>
    /// Tries to serve a complete request; false leaves it to the general handler. It runs on the I/O thread, so it must
    /// be fast. After accepting a request, it must finish the stream in <see cref="Http2Sender"/> exactly once.
    /// </summary>
    /// <param name="client">The connection.</param>
    /// <param name="stream">The request's stream.</param>
    /// <param name="body">The body, which is valid only during this call.</param>
    bool TryRespond(Http2Client client, Http2Stream stream, ReadOnlySpan<byte> body);
}
