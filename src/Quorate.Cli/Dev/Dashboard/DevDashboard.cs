using System.Net.Sockets;
using Quorate.Cli.Network;
using Quorate.Cli.Serve.Supervised;

namespace Quorate.Cli.Dev.Dashboard;

/// <summary>
/// The web server of the <c>dev</c> process, on loopback. It is independent of the nodes, so the page keeps working
/// whichever of them is killed or paused.
/// </summary>
internal sealed class DevDashboard : IDisposable
{
    private const string Page = "/ui/#/raft";
    private readonly LoopbackServer _server;
    private readonly NodeProxy _proxy;

    private DevDashboard(DevPlan plan, DevEvents events)
    {
        _proxy = new NodeProxy(plan);
        _server = Bind(plan.DashboardPort);
        _server.Start(new DevRoutes(Url, [.. plan.Nodes.Select(node => node.Name)], Feed, events, _proxy).HandleAsync);
    }

    /// <summary>The URL of the Raft view.</summary>
    public string Url => _server.Url;

    public TraceFeed Feed { get; } = new();

    /// <summary>Starts the dashboard on its configured port, or on a free one if that is taken.</summary>
    public static DevDashboard Start(DevPlan plan, DevEvents events) => new(plan, events);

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

    public void Dispose()
    {
        _server.Dispose();
        _proxy.Dispose();
    }

    private static LoopbackServer Bind(int port)
    {
        try
        {
            return new LoopbackServer(port, Page);
        }
        catch (SocketException) when (port != 0)
        {
            return Bind(port: 0);
        }
    }
}
