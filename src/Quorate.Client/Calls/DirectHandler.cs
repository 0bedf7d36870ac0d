namespace Quorate.Client.Calls;

/// <summary>
/// Wraps the HTTP handler for one member so that gRPC does not recognize its type. gRPC would otherwise add its load
/// balancer, which rejects calls for a while after a failed connection attempt.
/// </summary>
/// <remarks>
/// If a request fails before any open connection has received a response, the error is marked with a
/// <see cref="NoResponseException"/>. Only in that case can a TLS problem have kept the server from handling the
/// request.
/// </remarks>
internal sealed class DirectHandler : HttpMessageHandler
{
    private readonly HttpMessageInvoker _invoker;

    // How many connections have delivered a response, and how many of those are closed.
    private long _responded;
    private long _closed;

    public DirectHandler(SocketsHttpHandler connections, EndpointAddress address, Traffic traffic, OpenSockets sockets)
    {
        connections.PlaintextStreamFilter = (context, _) => new(new FirstResponseStream(
            sockets.Add(context.PlaintextStream), isHttp2: context.NegotiatedHttpVersion.Major == 2, address, traffic,
            sockets, () => Interlocked.Increment(ref _responded), () => Interlocked.Increment(ref _closed)));
        _invoker = new(connections);
    }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var closedBefore = Volatile.Read(ref _closed);
        try
        {
            return await _invoker.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (!IsCancelOrConnectError(e) && Volatile.Read(ref _responded) == closedBefore)
        {
            // The counts are equal only if every connection that ever responded was closed before this request began.
            // So the connection that this request used has never responded.
            var error = (e as HttpRequestException)?.HttpRequestError ?? HttpRequestError.Unknown;
            throw new HttpRequestException(error, e.Message, new NoResponseException(e));
        }
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _invoker.Dispose();
        }

        base.Dispose(disposing);
    }

    private static bool IsCancelOrConnectError(Exception error) =>
        error is OperationCanceledException or HttpRequestException
        {
            HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
        };
}
