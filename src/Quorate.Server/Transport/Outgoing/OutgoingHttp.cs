using System.Net;
using System.Net.Sockets;

namespace Quorate.Server;

/// <summary>
/// Creates the HTTP clients of a node: for other members, S3 and the trace collector. Neither such a client nor the
/// code that awaits it runs on an I/O thread; see docs/adr/0006-socket-completions-inline.md.
/// </summary>
internal sealed class OutgoingHttp
{
    // Bounds the steps that have no time limit of their own: a proxy's tunnel and the HTTP handler's TLS handshake.
    private static readonly TimeSpan SetupTimeout = TimeSpan.FromMinutes(1);

    public Dialer Dialer { get; init; } = NameLookups.Dialer;

    /// <summary>The socket file to connect to instead of the request's host.</summary>
    public string? SocketPath { get; init; }

    /// <summary>The connect timeout for each address. It includes neither DNS nor the TLS handshake.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Performs the TLS handshake instead of the HTTP handler.</summary>
    public Func<Stream, HttpRequestMessage, CancellationToken, Task<Stream>>? Handshake { get; init; }

    /// <summary>Called whenever data was sent or received. It must not block.</summary>
    public Action? OnProgress { get; init; }

    /// <summary>Wraps the HTTP handler, for example to validate responses.</summary>
    public Func<HttpMessageHandler, HttpMessageHandler> Wrap { get; init; } = static handler => handler;

    /// <summary>Creates a client that does not follow redirects.</summary>
    /// <param name="timeout">The timeout of each request.</param>
    /// <param name="configure">Changes the handler's other settings.</param>
    public HttpClient CreateClient(TimeSpan timeout, Action<SocketsHttpHandler>? configure = null)
    {
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            ConnectTimeout = SetupTimeout,
            Proxy = new RemoteOnlyProxy(),
        };
        configure?.Invoke(handler);
        handler.ConnectCallback = ConnectAsync;
        return new HttpClient(new ThreadPoolHandler(Wrap(handler))) { Timeout = timeout };
    }

    private async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = await DialAsync(context.DnsEndPoint, cancellationToken);
        var stream = new ThreadPoolStream(new NetworkStream(socket, ownsSocket: true), OnProgress);
        try
        {
            // The HTTP handler skips its own handshake when it is given an SslStream.
            return Handshake is null
                ? stream
                : await Handshake(stream, context.InitialRequestMessage, cancellationToken);
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private async Task<Socket> DialAsync(DnsEndPoint target, CancellationToken cancellationToken)
    {
        try
        {
            return SocketPath is null
                ? await Dialer.ConnectAsync(target.Host, target.Port, DialTimeout, cancellationToken)
                : await Dialer.ConnectUnixAsync(SocketPath, DialTimeout, cancellationToken);
        }
        finally
        {
            await ThreadPoolStream.LeaveIoThreadAsync();
        }
    }

    // Starts each request on the thread pool, because the caller may be on an I/O thread.
    private sealed class ThreadPoolHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await ThreadPoolStream.LeaveIoThreadAsync();
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }
}
