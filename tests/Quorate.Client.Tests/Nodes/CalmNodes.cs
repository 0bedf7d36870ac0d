using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server;

namespace Quorate.Client.Tests.Nodes;

/// <summary>Nodes that are started one by one, and whose election timeout outlasts a stalled machine.</summary>
internal sealed class CalmNodes : IAsyncDisposable
{
    private readonly List<IAsyncDisposable> _owned = [];

    /// <summary>What the nodes allow.</summary>
    public ClientLimits Limits { get; init; } = new();

    public static string NewPeerUrl() => $"http://127.0.0.1:{FreePorts.Take(1)[0]}";

    /// <summary>Starts a cluster of one, and waits until it serves.</summary>
    public async Task<CalmNode> StartFirstAsync()
    {
        var url = NewPeerUrl();
        var node = await StartAsync("n1", url, new StartMember("n1", [url]));
        await node.Client.Kv.PutAsync("first", "1");
        return node;
    }

    /// <summary>Starts a node; without a list it waits to be taken in.</summary>
    public async Task<CalmNode> StartAsync(string name, string peerUrl, params StartMember[] list)
    {
        var server = await QuorateServer.StartAsync(
            new ServerOptions
            {
                ListenClientUrls = ["http://127.0.0.1:0"], ListenPeerUrls = [peerUrl], Limits = Limits,
            },
            new MemberOptions
            {
                Name = name,
                DataDirectory = "unused",
                InMemory = true,
                InitialCluster = list,
                StartsUnconfigured = list.Length == 0,
                AdvertisePeerUrls = [peerUrl],
                HeartbeatInterval = TimeSpan.FromMilliseconds(20),
                ElectionTimeout = TimeSpan.FromSeconds(50),
            },
            NullLoggerFactory.Instance,
            meters: null,
            CancellationToken.None);
        _owned.Add(server);
        return new CalmNode(server, NewClient(TestCluster.EndpointOf(server)));
    }

    /// <summary>Starts a node, adds it as a voter, and waits until both know that it votes.</summary>
    public async Task<CalmNode> GrowAsync(CalmNode asked, string name)
    {
        var url = NewPeerUrl();
        var node = await StartAsync(name, url);
        var added = await asked.Client.Cluster.AddMemberAsync([url]);
        await Eventually.HoldsAsync(() => new[] { asked, node }.All(one =>
            one.Raft is { IsChanging: false } raft && raft.Config.IsVoter(new(added.Member.Id))));
        return node;
    }

    /// <summary>A client that asks each endpoint once.</summary>
    public QuorateClient NewClient(params string[] endpoints)
    {
        var patience = TimeSpan.FromMinutes(2);
        var client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = endpoints, CallTimeout = patience, ConnectTimeout = patience, LeaderTimeout = TimeSpan.Zero,
        });
        _owned.Add(client);
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        // A leader that stops would wait an election timeout for a successor that has stopped already.
        var members = _owned.OfType<QuorateServer>().Select(static server => server.Member);
        if (members.FirstOrDefault(static member => member.Raft.Role == RaftRole.Leader) is { } leader)
        {
            foreach (var other in leader.Status().Members.Where(other => other.Id != leader.Self))
            {
                await leader.ChangeAsync(new MemberChange.Remove(other.Id), force: true, TimeSpan.FromMinutes(2));
            }

            await Eventually.HoldsAsync(() => leader.Raft is { IsChanging: false, Config.Voters.Length: 1 });
        }

        foreach (var owned in Enumerable.Reverse(_owned))
        {
            await owned.DisposeAsync();
        }
    }
}

/// <summary>One of them, and a client that knows no other.</summary>
internal sealed record CalmNode(QuorateServer Server, QuorateClient Client)
{
    /// <summary>Safe to read also while the node is being taken in.</summary>
    public RaftStatus Raft => Server.Member.Raft;

    public ulong Id => Raft.Self.Value;

    public string Endpoint => Client.Endpoints[0];
}
