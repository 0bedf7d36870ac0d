using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>The servers of a soak run: a cluster with all production features on, S3 and a trace collector.</summary>
internal sealed class Deployment : IAsyncDisposable
{
    public const string ClientHost = "clients.test", S3Host = "s3.test", TraceHost = "traces.test";
    public const string BackupUrl = $"s3://{S3Server.Bucket}/soak";
    public const string OldBackupPrefix = "soak/quorate-0000000000000001";
    public const int OldBackups = 1100;
    public const long MemoryLimitBytes = 512 << 20, QuotaBytes = 160 << 20;

    public static readonly TimeSpan BackupInterval = TimeSpan.FromSeconds(8);

    /// <summary>How long anything may take to work again.</summary>
    public static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(60);

    private const int BackupKeyDigits = 64;
    private readonly CheckContext _context;
    private readonly Build _nodeBuild;

    public Deployment(CheckContext context, Build nodeBuild, int nodes)
    {
        _context = context;
        _nodeBuild = nodeBuild;
        Certificates = new Certificates(context.Build, PathOf("certs"))
        {
            Hosts = Enumerable.Range(1, nodes).ToDictionary(number => $"n{number}", number => $"n{number}.test"),
        };
        NodeHosts = [.. Certificates.Hosts.Values];
        Network = new SlowNetwork(PathOf("hosts"), [ClientHost, S3Host, TraceHost, .. NodeHosts]);
        S3 = new S3Server(PathOf("s3"), context.PortBase + 100);
        Traces = new TraceCollector(context.PortBase + 110);
    }

    /// <summary>The nodes. Its own client bypasses the slow links, and has the root role.</summary>
    public Cluster Cluster { get; private set; } = null!;

    public SoakSettings Settings { get; private set; } = SoakSettings.Initial;

    public Certificates Certificates { get; }

    public SlowNetwork Network { get; }

    public S3Server S3 { get; }

    public TraceCollector Traces { get; }

    public string[] NodeHosts { get; }

    public string[] Endpoints => [.. Cluster.Nodes.Select(node => node.AdvertisedUrl!)];

    /// <summary>The flags with which <c>quorate</c> and <c>etcdctl</c> connect as an administrator.</summary>
    public string[] ConnectionFlags =>
        ["--endpoints", string.Join(',', Endpoints), "--command-timeout", "30s", .. Certificates.ClientFlags];

    public string[] BackupKeyFlags => ["--backup-key-file", BackupKeyFile];

    private string BackupKeyFile => PathOf("backup.key");

    public string HostOf(ClusterNode node) => Certificates.Hosts[node.Name];

    public string PathOf(string name) => Path.Combine(_context.Folder, name);

    public string AuditLogOf(ClusterNode node) => PathOf($"{node.Name}.audit");

    public ClientTlsOptions TlsOf(string client) => new()
    {
        CaFile = Certificates.CaFile,
        CertFile = Certificates.CertFile($"client-{client}"),
        KeyFile = Certificates.KeyFile($"client-{client}"),
    };

    public QuorateClient NewAdminClient(params string[] endpoints) => new(new QuorateClientOptions
    {
        Endpoints = endpoints,
        Tls = TlsOf("load"),
        PreferLeader = false,
        CallTimeout = RecoveryLimit,
        LeaderTimeout = RecoveryLimit,
    });

    /// <summary>Starts all servers. Each link gets between half and all of the given round trip.</summary>
    public async Task StartAsync(TimeSpan roundTrip, Random random)
    {
        await Network.StartAsync();
        await File.WriteAllTextAsync(BackupKeyFile, RandomNumberGenerator.GetHexString(BackupKeyDigits));
        await Task.WhenAll(StartS3Async(), Traces.StartAsync(), IssueCertificatesAsync());
        Cluster = _context.NewCluster(NodeHosts.Length, build: _nodeBuild, certificates: Certificates);
        Configure(SoakSettings.Initial);
        foreach (var node in Cluster.Nodes)
        {
            Place(node, () => new FaultyLink(roundTrip * (1 + random.NextDouble()) / 2, random.Next()));
        }

        await Cluster.StartAllAsync();
        await Cluster.WaitForHealthAsync(RecoveryLimit);
    }

    /// <summary>Changes the settings with which nodes start from now on.</summary>
    public void Configure(SoakSettings settings)
    {
        Settings = settings;
        Cluster.Flags =
        [
            "--peer-cert-allowed-cn", "quorate-node", "--quota-backend-bytes", $"{QuotaBytes}",
            "--backup-dir", BackupUrl, "--backup-interval", $"{BackupInterval.TotalSeconds}s", "--backup-keep", "3",
            "--backup-changes-interval", "2s", .. BackupKeyFlags,
            "--enable-distributed-tracing", "--distributed-tracing-address", $"{TraceHost}:{Traces.Port}",
            "--distributed-tracing-sampling-rate", "100000", .. settings.Flags,
        ];
        if (settings.PreferredNode is { } index)
        {
            Cluster.Nodes[index].Build = new Build([.. Cluster.Nodes[index].Build.Command, "--leader-priority", "10"]);
        }
    }

    public Task IssueCertificatesAsync(params string[] flags) => Certificates.IssueAsync(["--client", "app", .. flags]);

    /// <summary>Runs a <c>quorate</c> command against the cluster, and throws if it fails.</summary>
    public Task<string> AdministerAsync(params string[] arguments) =>
        RunAsync([.. arguments, .. ConnectionFlags, "--wait", "30s"]);

    /// <summary>Runs a <c>quorate</c> command with access to S3, and throws if it fails.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        using var run = new ChildProcess(S3.Apply(_context.Build).CommandLine(arguments));
        return await run.AwaitExitAsync(2 * RecoveryLimit) == 0
            ? run.Output
            : throw new InvalidOperationException($"quorate {string.Join(' ', arguments[..2])} failed: {run.Output}");
    }

    /// <summary>The URLs of the backups in the bucket, oldest first.</summary>
    public async Task<List<string>> ListBackupsAsync() =>
    [
        .. JsonNode.Parse(await RunAsync("snapshot", "list", BackupUrl, "--json"))!.AsArray()
            .Select(backup => (string)backup!["path"]!),
    ];

    /// <summary>Waits until the nodes have saved another backup and exported more traces.</summary>
    public async Task WaitForBackupAndTracesAsync()
    {
        var (backups, exports) = (CountBackups(), Traces.Exports);
        await Cluster.WaitAsync("new backup", 2 * RecoveryLimit, async () =>
        {
            await Task.Delay(200);
            return CountBackups() > backups;
        });
        await Cluster.WaitAsync("new traces", RecoveryLimit, () => Traces.Exports > exports);
    }

    public int CountBackups() => FindLogLines("Saved the backup").Count();

    public IEnumerable<string> FindLogLines(string text) =>
        Cluster.Nodes.SelectMany(node => node.ReadLog()).Where(line => line.Contains(text, StringComparison.Ordinal));

    public async ValueTask DisposeAsync()
    {
        Cluster?.KillAll();
        Network.Dispose();
        S3.Dispose();
        await Traces.DisposeAsync();
    }

    // The objects look like a former member's backups, which retention must keep. Listing them takes two pages.
    private async Task StartS3Async()
    {
        await S3.StartAsync();
        await Parallel.ForAsync(0, OldBackups, async (hour, _) => await S3.AddObjectAsync(
            $"{OldBackupPrefix}-{DateTime.UnixEpoch.AddHours(hour):yyyyMMdd'T'HHmmss'Z'}-{1:x8}-r1.db"));
    }

    private void Place(ClusterNode node, Func<FaultyLink> newLink)
    {
        var (host, peerPort) = (HostOf(node), new Uri(node.PeerUrl).Port);
        node.ListenPeerUrl = node.PeerUrl;
        node.PeerUrl = $"https://{host}:{peerPort}";
        node.AdvertisedUrl = $"https://{host}:{node.ClientPort}";
        node.Build = Network.Apply(host, new Build(
        [
            "env", .. S3Server.VariablesFor($"http://{S3Host}:{S3.GatewayPort}"), "no_proxy=.test",

            // The runtime gives the heap this share of a container's memory.
            $"DOTNET_GCHeapHardLimit={MemoryLimitBytes * 3 / 4:x}",
            .. node.Build.Command, "--audit-log", AuditLogOf(node),
        ]));
        Network.Connect(host, S3Host, newLink(), S3.GatewayPort);
        Network.Connect(host, TraceHost, newLink(), Traces.Port);
        foreach (var from in NodeHosts.Append(ClientHost))
        {
            Network.Connect(from, host, newLink(), node.ClientPort, peerPort);
        }
    }
}
