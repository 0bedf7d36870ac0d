using System.Net;
using System.Net.Sockets;
using Quorate.Node;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Nodes that request to join a cluster.</summary>
[Trait("Tier", "Extended")]
public sealed class JoinTests : IAsyncLifetime
{
    private readonly RunningNode[] _nodes = [new("n1"), new("n2"), new("n3")];

    public Task InitializeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_node_joins_through_the_first_reachable_join_address_and_needs_none_after_a_restart()
    {
        await StartAsync(_nodes[0], []);
        await StartAsync(_nodes[1], [Authority(_nodes[2]), Authority(_nodes[0])]);
        await BecomesMemberAsync(_nodes[1]);

        // Join through a member that may be a follower.
        await StartAsync(_nodes[2], [Authority(_nodes[1])]);
        await BecomesMemberAsync(_nodes[2]);
        Assert.Equal(HttpStatusCode.OK, (await _nodes[2].PostAsync("/key?wait=1m", "{\"a\":\"1\"}")).Status);

        await _nodes[1].StopAsync();
        await StartAsync(_nodes[1], [Ports.TakeAddress()]);
        Assert.Equal(NodeState.Member, _nodes[1].Server.Member.Status().NodeState);
        Assert.Equal("{\"a\":\"1\"}", (await _nodes[1].GetAsync("/key/a?wait=1m")).Text);
        Assert.Equal(
            ["n1", "n2", "n3"], _nodes[1].Server.Member.Status().Members.Select(member => member.Name).Order());
    }

    [Fact]
    public async Task A_single_node_cluster_can_join_another()
    {
        await StartAsync(_nodes[0], []);
        await StartAsync(_nodes[1], [Authority(_nodes[0])], waits: false);

        await BecomesMemberAsync(_nodes[1]);

        Assert.Equal(_nodes[0].Server.Member.Status().ClusterId, _nodes[1].Server.Member.Status().ClusterId);
    }

    [Fact]
    public async Task Join_attempts_stop_with_the_node()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();

        // The target never responds, so only the shutdown can end the request.
        await StartAsync(_nodes[0], [$"{target.LocalEndpoint}"], join: new() { RequestTimeout = TimeSpan.FromDays(1) });
        using var connection = await AcceptRequestAsync(target, limit.Token);
        using var request = new StreamReader(connection.GetStream());
        Assert.Equal("POST /join HTTP/1.1", await request.ReadLineAsync(limit.Token));

        await _nodes[0].Server.StopAsync().WaitAsync(limit.Token);
        await _nodes[0].Server.Stopped;

        var error = await Xunit.Record.ExceptionAsync(() => request.ReadToEndAsync(limit.Token));
        Assert.True(error is null or IOException, $"The connection was neither closed nor reset: {error}");
        Assert.False(target.Pending());
    }

    public Task DisposeAsync() => RunningNode.DisposeAllAsync(_nodes);

    // Polls the status over HTTP, because the server's Member object is unavailable while the node switches clusters.
    private static Task BecomesMemberAsync(RunningNode node) =>
        Wait.UntilAsync(async () =>
        {
            var status = (await node.GetAsync("/status")).Json;
            return status.GetProperty("nodeState").GetString() == "member"
                && status.GetProperty("leader").GetProperty("id").GetString() == "n1";
        });

    // On a loaded machine, the node's connect timeout can close a connection before it carries a request.
    private static async Task<TcpClient> AcceptRequestAsync(TcpListener target, CancellationToken limit)
    {
        while (true)
        {
            var connection = await target.AcceptTcpClientAsync(limit);
            await Wait.UntilAsync(() => connection.Client.Poll(0, SelectMode.SelectRead));
            if (connection.Available > 0)
            {
                return connection;
            }

            connection.Dispose();
        }
    }

    private static string Authority(RunningNode node) => new Uri(node.ClientUrl).Authority;

    private static Task StartAsync(RunningNode node, string[] targets, bool? waits = null, JoinOptions? join = null)
    {
        node.Join = (join ?? new JoinOptions()) with { Targets = targets, Addresses = [node.PeerAddress] };
        node.StartsUnconfigured = waits ?? targets.Length > 0;
        node.ElectionTimeout = RunningNode.StableElectionTimeout;
        return node.StartAsync();
    }
}
