using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Quorate.Cli.Serve.Supervised;
using Quorate.Server;

namespace Quorate.Cli.Dev.Dashboard;

/// <summary>
/// The web server of the <c>dev</c> process, on loopback. It is independent of the nodes, so the page keeps working
/// whichever of them is killed or paused.
/// </summary>
internal sealed class DevDashboard : IHttpApplication<HttpContext>, IDisposable
{
    private const int ConnectionsMax = 256;
    private readonly KestrelServer _kestrel;
    private readonly NodeProxy _proxy;
    private readonly DevRoutes _routes;

    private DevDashboard(DevPlan plan, DevEvents events)
    {
        _proxy = new NodeProxy(plan);
        var socket = Bind(plan.DashboardPort);
        var endPoint = (IPEndPoint)socket.LocalEndPoint!;
        Url = $"http://{endPoint}/ui/#/raft";
        _routes = new DevRoutes(Url, [.. plan.Nodes.Select(node => node.Name)], Feed, events, _proxy);
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxConcurrentConnections = ConnectionsMax;
        options.Limits.MaxRequestLineSize = ClientListener.RequestLineBytesMax;
        options.Listen(endPoint, listen => listen.Protocols = HttpProtocols.Http1);
        var sockets = Options.Create(new SocketTransportOptions { CreateBoundListenSocket = _ => socket });
        _kestrel = new KestrelServer(
            Options.Create(options), new SocketTransportFactory(sockets, NullLoggerFactory.Instance),
            NullLoggerFactory.Instance);
    }

    /// <summary>The URL of the Raft view.</summary>
    public string Url { get; }

    public TraceFeed Feed { get; } = new();

    /// <summary>Starts the dashboard on its configured port, or on a free one if that is taken.</summary>
    public static DevDashboard Start(DevPlan plan, DevEvents events)
    {
        var dashboard = new DevDashboard(plan, events);
        dashboard._kestrel.StartAsync(dashboard, CancellationToken.None).GetAwaiter().GetResult();
        return dashboard;
    }

    /// <summary>
    /// Sends the state of each node's process to the open dashboard pages, and to the proxy that forwards their
    /// requests to the nodes.
    /// </summary>
    public void Publish(IReadOnlyList<DevNode> nodes)
    {
        TraceLine[] lines = [.. nodes.Select(node => new TraceLine(node.Plan.Name) { Process = node.Process })];
        _proxy.Update([.. lines.Select(line => line.Process!)]);
        Array.ForEach(lines, Feed.Add);
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context) => _routes.HandleAsync(context);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public void Dispose()
    {
        _kestrel.Dispose();
        _proxy.Dispose();
    }

    private static Socket Bind(int port)
    {
        Socket? socket = null;
        try
        {
            // Listen right away: binding may succeed on a port that another socket has bound, and only listening then
            // detects the conflict.
            socket = ListenUrl.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException) when (port != 0)
        {
            socket?.Dispose();
            return Bind(port: 0);
        }
    }
}
