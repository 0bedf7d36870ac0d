using System.Text;
using Quorate.Node;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>
/// One real node on loopback, with its own ports and temporary directory. Its settings apply each time it starts.
/// Unlike a node of <c>TestCluster</c>, it has real files or a fake disk, and accepts the member's internal settings.
/// </summary>
internal class RunningNode : IAsyncDisposable
{
    /// <summary>Long enough that neither a stalled thread nor a slow fsync changes the leader.</summary>
    public static readonly TimeSpan StableElectionTimeout = TimeSpan.FromSeconds(20);

    private readonly TempFolder _directory = new();
    private volatile QuorateServer? _server;
    private bool _hastensFirstElection = true;

    public RunningNode(string name = "n1")
    {
        (Name, ClientUrl) = (name, $"http://{Ports.TakeAddress()}");
        (ClientUrls, PeerUrls) = ([ClientUrl], [$"http://{Ports.TakeAddress()}"]);
        Client = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false })
        {
            BaseAddress = new Uri(ClientUrl),
            Timeout = TimeSpan.FromMinutes(2),
        };
    }

    public IReadOnlyList<string> ClientUrls { get; set; }

    public IReadOnlyList<string> PeerUrls { get; set; }

    /// <summary>Peer URLs that the node listens on without advertising them.</summary>
    public IReadOnlyList<string> ExtraPeerUrls { get; set; } = [];

    public IReadOnlyList<string> MetricsUrls { get; set; } = [];

    /// <summary>The bootstrap list. The default is a cluster of one.</summary>
    public IReadOnlyList<StartMember> InitialCluster { get => field ?? [new(Name, PeerUrls)]; set; }

    public bool StartsUnconfigured { get; set; }

    public JoinOptions Join { get; set; } = new();

    public TlsOptions ClientTls { get; set; } = new();

    public TlsOptions PeerTls { get; set; } = new();

    public bool InMemory { get; set; }

    /// <summary>Unless this is set, stopping a node that has had a fatal error fails the test.</summary>
    public bool ExpectsFatalError { get; set; }

    /// <summary>The compatibility mode of the HTTP API.</summary>
    public Compat Compat { get; init; }

    /// <summary>
    /// The node's client limits. The memory budget is fixed, so that no test depends on the machine's memory.
    /// </summary>
    public ClientLimits Limits { get; set; } = new() { MemoryBudgetBytes = 8L << 30 };

    public int ConnectionsMax { get; set; } = new ServerOptions().ConnectionsMax;

    public TestLog Log { get; set; } = new();

    /// <summary>The store's quota; null for none.</summary>
    public long? QuotaBytes { get; set; } = 2L << 30;

    /// <summary>The retention; null for the default.</summary>
    public HistoryKept? History { get; set; }

    public bool HasDefaultQuota { get; set; }

    /// <summary>Replaces the memory limit of the process.</summary>
    public long? MemoryLimitBytes { get; set; }

    /// <summary>Log entries between two snapshots.</summary>
    public int SnapshotCount { get; set; } = 100_000;

    public long SnapshotBytesPerSecond { get; set; } = 32 << 20;

    public TimeSpan ScrubRest { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The timeout for requests that do not specify one; null for the default.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    public AuthOptions Auth { get; set; } = new() { BcryptCost = 4 };

    public string? AuditLogFile { get; set; }

    public BackupOptions Backup { get; set; } = new();

    /// <summary>Replaces the file system.</summary>
    public Storage.IFileSystem? Files { get; set; }

    /// <summary>Wraps the peer transport.</summary>
    public Func<IPeerTransport, IPeerTransport>? WrapTransport { get; set; }

    /// <summary>Replaces the member's clock.</summary>
    public TimeProvider? Clock { get; set; }

    public TimeSpan HeartbeatInterval { get; set; } = TimeSpan.FromMilliseconds(100);

    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromSeconds(1);

    public TimeSpan DrainTimeout { get; set; } = new ServerOptions().DrainTimeout;

    public string Name { get; }

    /// <summary>The default client URL, to which <see cref="Client"/> sends its requests.</summary>
    public string ClientUrl { get; }

    /// <summary>The parent of the data directory. It is deleted with the node.</summary>
    public string Root => _directory.Path;

    public QuorateServer? ServerIfRunning => _server;

    public QuorateServer Server => _server ?? throw new InvalidOperationException($"{Name} is not running.");

    public HttpClient Client { get; }

    /// <summary>Creates the initial members of one cluster, without starting them.</summary>
    public static RunningNode[] Cluster(params string[] names)
    {
        var nodes = Array.ConvertAll(names, static name => new RunningNode(name));
        var members = Array.ConvertAll(nodes, static node => new StartMember(node.Name, node.PeerUrls));
        Array.ForEach(nodes, node => node.InitialCluster = members);
        return nodes;
    }

    public static Task DisposeAllAsync(IEnumerable<RunningNode> nodes) =>
        Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));

    /// <summary>Starts the nodes of a cluster, and waits until all are ready with the first one as leader.</summary>
    public static async Task StartWithStableLeaderAsync(RunningNode[] nodes, TimeSpan? electionTimeout = null)
    {
        foreach (var node in nodes)
        {
            node.ElectionTimeout = electionTimeout ?? StableElectionTimeout;
            node._hastensFirstElection = node == nodes[0];
        }

        await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
        await Wait.UntilAsync(async () =>
        {
            // Retry the election, because peers that are still bootstrapping drop pre-vote requests. Do not retry while
            // the node is a candidate: a new election would discard the votes that are waiting for an fsync.
            var first = nodes[0].Server.Member;
            if (first.Raft.Role is not (Raft.RaftRole.Candidate or Raft.RaftRole.Leader))
            {
                await first.ForceElectionAsync(StableElectionTimeout);
            }

            return nodes.All(node => node.Server.Ready.IsCompleted && node.Server.Member.Raft.Leader == first.Self);
        });
    }

    /// <summary>Host and port of its Raft listener.</summary>
    public string PeerAddress => new Uri(PeerUrls[0]).Authority;

    public ServerOptions ServerOptions => new()
    {
        ListenClientUrls = ClientUrls,
        ListenPeerUrls = [.. PeerUrls, .. ExtraPeerUrls],
        ListenMetricsUrls = MetricsUrls,
        ClientTls = ClientTls,
        PeerTls = PeerTls,
        Join = Join,
        Compat = Compat,
        ProcessLimitBytes = MemoryLimitBytes,
        AuditLogFile = AuditLogFile,
        Backup = Backup,
        Files = Files,
        Clock = Clock,
        WrapTransport = WrapTransport,
        Limits = Limits,
        Auth = Auth,
        ConnectionsMax = ConnectionsMax,
        RequestTimeout = RequestTimeout,
        DrainTimeout = DrainTimeout,
    };

    public MemberOptions MemberOptions => new()
    {
        Name = Name,
        DataDirectory = Path.Combine(Root, Name),
        InMemory = InMemory,
        InitialCluster = InitialCluster,
        StartsUnconfigured = StartsUnconfigured,
        AdvertisePeerUrls = PeerUrls,
        AdvertiseClientUrls = ClientUrls,
        QuotaBytes = QuotaBytes,
        History = History ?? new HistoryKept(TimeSpan.FromHours(1)),
        HasDefaultHistory = History is null,
        HasDefaultQuota = HasDefaultQuota,
        SnapshotCount = SnapshotCount,
        SnapshotBytesPerSecond = SnapshotBytesPerSecond,
        ScrubRest = ScrubRest,
        HeartbeatInterval = HeartbeatInterval,
        ElectionTimeout = ElectionTimeout,
        HastensFirstElection = _hastensFirstElection,
    };

    public Task StartAsync() => StartAsync(ServerOptions, MemberOptions);

    /// <summary>Starts the node with options that its properties cannot express.</summary>
    public async Task StartAsync(ServerOptions options, MemberOptions settings) =>
        _server = await QuorateServer.StartAsync(options, settings, Log, meters: null, CancellationToken.None);

    public async Task StopAsync()
    {
        if (_server is { } server)
        {
            await server.StopAsync();
            _server = null;
            if (!ExpectsFatalError)
            {
                Crashes.ThrowIfFatal(Log);
            }
        }
    }

    public async Task<Answer> SendAsync(HttpMethod method, string target, byte[]? body = null)
    {
        using var request = new HttpRequestMessage(method, target);
        request.Content = body is null ? null : new ByteArrayContent(body);
        using var response = await Client.SendAsync(request);
        return await Answer.ReadAsync(response);
    }

    public Task<Answer> GetAsync(string target) => SendAsync(HttpMethod.Get, target);

    public Task<Answer> PostAsync(string target, string body) =>
        SendAsync(HttpMethod.Post, target, Encoding.UTF8.GetBytes(body));

    public async ValueTask DisposeAsync()
    {
        if (ElectionTimeout == StableElectionTimeout && _server is { } server)
        {
            // A graceful stop could try to transfer leadership to a member that has already stopped, and would then
            // wait for an election timeout.
            await server.StopAsync("the test", isGraceful: false);
        }

        await StopAsync();
        Client.Dispose();
        _directory.Dispose();
    }
}
