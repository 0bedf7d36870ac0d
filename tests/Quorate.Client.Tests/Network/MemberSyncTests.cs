using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;
using Quorate.Server;

namespace Quorate.Client.Tests;

/// <summary>A client knows one member, and learns the others. Each member advertises a link that leads to it.</summary>
public sealed class MemberSyncTests() : ClusterFixture(3)
{
    private const int MembersSynced = 4032, MemberListRejected = 4033;

    private readonly ConcurrentDictionary<string, FaultyLink> _links = [];
    private readonly TestLog _log = new(LogLevel.Trace);

    private string[] Advertised => [.. Cluster.Nodes.Take(3).Select(node => LinkTo(node).Endpoint)];

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await UntilAllAdvertiseAsync();
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _links.Values.ToList().ForEach(static link => link.Dispose());
    }

    [Fact]
    public async Task Lock_watch_and_prefix_survive_the_loss_of_the_only_configured_member()
    {
        await using var client = new QuorateClient(
            $"{Endpoint};AutoSyncInterval=1h;Prefix=shop/;Timeout=1m;LeaderTimeout=1m;ConnectTimeout=1m");
        await UntilUsesAsync(client, [Endpoint, .. Advertised]);
        await using var held = await client.Lock.AcquireAsync("job", new() { TimeToLive = TimeSpan.FromMinutes(1) });
        await using var watch = client.Watch.WatchAsync("k", new() { TellCreated = true }).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());

        await Cluster.Nodes[0].KillAsync();
        await client.Kv.PutAsync("k", "v");

        Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(Wait.Limit));
        Assert.False(held.Lost.IsCancellationRequested);
        Assert.Equal("v", await Cluster.CreateClient(Options() with { Prefix = "shop/" }).Kv.GetStringAsync("k"));
        Assert.Equal([Endpoint], client.Endpoints);
    }

    [Fact]
    public async Task Client_learns_nothing_by_default()
    {
        await using var client = new QuorateClient(SecureNode.Patient(Endpoint));
        await using var syncing = new QuorateClient(Options());
        await client.ConnectAsync();

        await UntilUsesAsync(syncing, [Endpoint, .. Advertised]);

        Assert.Equal([Endpoint], client.EndpointsInUse);
    }

    [Fact]
    public async Task Configured_member_learner_and_removed_member_are_left_out()
    {
        var learner = Cluster.AddNode(Configure);
        await learner.StartAsync();
        await Client.Cluster.AddMemberAsync([learner.PeerUrl], isLearner: true);
        await UntilAllAdvertiseAsync();
        var members = (await Client.Cluster.GetMembersAsync()).Members;
        await using var client = new QuorateClient(Options() with { Endpoints = [Advertised[0]] });
        await UntilUsesAsync(client, Advertised);

        var removed = members.Single(member => member.Name == Cluster.Nodes[2].Name);
        await Wait.UntilAsync(async () =>
            await Record.ExceptionAsync(() => client.Cluster.RemoveMemberAsync(removed.Id)) is null
            || client.EndpointsInUse.Count() == 2);

        await UntilUsesAsync(client, Advertised[..2]);
    }

    [Fact]
    public async Task Calls_do_not_wait_for_advertised_addresses_that_hang()
    {
        _links.Values.ToList().ForEach(static link => link.IsCut = true);
        await using var client = new QuorateClient(Options());
        await Wait.UntilAsync(() => _links.Values.All(static link => link.Held > 0));

        for (var i = 0; i < 50; i++)
        {
            Assert.Equal(Endpoint, (await client.Kv.PutAsync("k", "v")).Header.Endpoint);
        }

        Assert.Equal([Endpoint], client.EndpointsInUse);
    }

    [Fact]
    public async Task Client_returns_to_its_configured_address_when_the_members_become_unreachable()
    {
        var leader = await Cluster.WaitForLeaderAsync();
        var follower = Cluster.Nodes.First(node => node != leader).Endpoint;
        await using var client = new QuorateClient(
            Options() with { Endpoints = [follower], AutoSyncInterval = TimeSpan.FromHours(1) });
        await Wait.UntilAsync(async () => (await client.Kv.GetAsync("k")).Header.Endpoint != follower);

        _links.Values.ToList().ForEach(static link => link.IsCut = true);

        Assert.Equal(follower, (await client.Kv.PutAsync("k", "v")).Header.Endpoint);
    }

    [Fact]
    public async Task Addresses_that_another_cluster_takes_over_get_no_calls_and_no_credentials()
    {
        await using var other = await TestCluster.StartAsync();
        using var service = new FaultyLink(Endpoint);
        await EnableAuthAsync();
        await using var client = new QuorateClient(Options() with
        {
            Endpoints = [service.Endpoint],
            Credentials = ClientCredentials.FromPassword("root", "hunter2"),
            AutoSyncInterval = TimeSpan.FromHours(1),
            LeaderTimeout = TimeSpan.Zero,
        });
        await UntilUsesAsync(client, [service.Endpoint, .. Advertised]);

        var sent = new ConcurrentQueue<string>();
        service.Dispose();
        foreach (var link in _links.Values)
        {
            link.CreateStallRule = () => piece =>
            {
                sent.Enqueue(Encoding.Latin1.GetString(piece));
                return false;
            };
            link.Reconnect(other.Endpoints[0]);
        }

        await Wait.UntilAsync(async () =>
        {
            var error = await Assert.ThrowsAsync<QuorateException>(() => client.Kv.GetAsync("secret-key"));
            return error.Message.Contains("belongs to another cluster", StringComparison.Ordinal);
        });
        await Assert.ThrowsAsync<QuorateException>(() => client.Admin.GetStatusAsync());
        Assert.NotEmpty(sent);
        Assert.DoesNotMatch("(?i)secret-key|hunter2|token|authorization", string.Concat(sent));
    }

    [Fact]
    public async Task Client_follows_its_configured_address_to_another_cluster()
    {
        await using var other = await TestCluster.StartAsync();
        using var service = new FaultyLink(Endpoint);
        await using var client = new QuorateClient(Options() with { Endpoints = [service.Endpoint] });
        await UntilUsesAsync(client, [service.Endpoint, .. Advertised]);

        service.Reconnect(other.Endpoints[0]);

        await UntilUsesAsync(client, [service.Endpoint]);
    }

    [Fact]
    public async Task Rejected_member_list_is_logged()
    {
        await EnableAuthAsync();
        await using var client = new QuorateClient(Options());

        await Wait.UntilAsync(() => _log.Records.Any(static one => one.Id == MemberListRejected));

        Assert.DoesNotContain(_log.Records, static one => one.Id == MembersSynced);
        Assert.Equal([Endpoint], client.EndpointsInUse);
    }

    protected override void Configure(EmbeddedNodeOptions node)
    {
        var target = Cluster.Nodes.Single(one => one.Name == node.Name).Endpoint;
        node.AdvertiseClientUrls = [$"http://{_links.GetOrAdd(node.Name!, _ => new(target)).Endpoint}"];
        node.Auth = new() { BcryptCost = 4 };
    }

    private static Task UntilUsesAsync(QuorateClient client, string[] endpoints) =>
        Wait.UntilAsync(() => client.EndpointsInUse.Order().SequenceEqual(endpoints.Order()));

    private Task UntilAllAdvertiseAsync() => Wait.UntilAsync(async () =>
        (await Client.Cluster.GetMembersAsync()).Members.All(static member => member.ClientUrls.Count > 0));

    private FaultyLink LinkTo(TestNode node) => _links[node.Name];

    private QuorateClientOptions Options() => SecureNode.Patient(Endpoint) with
    {
        AutoSyncInterval = TimeSpan.FromMilliseconds(100),
        LoggerFactory = _log,
    };

    private async Task EnableAuthAsync()
    {
        await Client.Auth.AddUserAsync("root", "hunter2");
        await Client.Auth.GrantRoleAsync("root", "root");
        await Client.Auth.EnableAsync();
    }
}
