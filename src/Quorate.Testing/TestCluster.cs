using Quorate.Client;
using Quorate.Raft;
using Quorate.Server;

namespace Quorate.Testing;

/// <summary>
/// A cluster of real Quorate nodes in the current process, on free loopback ports and with its data in memory. Any
/// number of clusters can run in parallel.
/// </summary>
public sealed class TestCluster : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMilliseconds(500);

    private readonly List<TestNode> _nodes = [];
    private readonly List<QuorateClient> _clients = [];
    private readonly Lazy<QuorateClient> _client;
    private bool _isDisposed;

    /// <summary>Creates an empty cluster, for tests that configure each node with <see cref="AddNode"/>.</summary>
    /// <param name="options">The cluster options, or <see langword="null"/> for the defaults.</param>
    public TestCluster(TestClusterOptions? options = null)
    {
        Options = options ?? new TestClusterOptions();
        Nodes = _nodes.AsReadOnly();
        _client = new(() => CreateClient());
    }

    /// <summary>Gets all nodes, including those that are stopped.</summary>
    public IReadOnlyList<TestNode> Nodes { get; }

    /// <summary>Gets the client addresses of all nodes, as <c>127.0.0.1:port</c>.</summary>
    public IReadOnlyList<string> Endpoints => [.. _nodes.Select(static node => node.Endpoint)];

    /// <summary>Gets the <see cref="Endpoints"/>, separated by commas.</summary>
    public string ConnectionString => string.Join(',', Endpoints);

    /// <summary>Gets a shared client that connects to all nodes. The cluster disposes it.</summary>
    public QuorateClient Client => _client.Value;

    internal TestClusterOptions Options { get; }

    internal TestNetwork Network { get; } = new();

    /// <summary>The nodes that existed when the first one started.</summary>
    internal TestNode[] InitialNodes => field ??= [.. _nodes];

    internal string Token { get; } = Guid.NewGuid().ToString("N");

    /// <summary>Starts a cluster, and waits until every node serves linearizable reads.</summary>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="options">The cluster options, or <see langword="null"/> for the defaults.</param>
    /// <param name="cancellationToken">A token that cancels startup.</param>
    /// <exception cref="TimeoutException">The nodes were not ready in time.</exception>
    public static async Task<TestCluster> StartAsync(
        int nodes = 1, TestClusterOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var cluster = new TestCluster(options);
        try
        {
            for (var number = 1; number <= nodes; number++)
            {
                cluster.AddNode();
            }

            await cluster.StartNodesAsync(cancellationToken).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Adds a stopped node. The nodes that are added before the first one starts are the initial members. A node that
    /// is added later starts unconfigured, and waits for a client to add its <see cref="TestNode.PeerUrl"/>.
    /// </summary>
    /// <param name="configure">
    /// A callback that changes the node's options each time it starts. It runs last, so it can also replace the URLs
    /// and the storage.
    /// </param>
    public TestNode AddNode(Action<EmbeddedNodeOptions>? configure = null)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _nodes.Add(new TestNode(this, $"n{_nodes.Count + 1}", configure));
        return _nodes[^1];
    }

    /// <summary>Starts all stopped nodes, and waits until every node serves linearizable reads.</summary>
    /// <param name="cancellationToken">A token that cancels startup.</param>
    /// <exception cref="TimeoutException">The nodes were not ready in time.</exception>
    public async Task StartNodesAsync(CancellationToken cancellationToken = default)
    {
        await Task.WhenAll(_nodes.Select(node => node.StartAsync(cancellationToken))).ConfigureAwait(false);
        await WaitAsync("The nodes were not ready", WaitUntilReadyAsync, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Creates another client that connects to all nodes. The cluster disposes it.</summary>
    /// <param name="options">
    /// The client options, or null for the cluster's defaults. Any endpoints in the options are ignored.
    /// </param>
    public QuorateClient CreateClient(QuorateClientOptions? options = null) => CreateClient(Endpoints, options);

    /// <summary>
    /// Waits for a leader that has a quorum and that every running node on its side of any partition follows.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the wait.</param>
    /// <exception cref="TimeoutException">No such leader was elected in time.</exception>
    public Task<TestNode> WaitForLeaderAsync(CancellationToken cancellationToken = default) =>
        WaitAsync("No leader was elected", FindLeaderAsync, cancellationToken);

    /// <summary>
    /// Cuts the specified nodes off from all others until <see cref="Heal"/> is called. They still reach each other,
    /// and clients still reach every node. Each call adds another partition.
    /// </summary>
    /// <param name="nodes">The nodes on one side of the partition.</param>
    public void Partition(params TestNode[] nodes)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        if (nodes.Length == 0 || !nodes.All(_nodes.Contains))
        {
            throw new ArgumentException("Specify one or more nodes of this cluster.", nameof(nodes));
        }

        Network.Partition(nodes.Select(static node => node.PeerUrl));
    }

    /// <summary>Removes all partitions. The nodes reconnect in the background.</summary>
    public void Heal() => Network.Heal();

    /// <summary>Disposes the clients, stops the nodes and frees their ports and data.</summary>
    public async ValueTask DisposeAsync()
    {
        QuorateClient[] clients;
        lock (_clients)
        {
            (_isDisposed, clients) = (true, [.. _clients]);
        }

        try
        {
            Heal();
            await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
        finally
        {
            await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync())).ConfigureAwait(false);
        }
    }

    internal QuorateClient CreateClient(IReadOnlyList<string> endpoints, QuorateClientOptions? options)
    {
        lock (_clients)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _clients.Add(new QuorateClient((options ?? Options.Client) with { Endpoints = endpoints }));
            return _clients[^1];
        }
    }

    private async Task<TestNode> WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_nodes.Select(static node => node.Ready)).WaitAsync(cancellationToken).ConfigureAwait(false);
        return await FindLeaderAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task<TestNode> FindLeaderAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            foreach (var node in _nodes.Where(IsFollowed))
            {
                if (await node.CanReadAsync(ReadTimeout).ConfigureAwait(false) && IsFollowed(node))
                {
                    return node;
                }
            }

            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    private bool IsFollowed(TestNode leader) =>
        leader.Raft is { Role: RaftRole.Leader } status && _nodes.All(node =>
            node.Raft is not { } other || other.Leader == status.Self || !status.Config.Contains(other.Self)
            || !Network.Connects(leader.PeerUrl, node.PeerUrl));

    private async Task<TestNode> WaitAsync(
        string failure, Func<CancellationToken, Task<TestNode>> wait, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Options.WaitTimeout);
        try
        {
            return await wait(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            var states = _nodes.Select(static node => $"{node.Name}: {node.Raft?.Role.ToString() ?? "stopped"}");
            throw new TimeoutException(
                $"{failure} within {Options.WaitTimeout.TotalSeconds:0.#} s ({string.Join(", ", states)}). "
                + "A majority of the nodes must be running and connected.");
        }
    }
}
