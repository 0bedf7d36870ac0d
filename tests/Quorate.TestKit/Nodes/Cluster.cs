using System.Diagnostics;
using System.Net.Security;
using Grpc.Net.Client;

namespace Quorate.TestKit;

/// <summary>
/// Real nodes on loopback. Disposing it kills those that are still running, and throws if one has exited unexpectedly.
/// </summary>
public sealed class Cluster : IAsyncDisposable
{
    private readonly string _folder;
    private readonly int _portBase;
    private readonly Build _build;
    private readonly IReadOnlyList<ClusterNode> _initialNodes;
    private volatile IReadOnlyList<ClusterNode> _nodes;
    private readonly List<ClusterNode> _made = [];

    /// <summary>Each node takes ten ports. With certificates, clients and peers use mutual TLS.</summary>
    public Cluster(string folder, int portBase, int nodes, Build build, Certificates? certificates = null)
    {
        (_folder, _portBase, _build, Certificates) = (folder, portBase, build, certificates);
        Client = new Client(TimeSpan.FromSeconds(15), certificates?.ClientOptions());
        _nodes = _initialNodes = [.. Enumerable.Range(0, nodes).Select(_ => MakeSpare())];
    }

    /// <summary>The current members. The list is replaced, never modified.</summary>
    public IReadOnlyList<ClusterNode> Nodes => _nodes;

    /// <summary>The members, former members and spares.</summary>
    public IReadOnlyList<ClusterNode> AllNodes => _made;

    public Client Client { get; }

    /// <summary>Null for a plaintext cluster.</summary>
    public Certificates? Certificates { get; }

    /// <summary>More flags for every node that is started from now on.</summary>
    public IReadOnlyList<string> Flags { get; set; } = [];

    /// <summary>How often its nodes were killed or paused. Disposal does not count.</summary>
    public int Faults => _made.Sum(node => node.Faults);

    /// <summary>How many of the <see cref="Faults"/> a recorded history has covered.</summary>
    public int VerifiedFaults { get; set; }

    public string Urls => string.Join(',', Nodes.Select(node =>
        Certificates is null ? $"127.0.0.1:{node.ClientPort}" : node.Url));

    /// <summary>Processor time of all nodes so far.</summary>
    public TimeSpan ProcessorTime => Nodes.Aggregate(TimeSpan.Zero, (sum, node) => sum + node.ProcessorTime);

    public ChildProcess Start(ClusterNode node, params string[] flags) => node.Start(
    [
        "--initial-cluster", string.Join(',', _initialNodes.Select(member => $"{member.Name}={member.PeerUrl}")),
        .. Certificates?.FlagsFor(node.Name) ?? [], .. Flags, .. flags,
    ]);

    /// <summary>A gRPC channel to one node, with a connection of its own.</summary>
    public GrpcChannel OpenChannel(ClusterNode node, SslClientAuthenticationOptions? tls = null) =>
        GrpcChannel.ForAddress(node.Url, new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler
            {
                SslOptions = tls ?? Certificates?.ClientOptions() ?? new(),
                UseProxy = false,
            },
            DisposeHttpClient = true,
        });

    /// <summary>Creates another node without starting it. It is killed with the cluster.</summary>
    public ClusterNode MakeSpare()
    {
        var (port, scheme) = (_portBase + (10 * _made.Count), Certificates is null ? "http" : "https");
        _made.Add(new ClusterNode($"n{_made.Count + 1}", port, port + 1, _folder, _build, scheme));
        return _made[^1];
    }

    /// <summary>Starts one more node, which belongs to no cluster until it is added.</summary>
    public async Task<ClusterNode> StartSpareAsync()
    {
        var node = MakeSpare();
        node.Start(["--initial-cluster-state", "existing", .. Flags]);
        await WaitForStatusAsync(node);
        return node;
    }

    /// <summary>Returns a node's status as soon as it responds.</summary>
    public async Task<NodeStatus> WaitForStatusAsync(ClusterNode node)
    {
        NodeStatus? status = null;
        await WaitAsync($"status of {node.Name}", TimeSpan.FromMinutes(1),
            async () => (status = await Client.StatusAsync(node.Url)) is not null);
        return status!;
    }

    /// <summary>Updates the node list after a member was added, removed or replaced.</summary>
    public void Replace(ClusterNode? gone, ClusterNode? come) =>
        _nodes = [.. _nodes.Where(node => node != gone), .. come is null ? Array.Empty<ClusterNode>() : [come]];

    /// <summary>Starts all nodes that are not running and waits until one leads.</summary>
    public async Task<ClusterNode> StartAllAsync(TimeSpan? limit = null)
    {
        foreach (var node in Nodes.Where(node => !node.IsRunning))
        {
            Start(node);
        }

        return await WaitForLeaderAsync(limit ?? TimeSpan.FromMinutes(2));
    }

    /// <summary>Stops all nodes gracefully. Returns false if any did not exit cleanly.</summary>
    public async Task<bool> StopAllAsync() =>
        (await Task.WhenAll(Nodes.Select(node => node.StopAsync()))).All(well => well);

    /// <summary>Sends SIGKILL to all nodes within microseconds.</summary>
    public void KillAll() => _made.ForEach(node => node.Kill());

    /// <summary>Kills all nodes and waits until they have exited.</summary>
    public Task KillAllAsync()
    {
        KillAll();
        return Task.WhenAll(_made.Select(node => node.WaitForEndAsync()));
    }

    /// <summary>Waits for a leader that accepts writes.</summary>
    public async Task<ClusterNode> WaitForLeaderAsync(TimeSpan limit)
    {
        ClusterNode? leader = null;
        await WaitAsync("leader", limit, async () =>
        {
            foreach (var node in Nodes.Where(node => node.IsRunning))
            {
                if (await Client.StatusAsync(node.Url) is { IsLeader: true }
                    && await Client.PutAsync(node.Url, "leads", node.Name) == Outcome.Acknowledged)
                {
                    leader = node;
                    return true;
                }
            }

            return false;
        });
        return leader!;
    }

    /// <summary>Waits until every node reports that it is healthy. Fails at once if one has exited.</summary>
    public Task WaitForHealthAsync(TimeSpan limit) => WaitAsync("health", limit, async () =>
    {
        if (Nodes.FirstOrDefault(node => !node.IsRunning) is { } exited)
        {
            await exited.WaitForEndAsync();
            var log = string.Join('\n', exited.ReadLog().TakeLast(3));
            throw new InvalidOperationException($"{exited.Name} has exited. Its log ends with:\n{log}");
        }

        foreach (var node in Nodes)
        {
            if (!await Client.IsHealthyAsync(node.Url))
            {
                return false;
            }
        }

        return true;
    });

    /// <summary>Waits until a node's applied index is within 100 entries of the leader's commit index.</summary>
    public Task WaitForCaughtUpAsync(ClusterNode node, ClusterNode leader, TimeSpan limit) =>
        WaitAsync("caught-up node", limit, async () =>
        {
            var ahead = await Client.StatusAsync(leader.Url);
            var behind = await Client.StatusAsync(node.Url);
            return ahead is not null && behind is not null && behind.Applied + 100 >= ahead.Commit;
        });

    /// <summary>
    /// Writes large values, and waits until the node has trimmed the given index from its log. Trimming also requires
    /// several thousand newer entries, which the caller must write concurrently.
    /// </summary>
    public Task WriteUntilTrimmedAsync(ClusterNode node, long index, TimeSpan limit)
    {
        var written = 0;
        return WaitAsync($"trimmed log on {node.Name}", limit, async () =>
        {
            // 70 values of 500 kB fill two WAL segments.
            if (written < 70 && await Client.PutAsync(node.Url, $"large-{written % 50}", new string('x', 500_000))
                == Outcome.Acknowledged)
            {
                written++;
            }

            return written == 70 && await Client.StatusAsync(node.Url) is { } status && status.First > index;
        });
    }

    /// <summary>
    /// Waits until all nodes have applied the same entry, and returns whether their hashes agree there.
    /// </summary>
    public async Task<bool> HashesAgreeAsync(TimeSpan limit)
    {
        IReadOnlyList<NodeStatus?> statuses = [];
        await WaitAsync("equal indexes on all nodes", limit, async () =>
        {
            statuses = await Task.WhenAll(Nodes.Select(node => Client.StatusAsync(node.Url)));
            return statuses.All(status => status is not null && status.HashIndex == statuses[0]!.HashIndex);
        });
        return statuses.All(status => status!.Hash == statuses[0]!.Hash);
    }

    /// <summary>Polls a condition until it holds, or throws after the limit.</summary>
    public static Task WaitAsync(string what, TimeSpan limit, Func<bool> holds) =>
        WaitAsync(what, limit, () => Task.FromResult(holds()));

    /// <summary>Polls an asynchronous condition until it holds, or throws after the limit.</summary>
    public static async Task WaitAsync(string what, TimeSpan limit, Func<Task<bool>> holds)
    {
        for (var clock = Stopwatch.StartNew(); !await holds();)
        {
            if (clock.Elapsed > limit)
            {
                throw new TimeoutException($"Timed out after {limit.TotalSeconds:F0} s waiting for: {what}");
            }

            await Task.Delay(20);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _made.ForEach(node => node.Terminate());
        await Client.DisposeAsync();
        await Task.WhenAll(_made.Select(static async node =>
        {
            await node.WaitForEndAsync();
            node.ReleaseProcess();
        }));
    }
}
