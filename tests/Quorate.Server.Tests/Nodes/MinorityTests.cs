using System.Net;

namespace Quorate.Server.Tests.Nodes;

/// <summary>How one node of three responds while the others are down.</summary>
public sealed class MinorityTests
{
    [Fact]
    [Trait("Tier", "Extended")]
    public async Task Node_without_a_quorum_serves_only_stale_reads_until_a_peer_returns()
    {
        await using var cluster = new ThreeNodes { HasStableLeader = false };
        await cluster.InitializeAsync();
        var (leader, followers) = await cluster.RolesAsync();
        await leader.PostAsync("/key?wait=1m", "{\"kept\":\"1\"}");
        await Wait.UntilAsync(async () =>
            (await leader.GetAsync("/key/kept?level=stale")).Status == HttpStatusCode.OK);

        await Task.WhenAll(followers.Select(follower => follower.StopAsync()));
        await AssertRefusesAsync(leader, followers);
        await AssertReadsStaleAsync(leader);

        await followers[0].StartAsync();
        await Wait.UntilAsync(async () =>
            (await followers[0].PostAsync("/key?wait=1m", "{\"after\":\"1\"}")).Status == HttpStatusCode.OK);
        Assert.Equal("{\"kept\":\"1\"}", (await followers[0].GetAsync("/key/kept?wait=1m")).Text);
    }

    [Fact]
    public async Task Bootstrapping_node_rejects_requests_and_names_the_members_it_is_waiting_for()
    {
        var nodes = RunningNode.Cluster("n1", "n2", "n3");
        await using RunningNode node = nodes[0], second = nodes[1], third = nodes[2];
        await node.StartAsync();

        var write = await node.PostAsync("/key", "{\"a\":\"1\"}");
        var waited = await node.PostAsync("/key?wait=50ms", "{\"a\":\"1\"}");
        var read = await node.GetAsync("/key/a");
        var redirect = await node.GetAsync("/key/a?redirect=true");
        var stale = await node.GetAsync("/key/a?level=stale");
        var status = await node.GetAsync("/status");

        foreach (var refused in new[] { write, waited, read, redirect, stale })
        {
            Assert.Equal((HttpStatusCode.ServiceUnavailable, "no_leader"), (refused.Status, refused.Code));
            Assert.Equal("not_done", refused.Outcome);
            Assert.Contains("is bootstrapping and waiting for", refused.Message);
            Assert.Contains("\"n2\" (http://", refused.Message);
        }

        Assert.Contains("\"n3\" (http://", (await node.GetAsync("/readyz")).Text);

        Assert.Equal("n1", status.Json.GetProperty("me").GetProperty("id").GetString());
        var waitingFor = status.Json.GetProperty("waitingFor").EnumerateArray().Select(name => name.GetString());
        Assert.Equal(["n2", "n3"], waitingFor.Order(StringComparer.Ordinal));
        Assert.Equal("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}", (await node.GetAsync("/health")).Text);
        Assert.Equal("ok\n", (await node.GetAsync("/livez")).Text);
        Assert.Equal("not_decided", (await node.GetAsync("/version")).Json.GetProperty("etcdcluster").GetString());
    }

    private static async Task AssertRefusesAsync(RunningNode survivor, RunningNode[] missing)
    {
        var write = await survivor.PostAsync("/key?timeout=2s", "{\"lost\":\"1\"}");
        var read = await survivor.GetAsync("/key/kept?timeout=2s");

        foreach (var refused in new[] { write, read })
        {
            var said = $"{(int)refused.Status} {refused.Code} {refused.Outcome}";
            Assert.Contains(said, new[] { "503 no_leader not_done", "504 timeout unknown" });
        }

        // The survivor steps down after an election timeout without a quorum, and then fails requests immediately.
        await Wait.UntilAsync(async () =>
            (await survivor.PostAsync("/key?timeout=2s", "{\"lost\":\"1\"}")).Code == "no_leader");
        await Wait.UntilAsync(async () =>
            (await survivor.GetAsync("/key/kept")).Message is { } said && said.Contains("quorum is lost")
            && missing.All(node => said.Contains($"\"{node.Name}\"")));
    }

    private static async Task AssertReadsStaleAsync(RunningNode survivor)
    {
        await Wait.UntilAsync(async () =>
        {
            var stale = await survivor.GetAsync("/key/kept?level=stale");
            Assert.Equal("{\"kept\":\"1\"}", stale.Text);
            return stale.Header("Quorate-Age-Ms") is { } age && long.Parse(age) > 0;
        });
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await survivor.GetAsync("/health")).Status);
        Assert.Equal("", (await survivor.GetAsync("/status")).Json.GetProperty("leader").GetProperty("id").GetString());
    }
}
