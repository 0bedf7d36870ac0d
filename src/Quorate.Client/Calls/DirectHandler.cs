namespace Quorate.Client.Calls;

/// <summary>
/// The connections to one member. It hides the handler from gRPC, which would otherwise add its load balancer and
/// reject calls for a while after a member could not be reached.
/// </summary>
/// <remarks>
/// A request that fails although no connection has delivered anything is marked with a
/// <see cref="NoResponseException"/>. Only such a failure can be a TLS problem that kept it from being handled.
/// </remarks>
internal sealed class DirectHandler : HttpMessageHandler
{
    private readonly HttpMessageInvoker _invoker;

    // How many connections have delivered a response, and how many of those are closed.
    private long _responded;
    private long _closed;

    public DirectHandler(SocketsHttpHandler connections, EndpointAddress address, Traffic traffic)
    {
        connections.PlaintextStreamFilter = (context, _) => new(new FirstResponseStream(
            traffic.Add(context.PlaintextStream), isHttp2: context.NegotiatedHttpVersion.Major == 2, address, traffic,
            () => Interlocked.Increment(ref _responded), () => Interlocked.Increment(ref _closed)));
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
        catch (Exception e) when (!IsExplained(e) && Volatile.Read(ref _responded) == closedBefore)
        {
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

    private static bool IsExplained(Exception error) => error is OperationCanceledException or HttpRequestException
    {
        HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
    };
}
