using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server;

namespace Quorate.Client.Tests.Nodes;

/// <summary>Real nodes on loopback, in this process, that keep everything in memory.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    private readonly List<QuorateServer> _running = [];

    /// <summary>Where they serve clients; also those that have stopped.</summary>
    public required string[] Endpoints { get; init; }

    public IReadOnlyList<QuorateServer> Running => _running;

    /// <summary>Starts nodes and waits until all of them know their leader.</summary>
    public static async Task<TestCluster> StartAsync(int count)
    {
        var ports = FreePorts.Take(2 * count);
        var members = ports[..count].Select((port, at) => new StartMember($"n{at + 1}", [$"http://127.0.0.1:{port}"]));
        StartMember[] all = [.. members];
        var cluster = new TestCluster { Endpoints = [.. ports[count..].Select(port => $"127.0.0.1:{port}")] };
        cluster._running.AddRange(await Task.WhenAll(all.Select((member, at) => QuorateServer.StartAsync(
            new ServerOptions
            {
                ListenClientUrls = [$"http://{cluster.Endpoints[at]}"], ListenPeerUrls = member.PeerUrls,
            },
            new MemberOptions
            {
                Name = member.Name,
                DataDirectory = "unused",
                InMemory = true,
                InitialCluster = all,
                AdvertisePeerUrls = member.PeerUrls,
                AdvertiseClientUrls = [$"http://{cluster.Endpoints[at]}"],
            },
            NullLoggerFactory.Instance,
            meters: null,
            CancellationToken.None))));
        await Eventually.HoldsAsync(() => cluster.Leader is not null);
        return cluster;
    }

    /// <summary>The one that all who run take for the leader; null while they differ.</summary>
    public QuorateServer? Leader
    {
        get
        {
            var leaders = _running.Select(static node => node.Member.Raft.Leader).Distinct().ToArray();
            return leaders is [var leader] && leader != NodeId.None
                ? _running.Find(node => node.Member.Raft.Self == leader)
                : null;
        }
    }

    /// <summary>A client that knows all endpoints.</summary>
    public QuorateClient NewClient() => new(new QuorateClientOptions
    {
        Endpoints = Endpoints,

        // A busy machine is no reason to fail.
        CallTimeout = TimeSpan.FromMinutes(2),
        LeaderTimeout = TimeSpan.FromMinutes(2),
    });

    /// <summary>Where a node serves clients.</summary>
    public static string EndpointOf(QuorateServer node) => new Uri(node.ClientUrls[0]).Authority;

    /// <summary>Stops one for good: it keeps nothing.</summary>
    public async Task StopAsync(QuorateServer node)
    {
        _running.Remove(node);
        await node.DisposeAsync();
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_running.Select(static node => node.DisposeAsync().AsTask()));
}
