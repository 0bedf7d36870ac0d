using System.Net;
using Quorate.Node;

namespace Quorate.Server.Tests.Nodes;

/// <summary>The readiness of restarted members while stale DNS keeps two followers apart.</summary>
public sealed class RollingRestartTests : IAsyncLifetime
{
    private readonly RunningNode[] _nodes = RunningNode.Cluster("n1", "n2", "n3");
    private volatile bool _areFollowersApart;

    private RunningNode Second => _nodes[1];

    private RunningNode Third => _nodes[2];

    public Task InitializeAsync()
    {
        Second.WrapTransport = inner => new Transport(inner, url => _areFollowersApart && url == Third.PeerUrls[0]);
        Third.WrapTransport = inner => new Transport(inner, url => _areFollowersApart && url == Second.PeerUrls[0]);
        return RunningNode.StartWithStableLeaderAsync(_nodes);
    }

    public Task DisposeAsync() => RunningNode.DisposeAllAsync(_nodes);

    [Fact]
    public async Task Restarted_member_is_not_ready_until_it_reaches_the_voters_that_the_leader_reaches()
    {
        Assert.Equal("ok\n", (await Third.GetAsync("/readyz")).Text);
        _areFollowersApart = true;
        await Second.StopAsync();
        await Second.StartAsync();

        await Wait.UntilAsync(async () => (await Second.GetAsync("/readyz")).Text.Contains("a connection to \"n3\""));
        Assert.Equal(HttpStatusCode.OK, (await Second.GetAsync("/livez")).Status);
        Assert.Equal(HttpStatusCode.OK, (await Second.GetAsync("/health")).Status);
        Assert.Equal(HttpStatusCode.OK, (await Second.PostAsync("/key", """{"a":"1"}""")).Status);
        Assert.Equal("ok\n", (await Third.GetAsync("/readyz")).Text);

        _areFollowersApart = false;
        await Wait.UntilAsync(async () => (await Second.GetAsync("/readyz")).Status == HttpStatusCode.OK);
        Assert.Contains(Third.Server.Member.Self, Second.Server.Host.Status.Connected);
    }

    [Fact]
    public async Task Restarted_member_does_not_wait_for_a_dead_one()
    {
        await Third.StopAsync();
        await Wait.UntilAsync(() => _nodes[0].Server.Host.Status.Connected.Count == 1);
        await Second.StopAsync();
        await Second.StartAsync();

        await AssertReadyOnceTheLeaderHasReportedAsync(Second);
    }

    [Fact]
    public async Task Members_do_not_wait_after_a_restart_of_all()
    {
        await Task.WhenAll(_nodes.Select(static node => node.Server.StopAsync("the test", isGraceful: false)));
        _areFollowersApart = true;
        await RunningNode.StartWithStableLeaderAsync(_nodes);

        await AssertReadyOnceTheLeaderHasReportedAsync(Second);
        await AssertReadyOnceTheLeaderHasReportedAsync(Third);
    }

    [Fact]
    public async Task Member_knows_the_addresses_from_which_its_peers_connect()
    {
        await Wait.UntilAsync(() => Second.Server.Host.PeerRemoteEnds.Count == 4);

        Assert.All(Second.Server.Host.PeerRemoteEnds, static remote =>
            Assert.True(PeerAddress.IsOfEndPoint(IPAddress.Loopback, remote)));
    }

    private static async Task AssertReadyOnceTheLeaderHasReportedAsync(RunningNode node)
    {
        await node.Server.Ready;
        await Wait.UntilAsync(() => node.Server.Host.Status.LeaderReport is not null);
        Assert.Equal("ok\n", (await node.GetAsync("/readyz")).Text);
    }

    private sealed class Transport(IPeerTransport inner, Func<string, bool> isUnreachable) : IPeerTransport
    {
        public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept) => inner.Listen(accept);

        public void Dial(string peerUrl, IPeerConnectionHandler handler)
        {
            if (isUnreachable(peerUrl))
            {
                _ = Task.Run(() => handler.Closed(refused: false, "the name has its old address"));
            }
            else
            {
                inner.Dial(peerUrl, handler);
            }
        }
    }
}
