using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Nodes;

/// <summary>One real node on loopback: files in a directory of its own, ports that were free.</summary>
internal sealed class RunningNode(
    string name, string directory, IReadOnlyList<StartMember> cluster, string clientUrl) : IAsyncDisposable
{
    private QuorateServer? _server;

    /// <summary>The compatibility mode of the HTTP API.</summary>
    public Compat Compat { get; init; }

    /// <summary>Its limits. The budget is fixed, so that no test depends on the machine's memory.</summary>
    public ClientLimits Limits { get; set; } = new() { MemoryBudgetBytes = 8L << 30 };

    public int ConnectionsMax { get; set; } = new ServerOptions().ConnectionsMax;

    /// <summary>Where it logs to.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    /// <summary>The store's quota; null for none.</summary>
    public long? QuotaBytes { get; set; } = 2L << 30;

    public bool HasDefaultQuota { get; set; }

    /// <summary>Replaces the memory limit of the process.</summary>
    public long? MemoryLimitBytes { get; set; }

    /// <summary>Log entries between two snapshots.</summary>
    public int SnapshotCount { get; set; } = 100_000;

    public TimeSpan ScrubRest { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The time limit of a request that names none; null for the default.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    public AuthOptions Auth { get; set; } = new() { BcryptCost = 4 };

    public string? AuditLogFile { get; set; }

    public BackupOptions Backup { get; set; } = new();

    /// <summary>Replaces the file system.</summary>
    public Storage.IFileSystem? Files { get; set; }

    /// <summary>Replaces the member's clock.</summary>
    public TimeProvider? Clock { get; set; }

    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromSeconds(1);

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
        var ports = FreePorts.Take(2 * names.Length);
        var members = names.Select((name, at) => new StartMember(name, [$"http://127.0.0.1:{ports[at]}"])).ToArray();
        return [.. names.Select((name, at) => new RunningNode(
            name, Path.Combine(directory, name), members, $"http://127.0.0.1:{ports[names.Length + at]}"))];
    }

    /// <summary>Nodes that know nothing of each other, each a cluster of one when it is started.</summary>
    public static RunningNode[] Lone(string directory, Compat compat, params string[] names)
    {
        var ports = FreePorts.Take(2 * names.Length);
        return [.. names.Select((name, at) => new RunningNode(
            name,
            Path.Combine(directory, name),
            [new StartMember(name, [$"http://127.0.0.1:{ports[at]}"])],
            $"http://127.0.0.1:{ports[names.Length + at]}")
        {
            Compat = compat,
        })];
    }

    /// <summary>Starts the nodes of a cluster, and makes the first one its leader.</summary>
    public static async Task StartWithStableLeaderAsync(RunningNode[] nodes)
    {
        // So that an overloaded machine causes no election.
        Array.ForEach(nodes, static node => node.ElectionTimeout = TimeSpan.FromSeconds(20));
        await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
        await Eventually.HoldsAsync(async () =>
        {
            var (member, timeout) = (nodes[0].Server.Member, TimeSpan.FromSeconds(1));
            var leader = nodes.Select(static node => node.Server.Member)
                .FirstOrDefault(static other => other.Raft.Leader == other.Raft.Self);
            if (leader != member)
            {
                await (leader?.TransferLeadershipAsync(member.Raft.Self, timeout)
                    ?? member.ForceElectionAsync(timeout));
            }

            return leader == member && nodes.All(node => node.Server.Member.Raft.Leader == member.Raft.Self);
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
    };

    public MemberOptions MemberOptions => new()
    {
        Name = name,
        DataDirectory = directory,
        InitialCluster = cluster,
        AdvertisePeerUrls = cluster.Single(member => member.Name == name).PeerUrls,
        AdvertiseClientUrls = [clientUrl],
        QuotaBytes = QuotaBytes,
        HasDefaultQuota = HasDefaultQuota,
        SnapshotCount = SnapshotCount,
        ScrubRest = ScrubRest,
        ElectionTimeout = ElectionTimeout,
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
        await StopAsync();
        Client.Dispose();
    }
}
