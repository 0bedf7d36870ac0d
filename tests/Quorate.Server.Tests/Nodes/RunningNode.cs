using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>One real node on loopback, with its own data directory and ports.</summary>
internal sealed class RunningNode(
    string name, string directory, IReadOnlyList<StartMember> cluster, string clientUrl) : IAsyncDisposable
{
    /// <summary>Long enough that neither a stalled thread nor a slow fsync changes the leader.</summary>
    public static readonly TimeSpan StableElectionTimeout = TimeSpan.FromSeconds(20);

    private QuorateServer? _server;
    private bool _hastensFirstElection = true;

    /// <summary>The compatibility mode of the HTTP API.</summary>
    public Compat Compat { get; init; }

    /// <summary>
    /// The node's client limits. The memory budget is fixed, so that no test depends on the machine's memory.
    /// </summary>
    public ClientLimits Limits { get; set; } = new() { MemoryBudgetBytes = 8L << 30 };

    public int ConnectionsMax { get; set; } = new ServerOptions().ConnectionsMax;

    /// <summary>The node's logger factory.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    /// <summary>The store's quota; null for none.</summary>
    public long? QuotaBytes { get; set; } = 2L << 30;

    /// <summary>The retention; null for the default.</summary>
    public HistoryKept? History { get; set; }

    public bool HasDefaultQuota { get; set; }

    /// <summary>Replaces the memory limit of the process.</summary>
    public long? MemoryLimitBytes { get; set; }

    /// <summary>Log entries between two snapshots.</summary>
    public int SnapshotCount { get; set; } = 100_000;

    public TimeSpan ScrubRest { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The timeout for requests that do not specify one; null for the default.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    public AuthOptions Auth { get; set; } = new() { BcryptCost = 4 };

    public string? AuditLogFile { get; set; }

    public BackupOptions Backup { get; set; } = new();

    /// <summary>Replaces the file system.</summary>
    public Storage.IFileSystem? Files { get; set; }

    /// <summary>Replaces the member's clock.</summary>
    public TimeProvider? Clock { get; set; }

    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromSeconds(1);

    public TimeSpan DrainTimeout { get; set; } = new ServerOptions().DrainTimeout;

    public string Name => name;

    public string ClientUrl => clientUrl;

    public QuorateServer Server => _server ?? throw new InvalidOperationException($"{name} does not run.");

    public HttpClient Client { get; } = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false })
    {
        BaseAddress = new Uri(clientUrl),
        Timeout = TimeSpan.FromMinutes(2),
    };

    public static RunningNode[] Cluster(string directory, params string[] names)
    {
        var ports = Ports.Take(2 * names.Length);
        var members = names.Select((name, at) => new StartMember(name, [$"http://127.0.0.1:{ports[at]}"])).ToArray();
        return [.. names.Select((name, at) => new RunningNode(
            name, Path.Combine(directory, name), members, $"http://127.0.0.1:{ports[names.Length + at]}"))];
    }

    /// <summary>Nodes that know nothing of each other, each a cluster of one when it is started.</summary>
    public static RunningNode[] Lone(string directory, Compat compat, params string[] names)
    {
        var ports = Ports.Take(2 * names.Length);
        return [.. names.Select((name, at) => new RunningNode(
            name,
            Path.Combine(directory, name),
            [new StartMember(name, [$"http://127.0.0.1:{ports[at]}"])],
            $"http://127.0.0.1:{ports[names.Length + at]}")
        {
            Compat = compat,
        })];
    }

    /// <summary>Starts the nodes of a cluster, and waits until all are ready with the first one as leader.</summary>
    public static async Task StartWithStableLeaderAsync(RunningNode[] nodes, TimeSpan? electionTimeout = null)
    {
        foreach (var node in nodes)
        {
            node.ElectionTimeout = electionTimeout ?? StableElectionTimeout;
            node._hastensFirstElection = node == nodes[0];
        }

        await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
        await Eventually.HoldsAsync(async () =>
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
    public string PeerAddress => new Uri(MemberOptions.AdvertisePeerUrls[0]).Authority;

    public ServerOptions ServerOptions => new()
    {
        ListenClientUrls = [clientUrl],
        ListenPeerUrls = cluster.Single(member => member.Name == name).PeerUrls,
        Compat = Compat,
        MemoryLimitBytes = MemoryLimitBytes,
        AuditLogFile = AuditLogFile,
        Backup = Backup,
        Files = Files,
        Clock = Clock,
        Limits = Limits,
        Auth = Auth,
        ConnectionsMax = ConnectionsMax,
        RequestTimeout = RequestTimeout,
        DrainTimeout = DrainTimeout,
    };

    public MemberOptions MemberOptions => new()
    {
        Name = name,
        DataDirectory = directory,
        InitialCluster = cluster,
        AdvertisePeerUrls = cluster.Single(member => member.Name == name).PeerUrls,
        AdvertiseClientUrls = [clientUrl],
        QuotaBytes = QuotaBytes,
        History = History ?? new HistoryKept(TimeSpan.FromHours(1)),
        HasDefaultHistory = History is null,
        HasDefaultQuota = HasDefaultQuota,
        SnapshotCount = SnapshotCount,
        ScrubRest = ScrubRest,
        ElectionTimeout = ElectionTimeout,
        HastensFirstElection = _hastensFirstElection,
    };

    public async Task StartAsync() => _server = await QuorateServer.StartAsync(
        ServerOptions, MemberOptions, Loggers, meters: null, CancellationToken.None);

    public async Task StopAsync()
    {
        if (_server is { } server)
        {
            await server.StopAsync();
            _server = null;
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
    }
}
