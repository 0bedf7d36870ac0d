using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Quorate.Server;
using Quorate.Server.Api.Http;

namespace Quorate.Cli.Network;

/// <summary>The web server of <c>dev</c> and <c>learn</c>. It serves only loopback addresses and host names.</summary>
internal sealed class LoopbackServer : IHttpApplication<HttpContext>, IDisposable
{
    private const int ConnectionsMax = 256;
    private readonly KestrelServer _kestrel;
    private RequestDelegate? _routes;

    /// <param name="port">The port to bind, or 0 for any free one.</param>
    /// <param name="page">The path of the page that users open.</param>
    /// <exception cref="SocketException">The port cannot be bound.</exception>
    public LoopbackServer(int port, string page)
    {
        var socket = Bind(port);
        var endPoint = (IPEndPoint)socket.LocalEndPoint!;
        Url = $"http://{endPoint}{page}";
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxConcurrentConnections = ConnectionsMax;
        options.Limits.MaxRequestLineSize = ClientListener.RequestLineBytesMax;
        options.Listen(endPoint, listen => listen.Protocols = HttpProtocols.Http1);
        var sockets = Options.Create(new SocketTransportOptions { CreateBoundListenSocket = _ => socket });
        _kestrel = new KestrelServer(
            Options.Create(options), new SocketTransportFactory(sockets, NullLoggerFactory.Instance),
            NullLoggerFactory.Instance);
    }

    /// <summary>The URL of the page.</summary>
    public string Url { get; }

    /// <summary>Whether another web page sent the request. Every route but static files must reject it.</summary>
    public static bool IsCrossSite(HttpRequest request) => BrowserRequests.IsCrossOrigin(request)
        || (request.Headers.Origin.Count > 0 && request.Headers.Origin != $"http://{request.Headers.Host}");

    public static Task RejectCrossSiteAsync(HttpContext http) =>
        SendErrorAsync(http, new(403, "forbidden", "requests from other web pages are not allowed"));

    /// <summary>Sends an error in the format of the HTTP API.</summary>
    public static async Task SendErrorAsync(HttpContext http, ApiError error)
    {
        var response = http.Response;
        (response.StatusCode, response.ContentType) = (error.Status, "application/json");
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.Allow = error.Allow;
        await response.Body.WriteAsync(error.ToJson());
    }

    public void Start(RequestDelegate routes)
    {
        _routes = routes;
        _kestrel.StartAsync(this, CancellationToken.None).GetAwaiter().GetResult();
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext http) => HasLoopbackHost(http.Request)
        ? _routes!(http)
        : SendErrorAsync(http, new(421, "forbidden", $"this dashboard is served on loopback only; open {Url}"));

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public void Dispose() => _kestrel.Dispose();

    // Guards against DNS rebinding: any other host name may belong to a site that points its DNS at this machine.
    private static bool HasLoopbackHost(HttpRequest request) =>
        BrowserRequests.HostOf(request) is var host
        && (host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address)));

    private static Socket Bind(int port)
    {
        var socket = ListenUrl.Bind(new IPEndPoint(IPAddress.Loopback, port));
        try
        {
            // Listen right away: binding may succeed on a port that another socket has bound, and only listening then
            // detects the conflict.
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
    }
}
