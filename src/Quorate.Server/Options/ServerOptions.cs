using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Configures the listeners of a node and the limits of its client APIs.</summary>
public sealed class ServerOptions
{
    internal static readonly ListDefault DefaultClientUrls = new("http://localhost:2379");
    private static readonly ListDefault DefaultPeerUrls = new("http://localhost:2380");

    /// <summary>
    /// Gets the URLs to listen on for clients. Leave it empty if the host application provides the listeners.
    /// </summary>
    public IReadOnlyList<string> ListenClientUrls
    {
        get => field ?? DefaultClientUrls.For(this);
        init => field = DefaultClientUrls.RemoveFrom(value, this);
    }

    /// <summary>
    /// Gets additional URLs that serve only metrics and health checks. The client URLs serve both as well.
    /// </summary>
    public IReadOnlyList<string> ListenMetricsUrls { get; init; } = [];

    /// <summary>Gets the URLs to listen on for peers.</summary>
    public IReadOnlyList<string> ListenPeerUrls
    {
        get => field ?? DefaultPeerUrls.For(this);
        init => field = DefaultPeerUrls.RemoveFrom(value, this);
    }

    /// <summary>Gets the TLS settings of the <c>https</c> and <c>unixs</c> client and metrics URLs.</summary>
    public TlsOptions ClientTls { get; init; } = new();

    /// <summary>Gets the TLS settings of connections from and to <c>https</c> and <c>unixs</c> peer URLs.</summary>
    public TlsOptions PeerTls { get; init; } = new();

    /// <summary>
    /// Gets a value indicating whether admin requests are accepted from any host, rather than only from loopback and
    /// cluster members.
    /// </summary>
    public bool InsecureAdmin { get; init; }

    /// <summary>
    /// Whether any host may call <c>POST /join</c>, <c>/setup</c> and <c>/shutdown</c>. This is for compatibility with
    /// other Raft stores: raftdb, hraftd and EASC.
    /// </summary>
    internal bool AllowsRemoteSetup { get; init; }

    /// <summary>
    /// The value of <c>--discovery-srv</c>. A peer certificate from a public CA must name this domain.
    /// </summary>
    internal string? DiscoveryDomain { get; init; }

    /// <summary>If set, startup enables authentication with this password for root, unless it is enabled.</summary>
    internal string? RootPassword { get; init; }

    /// <summary>The file system of a test node, which survives the node's restarts.</summary>
    internal Storage.IFileSystem? Files { get; init; }

    /// <summary>
    /// Replaces the member's clock in tests: for revision times, leases, compaction pins, key reservations and a
    /// connection's wait for memory.
    /// </summary>
    internal TimeProvider? Clock { get; init; }

    /// <summary>Replaces the memory limit of the process, for tests.</summary>
    internal long? ProcessLimitBytes { get; init; }

    /// <summary>Wraps the peer transport, so that a test cluster can partition its nodes.</summary>
    internal Func<Node.IPeerTransport, Node.IPeerTransport>? WrapTransport { get; init; }

    /// <summary>
    /// The URL of the Raft visualization page, if <c>quorate dev</c> started this node. The dashboard links to it.
    /// </summary>
    internal string? DevDashboardUrl { get; init; }

    /// <summary>
    /// Gets the file to which admin requests and denied requests are appended, or <see langword="null"/> for none.
    /// </summary>
    public string? AuditLogFile { get; init; }

    /// <summary>Gets the settings for the JSON gateway and for browser access.</summary>
    public WebAccess Web { get; init; } = new();

    /// <summary>Gets the settings for tokens and password hashing.</summary>
    public AuthOptions Auth { get; init; } = new();

    /// <summary>Gets the settings for scheduled backups.</summary>
    public BackupOptions Backup { get; init; } = new();

    /// <summary>Gets the compatibility mode of the HTTP API.</summary>
    public Compat Compat { get; init; }

    /// <summary>Gets the members through which a new or single-member node joins a cluster.</summary>
    public JoinOptions Join { get; init; } = new();

    /// <summary>
    /// Gets the default request timeout, or <see langword="null"/> for 5 seconds plus two election timeouts.
    /// </summary>
    public TimeSpan? RequestTimeout { get; init; }

    /// <summary>Gets the default value of <see cref="SlowRequest"/>, which is the same as in etcd.</summary>
    public static TimeSpan UsualSlowRequest => TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Gets the duration above which a read or write is logged as slow, with a breakdown of its latency.
    /// </summary>
    public TimeSpan SlowRequest { get; init; } = UsualSlowRequest;

    /// <summary>Gets the maximum value of the <c>?timeout=</c> and <c>?wait=</c> parameters.</summary>
    public TimeSpan RequestTimeoutMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Gets the memory that this node divides among its store, caches and requests (<c>--memory-limit-bytes</c>). It
    /// must be at least 184 MiB with default settings, and at most the limit of the process. It changes no setting of
    /// the process or its garbage collector.
    /// </summary>
    /// <value>The default, <see langword="null"/>, is the limit of the container, or else physical memory.</value>
    public long? MemoryLimitBytes { get; init; }

    /// <summary>Gets the limits on client requests.</summary>
    public ClientLimits Limits { get; init; } = new();

    /// <summary>
    /// Gets the maximum size of an HTTP request body. It exceeds the request size limit to allow for JSON escapes and
    /// base64.
    /// </summary>
    public int BodyBytesMax { get; init; } = 2 * CommandLimits.BytesMax;

    /// <summary>
    /// Gets the maximum number of keys in one request. They are applied in one transaction, which must stay short.
    /// </summary>
    public int KeysMax { get; init; } = 10_000;

    /// <summary>Gets the maximum number of open client connections.</summary>
    public int ConnectionsMax { get; init; } = 20_000;

    /// <summary>Gets how long shutdown waits for requests in progress.</summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Returns a message for each invalid option, or an empty list if all are valid.</summary>
    public IReadOnlyList<string> Validate()
    {
        var faults = new List<string>();
        foreach (var url in ListenClientUrls.Concat(ListenMetricsUrls))
        {
            if (ListenUrl.Parse(url, out _) is { } fault)
            {
                faults.Add($"listen {(ListenClientUrls.Contains(url) ? "client" : "metrics")} URL {fault}");
            }
        }

        faults.AddRange(ClientTls.Faults(TlsRole.Client, ListenClientUrls.Concat(ListenMetricsUrls))
            .Union(PeerTls.Faults(TlsRole.Peer, ListenPeerUrls)));
        faults.AddRange(Join.Faults());
        faults.AddRange(Limits.Faults());
        faults.AddRange(Auth.Faults());
        faults.AddRange(Backup.Faults());
        Require(
            Join.Targets.Count == 0 || Join.Addresses.Count > 0,
            "a node that joins a cluster must advertise an address");
        Require(RequestTimeout is null || RequestTimeout > TimeSpan.Zero, "request timeout must be greater than 0");
        Require(RequestTimeoutMax > TimeSpan.Zero, "maximum request timeout must be greater than 0");
        Require(RequestTimeoutMax <= TimeSpan.FromDays(1), "maximum request timeout must be at most one day");
        Require(BodyBytesMax >= 1024, "the body size limit must be at least 1024 bytes");
        Require(AuditLogFile is not "", "the path of the audit log must not be empty");
        Require(KeysMax >= 1, "the limit on keys per request must be at least 1");
        Require(ConnectionsMax >= 1, "the connection limit must be at least 1");
        Require(DrainTimeout >= TimeSpan.Zero, "drain timeout must not be negative");
        return faults;

        void Require(bool condition, string fault)
        {
            if (!condition)
            {
                faults.Add(fault);
            }
        }
    }

    /// <summary>The memory that the node plans with; null if it is unknown.</summary>
    internal long? FindMemoryLimitBytes() => MemoryLimitBytes ?? FindProcessLimitBytes();

    /// <summary>The node's budget for requests. <c>measureStore</c> returns the lasting memory of its store.</summary>
    internal MemoryBudget CreateBudget(MemberOptions settings, Func<long> measureStore) => MemoryLimitBytes is null
        ? MemoryBudget.Of(Limits.MemoryBudgetBytes)
        : MemoryBudget.Of(Limits.MemoryBudgetBytes, new MemoryPlan(settings, MemoryLimitBytes), measureStore);

    /// <summary>Returns a message if the memory limit is too small for the member, or too large.</summary>
    internal IEnumerable<string> MemoryFaults(MemberOptions settings)
    {
        if (MemoryLimitBytes is not { } limit || settings.Validate().Count > 0)
        {
            yield break;
        }

        var given = limit >= 1 << 20 ? $"{limit >> 20}MiB" : $"{limit} bytes";
        var smallest = MemoryPlan.SmallestLimitBytes(settings);
        if (limit < smallest)
        {
            yield return $"--memory-limit-bytes must be at least {smallest >> 20}MiB with these settings, not {given}";
        }
        else if (FindProcessLimitBytes() is { } most && limit >> 20 > most >> 20)
        {
            // The limit of the process is known only in whole MiB.
            yield return $"--memory-limit-bytes must be at most {most >> 20}MiB, the memory limit of this process, "
                + $"not {given}";
        }
        else if (Limits.MemoryBudgetBytes >= limit)
        {
            yield return $"--memory-limit-bytes must be larger than --memory-budget-bytes, not {given}";
        }
    }

    private long? FindProcessLimitBytes() => ProcessLimitBytes ?? ProcessMemory.FindLimitBytes();
}
