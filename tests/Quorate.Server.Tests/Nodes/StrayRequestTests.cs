using System.Net;
using System.Text.Json;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>
/// Quorate emulates the APIs of other stores, such as raftdb. These tests send requests that broke those stores, and
/// check that real Quorate nodes are unharmed.
/// </summary>
[Trait("Tier", "Extended")]
public sealed class StrayRequestTests : IAsyncLifetime
{
    private readonly List<RunningNode> _nodes = [];
    private readonly string _closed = Ports.TakeAddress();
    private TimeSpan _electionTimeout = RunningNode.StableElectionTimeout;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => RunningNode.DisposeAllAsync(_nodes);

    [Fact]
    public async Task Writing_a_key_named_after_the_leader_does_not_change_where_followers_redirect()
    {
        var (first, second, _) = await JoinedAsync(Compat.Raftdb);
        var body = $$"""{"{{first.Name}}":"evil.example:80","n0":"evil.example:80"}""";
        var written = await first.PostAsync("/key", body);

        var redirected = await second.PostAsync("/key", """{"a":"1"}""");
        await first.SendAsync(HttpMethod.Delete, $"/key/{first.Name}");
        var still = await second.PostAsync("/key", """{"a":"1"}""");

        Assert.Equal(HttpStatusCode.OK, written.Status);
        Assert.Equal(HttpStatusCode.TemporaryRedirect, redirected.Status);
        Assert.Equal($"{first.ClientUrl}/key", redirected.Header("Location"));
        Assert.Equal(HttpStatusCode.TemporaryRedirect, still.Status);
    }

    [Fact]
    public async Task Invalid_join_requests_neither_change_a_member_address_nor_evict_the_leader()
    {
        var (first, second, third) = await JoinedAsync(Compat.None);

        var moved = await first.PostAsync("/join?x", "");
        var dead = await first.PostAsync("/join", $$"""{"id":"n2","addr":"{{_closed}}"}""");
        var evicting = await first.PostAsync("/join", $$"""{"id":"n9","addr":"{{first.PeerAddress}}"}""");
        var swapped = await second.PostAsync("/join", $$"""{"id":"n1","addr":"{{third.PeerAddress}}"}""");

        Assert.Equal(HttpStatusCode.BadRequest, moved.Status);
        Assert.Equal("unreachable", Failure(dead));
        Assert.Equal(HttpStatusCode.Conflict, evicting.Status);
        Assert.Equal(HttpStatusCode.Conflict, swapped.Status);
        await ServesAsync(third);
        Assert.Equal(["n1", "n2", "n3"], await VotersAsync(second));
    }

    [Fact]
    public async Task Single_node_cluster_joins_another_only_if_it_has_no_data()
    {
        var nodes = await StartLoneAsync(Compat.Balsa, "n1", "n2", "n3");
        await ServesAsync(nodes[2]);
        var port = nodes[1].PeerAddress.Split(':')[1];
        var ownPort = nodes[2].PeerAddress.Split(':')[1];

        var empty = await nodes[0].GetAsync($"/join?nodeId=n2&raftPort={port}");
        var full = await nodes[0].GetAsync($"/join?nodeId=n3&raftPort={ownPort}");

        Assert.Equal(HttpStatusCode.OK, empty.Status);
        Assert.Equal((HttpStatusCode.Conflict, "has_data"), (full.Status, full.Code));
        await IsAsync(nodes[1], "member");
        await ServesAsync(nodes[0]);
        Assert.Equal("alone_with_data", await StateAsync(nodes[2]));
        Assert.NotEqual(await ClusterOfAsync(nodes[0]), await ClusterOfAsync(nodes[2]));
        Assert.Equal(await ClusterOfAsync(nodes[0]), await ClusterOfAsync(nodes[1]));
    }

    [Fact]
    public async Task Non_numeric_port_does_not_crash_the_node()
    {
        var nodes = await StartLoneAsync(Compat.Balsa, "n1");

        var answer = await nodes[0].GetAsync("/join?nodeId=n2&raftPort=abc");

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        await ServesAsync(nodes[0]);
    }

    [Fact]
    public async Task Single_node_keeps_its_quorum_when_asked_to_add_an_unreachable_member()
    {
        var nodes = await StartLoneAsync(Compat.None, "n1");

        var added = await nodes[0].PostAsync("/members?timeout=5s", $$"""{"name":"n2","address":"{{_closed}}"}""");
        var announced = await nodes[0].PostAsync("/members", $$"""{"announce":true,"address":"{{_closed}}"}""");

        Assert.Equal("unreachable", Failure(added));
        Assert.Equal(HttpStatusCode.OK, announced.Status);
        await ServesAsync(nodes[0]);
        Assert.Equal(["n1"], await VotersAsync(nodes[0]));

        var id = announced.Json.GetProperty("member").GetProperty("id").GetString();
        var removed = await nodes[0].SendAsync(HttpMethod.Delete, $"/members/{id}");
        Assert.Equal(HttpStatusCode.OK, removed.Status);
    }

    [Fact]
    public async Task Sending_a_raftdb_setup_request_twice_forms_one_fault_tolerant_cluster()
    {
        var nodes = await StartLoneAsync(Compat.Raftdb, "node1", "node2", "node3");

        var first = await nodes[0].PostAsync("/setup?timeout=2m", SetupOf(nodes));
        var again = await nodes[0].PostAsync("/setup?timeout=2m", SetupOf(nodes));
        await nodes[0].StopAsync();

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (first.Status, again.Status));
        Assert.Equal("node1", first.Json.GetProperty("alias").GetString());
        var written = await FollowAsync(nodes[1], nodes[2]);
        Assert.Equal(HttpStatusCode.OK, written.Status);
        Assert.Equal(["1", "2", "3"], await VotersAsync(nodes[2]));
    }

    [Fact]
    public async Task Raftdb_setup_request_changes_nothing_while_a_node_is_down_and_succeeds_once_it_is_up()
    {
        var nodes = await StartLoneAsync(Compat.Raftdb, "node1", "node2", "node3");
        await nodes[2].StopAsync();

        var refused = await nodes[0].PostAsync("/setup", SetupOf(nodes));
        var untouched = await StateAsync(nodes[1]);
        await nodes[2].StartAsync();
        var done = await nodes[0].PostAsync("/setup?timeout=2m", SetupOf(nodes));

        Assert.Equal((HttpStatusCode.Conflict, "alone"), (refused.Status, untouched));
        var results = refused.Json.GetProperty("nodes").EnumerateArray()
            .Select(node => node.GetProperty("result").GetString());
        Assert.Equal(["ready", "failed"], results);
        Assert.True(done.Status == HttpStatusCode.OK, done.Text);
    }

    [Theory]
    [InlineData("\"clientIds\":[\"2\",\"3\"]", "\"clientIds\":[\"2\"]", "must have the same length")]
    [InlineData("\"clientIds\":[\"2\",\"3\"]", "\"clientIds\":[\"2\",\"2\"]", "duplicate")]
    [InlineData("\"leaderId\":\"1\"", "\"leaderId\":\"2\"", "duplicate")]
    [InlineData("\"leaderRaftAddr\":\"", "\"leaderRaftAddr\":\"CLOSED\",\"x\":\"", "leaderRaftAddr")]
    public async Task Inconsistent_raftdb_setup_request_is_rejected_and_forms_no_cluster(
        string right, string wrong, string words)
    {
        var nodes = await StartLoneAsync(Compat.Raftdb, "node1", "node2", "node3");

        var body = SetupOf(nodes).Replace(right, wrong).Replace("CLOSED", _closed);
        var answer = await nodes[0].PostAsync("/setup", body);

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        Assert.Contains(words, answer.Message, StringComparison.Ordinal);
        foreach (var node in nodes)
        {
            Assert.Equal("alone", await StateAsync(node));
        }
    }

    [Fact]
    public async Task Cluster_shutdown_stops_the_running_nodes_even_if_one_node_is_already_down()
    {
        // The leader may spend one election timeout trying to transfer leadership to a member that is also stopping.
        _electionTimeout = TimeSpan.FromSeconds(1);
        var (first, second, third) = await JoinedAsync(Compat.None);
        await third.StopAsync();

        var answer = await first.PostAsync("/shutdown", "");

        var results = answer.Json.GetProperty("nodes").EnumerateArray().ToDictionary(
            node => node.GetProperty("id").GetString()!, node => node.GetProperty("result").GetString());
        Assert.Equal(("ok", "ok", "gone"), (results["n1"], results["n2"], results["n3"]));
        await first.Server.Stopped.WaitAsync(TimeSpan.FromMinutes(1));
        await second.Server.Stopped.WaitAsync(TimeSpan.FromMinutes(1));
    }

    private async Task<RunningNode[]> StartLoneAsync(Compat compat, params string[] names)
    {
        var nodes = Array.ConvertAll(
            names, name => new RunningNode(name) { Compat = compat, ElectionTimeout = _electionTimeout });
        _nodes.AddRange(nodes);
        await Task.WhenAll(nodes.Select(node => node.StartAsync()));
        foreach (var node in nodes)
        {
            await Wait.UntilAsync(async () => (await node.GetAsync("/readyz")).Status == HttpStatusCode.OK);
        }

        return nodes;
    }

    // Starts three standalone nodes, joins the last two to the first, and waits until all are voters.
    private async Task<(RunningNode First, RunningNode Second, RunningNode Third)> JoinedAsync(Compat compat)
    {
        var nodes = await StartLoneAsync(compat, "n1", "n2", "n3");
        foreach (var node in nodes[1..])
        {
            var body = $$"""{"id":"{{node.Name}}","addr":"{{node.PeerAddress}}"}""";
            Assert.Equal(HttpStatusCode.OK, (await nodes[0].PostAsync("/join", body)).Status);
            await Wait.UntilAsync(async () => (await VotersAsync(nodes[0])).Contains(node.Name));
        }

        foreach (var node in nodes)
        {
            await Wait.UntilAsync(async () => (await node.GetAsync("/readyz")).Status == HttpStatusCode.OK);
        }

        return (nodes[0], nodes[1], nodes[2]);
    }

    private static string SetupOf(RunningNode[] nodes)
    {
        var clients = nodes.Select(node => new Uri(node.ClientUrl).Authority).ToArray();
        return $$"""
            {"leaderAddr":"{{clients[0]}}","leaderRaftAddr":"{{nodes[0].PeerAddress}}","leaderId":"1",
             "clientAddrs":["{{clients[1]}}","{{clients[2]}}"],
             "clientRaftAddrs":["{{nodes[1].PeerAddress}}","{{nodes[2].PeerAddress}}"],"clientIds":["2","3"]}
            """;
    }

    // Sends a write to `one`. If the response is a redirect, sends the write to `other`.
    private static async Task<Answer> FollowAsync(RunningNode one, RunningNode other)
    {
        var answer = await one.PostAsync("/key?wait=1m", """{"after":"1"}""");
        return answer.Status == HttpStatusCode.TemporaryRedirect
            ? await other.PostAsync("/key?wait=1m", """{"after":"1"}""")
            : answer;
    }

    private static async Task ServesAsync(RunningNode node) =>
        Assert.Equal(HttpStatusCode.OK, (await node.PostAsync("/key?wait=1m", """{"serves":"1"}""")).Status);

    private static Task IsAsync(RunningNode node, string state) =>
        Wait.UntilAsync(async () => await StateAsync(node) == state);

    private static async Task<string?> StateAsync(RunningNode node) =>
        (await node.GetAsync("/status")).Json.GetProperty("nodeState").GetString();

    private static async Task<string?> ClusterOfAsync(RunningNode node) =>
        (await node.GetAsync("/status")).Json.GetProperty("clusterId").GetString();

    private static async Task<string[]> VotersAsync(RunningNode node)
    {
        var members = (await node.GetAsync("/members")).Json.GetProperty("members").EnumerateArray();
        return [.. members.Where(member => member.GetProperty("state").GetString() == "voter")
            .Select(member => member.GetProperty("name").GetString()!)
            .Order(StringComparer.Ordinal)];
    }

    private static string? Failure(Answer answer) =>
        answer.Json.TryGetProperty("refusal", out var word) && word.ValueKind == JsonValueKind.String
            ? word.GetString()
            : null;
}
