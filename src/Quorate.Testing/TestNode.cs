using Quorate.Client;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Testing;

/// <summary>One node of a <see cref="TestCluster"/>. It keeps its ports and its data across restarts.</summary>
public sealed class TestNode
{
    private readonly TestCluster _cluster;
    private readonly Action<EmbeddedNodeOptions>? _configure;
    private readonly ReservedPort _clientPort = new();
    private readonly ReservedPort _peerPort = new();
    private readonly MemoryFileSystem _files = new();
    private readonly string _root = Environment.CurrentDirectory;
    private readonly SemaphoreSlim _changing = new(1, 1);
    private volatile QuorateServer? _server;
    private bool _isDisposed;

    internal TestNode(TestCluster cluster, string name, Action<EmbeddedNodeOptions>? configure) =>
        (_cluster, Name, _configure) = (cluster, name, configure);

    /// <summary>Gets the member name: <c>n1</c>, <c>n2</c> and so on.</summary>
    public string Name { get; }

    /// <summary>Gets the client address, as <c>127.0.0.1:port</c>.</summary>
    public string Endpoint => _clientPort.EndPoint.ToString();

    /// <summary>Gets the client address as a URL, for HTTP clients and gRPC channels.</summary>
    public Uri Url => new(_clientPort.Url);

    /// <summary>Gets a value indicating whether the node is running. A partitioned node is still running.</summary>
    public bool IsRunning => _server is { Stopped.IsCompleted: false };

    /// <summary>Gets the URL at which the other nodes connect to this one.</summary>
    public string PeerUrl => _peerPort.Url;

    /// <summary>Gets the running server. Each startup creates a new one.</summary>
    /// <exception cref="InvalidOperationException">The node is stopped.</exception>
    public QuorateServer Server => _server ?? throw new InvalidOperationException($"Node {Name} is stopped.");

    internal Task Ready => _server?.Ready ?? Task.CompletedTask;

    internal RaftStatus? Raft => _server is { Stopped.IsCompleted: false } server ? server.Member.Raft : null;

    /// <summary>Creates a client that connects only to this node. The cluster disposes it.</summary>
    /// <param name="options">The client options, whose endpoints are ignored, or the cluster's defaults.</param>
    public QuorateClient CreateClient(QuorateClientOptions? options = null) =>
        _cluster.CreateClient([Endpoint], options);

    /// <summary>
    /// Starts the node with the data that it had when it stopped, unless it is running. It does not wait for a leader.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels startup.</param>
    public Task StartAsync(CancellationToken cancellationToken = default) => ChangeAsync(async () =>
    {
        ObjectDisposedException.ThrowIf(_isDisposed, _cluster);
        if (!IsRunning)
        {
            // Clean up the previous server, which is still set if the node was stopped through its own API.
            await ShutDownAsync(isGraceful: false);
            _server = await StartServerAsync(cancellationToken);
        }
    });

    /// <summary>Stops the node gracefully, as SIGTERM does: a leader first transfers its leadership.</summary>
    public Task StopAsync() => ChangeAsync(() => ShutDownAsync(isGraceful: true));

    /// <summary>
    /// Stops the node as a crash does: its connections close, and the other nodes must notice and elect a leader.
    /// </summary>
    public Task KillAsync() => ChangeAsync(() => ShutDownAsync(isGraceful: false));

    /// <inheritdoc/>
    public override string ToString() => $"{Name} ({Endpoint})";

    /// <summary>Whether a quorum confirms a linearizable read on this node.</summary>
    internal async Task<bool> CanReadAsync(TimeSpan timeout) =>
        _server is { } server && (await server.Member.ReadIndexAsync(timeout).ConfigureAwait(false)).Confirmed;

    internal Task DisposeAsync() => ChangeAsync(async () =>
    {
        _isDisposed = true;
        await ShutDownAsync(isGraceful: false);
        _clientPort.Dispose();
        _peerPort.Dispose();
    });

    // Runs on the thread pool, so that the node's loops do not capture the test framework's synchronization context.
    private Task ChangeAsync(Func<Task> change) => Task.Run(async () =>
    {
        await _changing.WaitAsync();
        try
        {
            await change();
        }
        finally
        {
            _changing.Release();
        }
    });

    private Task<QuorateServer> StartServerAsync(CancellationToken cancellationToken)
    {
        var node = new EmbeddedNodeOptions { Name = Name };
        _cluster.Options.ConfigureNode?.Invoke(node);
        (node.Name, node.InMemory, node.InitialClusterToken) = (Name, true, _cluster.Token);
        node.ListenClientUrls = node.AdvertiseClientUrls = [_clientPort.Url];
        node.ListenPeerUrls = node.AdvertisePeerUrls = [PeerUrl];
        var members = _cluster.InitialNodes.Contains(this) ? _cluster.InitialNodes : [];
        node.InitialCluster = [.. members.Select(static one => new StartMember(one.Name, [one.PeerUrl]))];
        node.StartsUnconfigured |= members.Length == 0;
        _configure?.Invoke(node);
        node.Files = node.InMemory ? _files : null;
        node.WrapTransport = transport => _cluster.Network.Attach(PeerUrl, transport);
        return QuorateServer.StartAsync(
            node.ToServerOptions(_root), node.ToMemberOptions(_root), _cluster.Options.LoggerFactory, meters: null,
            cancellationToken);
    }

    private async Task ShutDownAsync(bool isGraceful)
    {
        if (_server is not { } server)
        {
            return;
        }

        _server = null;
        if (!isGraceful)
        {
            _cluster.Network.Unplug(PeerUrl);
        }

        await server.StopAsync("the test cluster", isGraceful);
    }
}
