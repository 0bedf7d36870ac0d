using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Tests.Grpc;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Peer;
using Quorate.Storage;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Unusable addresses and names are rejected, and a node that has already stored one keeps running.</summary>
public sealed class UndialableAddressTests
{
    /// <summary>Uri accepts this host name but cannot convert it to ASCII, so it never reaches a resolver.</summary>
    public const string BadHost = "שרת1.invalid";

    private readonly int _port = Ports.Take();

    private string BadUrl => $"http://{BadHost}:{_port}";

    [Fact]
    public async Task Grpc_rejects_a_peer_url_that_cannot_be_dialed()
    {
        await using var node = await StartAsync();
        var cluster = new Protocol.Cluster.ClusterClient(node.Server.CallInvoker);
        var self = node.Server.Member.Self.Value;

        var update = await GrpcNode.RefusalOfAsync(
            cluster.MemberUpdateAsync(new() { ID = self, PeerURLs = { BadUrl } }));
        var add = await GrpcNode.RefusalOfAsync(cluster.MemberAddAsync(new() { PeerURLs = { BadUrl } }));

        Assert.Equal((StatusCode.InvalidArgument, "etcdserver: given member URLs are invalid"), add);
        Assert.Equal(add, update);
        Assert.Equal(node.MemberOptions.AdvertisePeerUrls, node.Server.Member.Status().Members.Single().PeerUrls);
    }

    [Theory]
    [InlineData("POST", "/members", """{"address":"BAD"}""")]
    [InlineData("POST", "/members", """{"peerUrls":["http://BAD"],"announce":true}""")]
    [InlineData("PUT", "/members/n1", """{"address":"BAD","force":true}""")]
    [InlineData("POST", "/members/n1/replace", """{"address":"BAD"}""")]
    [InlineData("POST", "/join", """{"id":"n2","addr":"BAD"}""")]
    [InlineData("POST", "/setup", """{"leaderId":"n1","leaderAddr":"OWN","leaderRaftAddr":"BAD"}""")]
    [InlineData("POST", "/setup", """
        {"leaderId":"n1","leaderAddr":"OWN","leaderRaftAddr":"PEER",
         "clientIds":["n2"],"clientAddrs":["BAD"],"clientRaftAddrs":["FREE"]}
        """)]
    [InlineData("POST", "/setup", """
        {"leaderId":"n1","leaderAddr":"OWN","leaderRaftAddr":"PEER",
         "clientIds":["n2"],"clientAddrs":["FREE"],"clientRaftAddrs":["BAD"]}
        """)]
    public async Task Http_rejects_an_address_that_cannot_be_dialed(string method, string path, string body)
    {
        await using var node = await StartAsync();
        body = body.Replace("BAD", $"{BadHost}:{_port}").Replace("FREE", $"127.0.0.1:{_port}")
            .Replace("OWN", node.ClientUrl).Replace("PEER", node.PeerAddress);

        var answer = await node.SendAsync(HttpMethod.Parse(method), path, Encoding.UTF8.GetBytes(body));

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        Assert.Contains(BadHost, answer.Json.GetProperty("message").GetString());
    }

    [Theory]
    [InlineData("line\nbreak", 1)]
    [InlineData("n", 300)]
    public async Task Node_can_restart_after_rejecting_a_setup_request_with_an_invalid_name(string part, int times)
    {
        await using var node = await StartAsync();
        var leaderId = string.Concat(Enumerable.Repeat(part, times));

        var answer = await node.PostAsync(
            "/setup",
            JsonSerializer.Serialize(new { leaderId, leaderAddr = node.ClientUrl, leaderRaftAddr = node.PeerAddress }));

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        await node.StopAsync();
        await node.StartAsync();
        Assert.Equal("n1", node.Server.Member.Status().Name);
    }

    [Fact]
    public async Task Unconfigured_node_starts_no_cluster_at_an_address_that_cannot_be_dialed()
    {
        await using var node = await StartAsync();
        Assert.Equal(HttpStatusCode.OK, (await node.PostAsync("/init", "")).Status);

        var answer = await node.PostAsync("/members", $$"""{"name":"n1","address":"{{BadUrl}}"}""");

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        Assert.Equal(NodeState.Unconfigured, node.Server.Member.Status().NodeState);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Leader_can_update_or_remove_a_member_whose_stored_url_cannot_be_dialed(bool isAnnounced)
    {
        await using var node = new RunningNode();
        var (moved, removed) = (new NodeId(2), new NodeId(3));
        using var last = new TcpListener(IPAddress.Loopback, 0);
        last.Start();
        MemberInfo[] others =
        [
            new(moved, "", [BadUrl]), new(removed, "", [$"{BadUrl}/"]),
            new(new NodeId(4), "", [$"http://{last.LocalEndpoint}"]),
        ];
        others = Array.ConvertAll(others, other => other with { IsAnnounced = isAnnounced, StaysLearner = true });
        WriteDirectory(node.MemberOptions, others);
        await node.StartAsync();
        var cluster = new Protocol.Cluster.ClusterClient(node.Server.CallInvoker);

        // Wait until the node has tried every bad URL. It dials all members in rounds, so a second connection to the
        // one valid URL shows that a whole round is complete.
        (await last.AcceptSocketAsync().WaitAsync(TcpParts.Patience)).Dispose();
        (await last.AcceptSocketAsync().WaitAsync(TcpParts.Patience)).Dispose();
        Assert.False(node.Server.Stopped.IsCompleted, $"{node.Server.Stopped.Exception}");
        await cluster.MemberUpdateAsync(new() { ID = moved.Value, PeerURLs = { $"http://127.0.0.1:{_port}" } });
        var left = await cluster.MemberRemoveAsync(new() { ID = removed.Value });

        Assert.Equal([1, moved.Value, 4], left.Members.Select(static member => member.ID));
        Assert.Equal([$"http://127.0.0.1:{_port}"], left.Members[1].PeerURLs);
    }

    [Theory]
    [InlineData("http://bücher.invalid:2379", "http://xn--bcher-kva.invalid:2379/key/a?redirect")]
    [InlineData($"http://{BadHost}:2379", null)]
    [InlineData("no url", null)]
    public async Task Redirect_names_only_a_client_url_that_can_be_dialed(string published, string? location)
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Status = FakeMember.StatusOf(leader: FakeMember.Other) with
        {
            Published = FakeMember.Publishing(FakeMember.Other, "n2", published),
        };

        var answer = await api.GetAsync("/key/a?redirect");

        Assert.Equal(
            (location is null ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.TemporaryRedirect, location),
            (answer.Status, answer.Header("Location")));
    }

    [Theory]
    [InlineData("initial cluster URL")]
    [InlineData("advertised peer URL")]
    [InlineData("advertised client URL")]
    [InlineData("listen client URL")]
    [InlineData("join target")]
    public async Task Startup_rejects_an_undialable_address_without_creating_the_data_directory(string setting)
    {
        await using var node = new RunningNode();
        var own = node.PeerUrls[0];
        var options = new ServerOptions
        {
            ListenPeerUrls = [own],
            ListenClientUrls = BadIf("listen client URL"),
            Join = new JoinOptions { Targets = BadIf("join target"), Addresses = [own] },
        };
        var member = new MemberOptions
        {
            Name = "n1",
            DataDirectory = Path.Combine(node.Root, "n1"),
            InitialCluster = [new("n1", [own, .. BadIf("initial cluster URL")])],
            AdvertisePeerUrls = [own, .. BadIf("advertised peer URL")],
            AdvertiseClientUrls = BadIf("advertised client URL"),
        };

        var fault = await Assert.ThrowsAsync<ArgumentException>(() => node.StartAsync(options, member));

        Assert.StartsWith($"{setting} '{BadUrl}'", fault.Message);
        Assert.False(Directory.Exists(member.DataDirectory));

        string[] BadIf(string wanted) => setting == wanted ? [BadUrl] : [];
    }

    // Writes the members directly to the data directory: the API now rejects bad URLs that earlier versions committed.
    private static void WriteDirectory(MemberOptions options, MemberInfo[] others)
    {
        var identity = new DirectoryIdentity(Cluster: 7, new NodeId(1), Directory: 9, options.Name);
        var self = new MemberInfo(identity.Member, options.Name, options.AdvertisePeerUrls) { Directory = 9 };
        var config = new ClusterConfig(
            [self.Id],
            learners: others.Where(static other => !other.IsAnnounced).Select(static other => other.Id).ToArray(),
            attachment: new Roster([self, .. others], []).ToBytes());
        using var machine = new StateMachine(new StateMachineOptions());
        var start = SnapshotStart.Of(machine, NodeStarter.FirstId, config, note: null);
        DataDirectory.Create(new RealFileSystem(), options.DataDirectory, identity, start).Dispose();
    }

    private static async Task<RunningNode> StartAsync()
    {
        var node = new RunningNode();
        await node.StartAsync();
        await Wait.UntilAsync(() => node.Server.Member.Status().NodeState == NodeState.Alone);
        return node;
    }
}
