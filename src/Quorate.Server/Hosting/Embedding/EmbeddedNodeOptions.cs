using Quorate.Client;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// Configures an embedded node. <c>AddQuorateServer</c> binds each property from the configuration key of the same name
/// in the <c>Quorate</c> section. Relative paths start at the host's content root.
/// </summary>
public sealed class EmbeddedNodeOptions
{
    /// <summary>The name of the default configuration section.</summary>
    public const string SectionName = "Quorate";

    private const string DefaultName = "default";
    private static readonly ServerOptions Server = new();
    private static readonly MemberOptions Member = new() { Name = "", DataDirectory = "", InitialCluster = [] };

    /// <summary>Gets or sets the member name, which must be unique in the cluster.</summary>
    /// <value>The default is the name in the data directory, or else <c>default</c>.</value>
    public string? Name { get; set; }

    /// <summary>Gets or sets the directory of the WAL and the snapshots.</summary>
    /// <value>The default is <c>NAME.quorate</c>.</value>
    public string? DataDirectory { get; set; }

    /// <summary>Gets or sets an empty directory for the WAL. It applies only when the data directory is new.</summary>
    /// <value>By default, the WAL is in the data directory.</value>
    public string? WalDirectory { get; set; }

    /// <summary>Gets or sets a value indicating whether all data is kept in memory and lost at shutdown.</summary>
    public bool InMemory { get; set; }

    /// <summary>Gets or sets the URLs to listen on for clients. An empty list opens no client port.</summary>
    /// <value>The default is <c>http://localhost:2379</c>.</value>
    public IReadOnlyList<string> ListenClientUrls
    {
        get => field ?? ServerOptions.DefaultClientUrls.For(this);
        set => field = ServerOptions.DefaultClientUrls.RemoveFrom(value, this);
    }

    /// <summary>Gets or sets the client URLs that the node publishes to the cluster.</summary>
    /// <value>The default is the <see cref="ListenClientUrls"/>, or else the host's URLs that map the API.</value>
    public IReadOnlyList<string> AdvertiseClientUrls { get; set; } = [];

    /// <summary>Gets or sets the URLs to listen on for peers.</summary>
    /// <value>The default is this node's entry in <see cref="InitialCluster"/>, or port 2380 on loopback.</value>
    public IReadOnlyList<string> ListenPeerUrls { get; set; } = [];

    /// <summary>Gets or sets the URLs at which peers reach this node.</summary>
    /// <value>The default is this node's entry in <see cref="InitialCluster"/>, or the listen URLs.</value>
    public IReadOnlyList<string> AdvertisePeerUrls { get; set; } = [];

    /// <inheritdoc cref="ServerOptions.ListenMetricsUrls"/>
    public IReadOnlyList<string> ListenMetricsUrls { get; set; } = [];

    /// <summary>Gets or sets the members that bootstrap the cluster. By default the node is the only member.</summary>
    public IReadOnlyList<StartMember> InitialCluster { get; set; } = [];

    /// <summary>Gets or sets a token that distinguishes clusters with the same initial members.</summary>
    public string InitialClusterToken { get; set; } = Member.InitialClusterToken;

    /// <summary>
    /// Gets or sets a value indicating whether a new node waits to be added to an existing cluster instead of
    /// bootstrapping one. It is implied by <see cref="Join"/>.
    /// </summary>
    public bool StartsUnconfigured { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether a majority of <see cref="InitialCluster"/> can bootstrap the cluster. By
    /// default, bootstrap waits for all of its members.
    /// </summary>
    public bool BootstrapQuorum { get; set; }

    /// <inheritdoc cref="MemberOptions.RestoreWaitsForAll"/>
    public bool RestoreWaitsForAll { get; set; }

    /// <inheritdoc cref="ServerOptions.Join"/>
    public JoinOptions Join { get; set; } = new();

    /// <summary>Gets or sets the interval between heartbeats. The default is 100 ms.</summary>
    public TimeSpan HeartbeatInterval { get; set; } = Member.HeartbeatInterval;

    /// <summary>Gets or sets the minimum election timeout. The default is 1 second.</summary>
    public TimeSpan ElectionTimeout { get; set; } = Member.ElectionTimeout;

    /// <summary>Gets or sets the maximum election timeout. The default is twice the minimum.</summary>
    public TimeSpan? ElectionTimeoutMax { get; set; }

    /// <summary>
    /// Gets or sets the leader priority. Leadership moves to the stable voter with the highest one. The default is 0.
    /// </summary>
    public int LeaderPriority { get; set; }

    /// <summary>
    /// Gets or sets the level above which the cluster's feature level does not rise, so that an upgrade can be rolled
    /// back. The default is no limit.
    /// </summary>
    public int? FeatureLevelMax { get; set; }

    /// <summary>Gets or sets the number of applied entries between snapshots. The default is 100,000.</summary>
    public long SnapshotCount { get; set; } = Member.SnapshotCount;

    /// <summary>
    /// Gets or sets the storage quota. 0 selects the default, and <see langword="null"/> or a negative number disables
    /// the quota.
    /// </summary>
    /// <value>
    /// The default quota is computed at startup from the size of the file system. While the default is selected, this
    /// property returns 2 GiB as a placeholder.
    /// </value>
    public long? QuotaBytes
    {
        get => HasDefaultQuota ? Member.QuotaBytes : field;
        set => (field, HasDefaultQuota) = (value < 0 ? null : value, value == 0);
    }

    /// <summary>Gets or sets the disk space to keep free. The default is 1 GiB, and at most 5% of the disk.</summary>
    public long DiskReserveBytes { get; set; } = Member.DiskReserveBytes;

    /// <summary>
    /// Gets or sets this node's share of the process's memory, which it divides among its store, caches and requests.
    /// It must be at least 184 MiB with default settings, or 280 MiB with <see cref="InMemory"/>. It changes no setting
    /// of the process or its garbage collector.
    /// </summary>
    /// <value>By default, the node plans with the whole limit of the container, or else physical memory.</value>
    public long? MemoryLimitBytes { get; set; }

    /// <summary>Gets or sets the size of the cache for values read from disk. The default is 8 MiB.</summary>
    public long ValueCacheBytes { get; set; } = Member.ValueCacheBytes;

    /// <summary>Gets or sets how often all stored data is verified in the background. The default is one day.</summary>
    public TimeSpan ScrubInterval { get; set; } = Member.ScrubInterval;

    /// <summary>Gets or sets the rate limit for sending snapshots to peers. The default is 128 MiB a second.</summary>
    public long SnapshotSendBytesPerSecond { get; set; } = Member.SnapshotSendBytesPerSecond;

    /// <summary>
    /// Gets or sets how much history auto-compaction retains. The default is one hour, or up to a week if it is small.
    /// </summary>
    public HistoryKept History { get; set => (field, HasDefaultHistory) = (value, false); } = Member.History;

    /// <inheritdoc cref="ServerOptions.ClientTls"/>
    public TlsOptions ClientTls { get; set; } = new();

    /// <inheritdoc cref="ServerOptions.PeerTls"/>
    public TlsOptions PeerTls { get; set; } = new();

    /// <inheritdoc cref="ServerOptions.Auth"/>
    public AuthOptions Auth { get; set; } = new();

    /// <inheritdoc cref="ServerOptions.InsecureAdmin"/>
    public bool InsecureAdmin { get; set; }

    /// <inheritdoc cref="ServerOptions.AuditLogFile"/>
    public string? AuditLogFile { get; set; }

    /// <inheritdoc cref="ServerOptions.Backup"/>
    public BackupOptions Backup { get; set; } = new();

    /// <inheritdoc cref="ServerOptions.Web"/>
    public WebAccess Web { get; set; } = new();

    /// <inheritdoc cref="ServerOptions.Compat"/>
    public Compat Compat { get; set; }

    /// <inheritdoc cref="ServerOptions.Limits"/>
    public ClientLimits Limits { get; set; } = new();

    /// <inheritdoc cref="ServerOptions.ConnectionsMax"/>
    public int ConnectionsMax { get; set; } = Server.ConnectionsMax;

    /// <inheritdoc cref="ServerOptions.RequestTimeout"/>
    public TimeSpan? RequestTimeout { get; set; }

    /// <inheritdoc cref="ServerOptions.SlowRequest"/>
    public TimeSpan SlowRequest { get; set; } = Server.SlowRequest;

    /// <inheritdoc cref="ServerOptions.DrainTimeout"/>
    public TimeSpan DrainTimeout { get; set; } = Server.DrainTimeout;

    /// <summary>Gets or sets the options of the in-process client, whose endpoints are ignored.</summary>
    public QuorateClientOptions Client { get; set; } = new();

    /// <inheritdoc cref="ServerOptions.Files"/>
    internal IFileSystem? Files { get; set; }

    /// <inheritdoc cref="ServerOptions.Clock"/>
    internal TimeProvider? Clock { get; set; }

    /// <inheritdoc cref="ServerOptions.WrapTransport"/>
    internal Func<IPeerTransport, IPeerTransport>? WrapTransport { get; set; }

    /// <inheritdoc cref="MemberOptions.Observer"/>
    internal IRaftObserver? Observer { get; set; }

    /// <inheritdoc cref="ServerOptions.DevDashboardUrl"/>
    internal string? DevDashboardUrl { get; set; }

    /// <inheritdoc cref="ServerOptions.DiscoveryDomain"/>
    internal string? DiscoveryDomain { get; set; }

    /// <inheritdoc cref="ServerOptions.AllowsRemoteSetup"/>
    internal bool AllowsRemoteSetup { get; set; }

    /// <inheritdoc cref="ServerOptions.RootPassword"/>
    internal string? RootPassword { get; set; }

    /// <inheritdoc cref="MemberOptions.ForcesNewCluster"/>
    internal bool ForcesNewCluster { get; set; }

    /// <inheritdoc cref="MemberOptions.AllowsOtherFiles"/>
    internal bool AllowsOtherFiles { get; set; }

    /// <inheritdoc cref="MemberOptions.SlowApply"/>
    internal TimeSpan SlowApply { get; set; } = Member.SlowApply;

    /// <summary>
    /// Whether <see cref="Name"/> is a default rather than the user's choice. If so, the name stored in the data
    /// directory overrides it.
    /// </summary>
    internal bool NameIsAssumed { get; set; }

    /// <inheritdoc cref="MemberOptions.InitialClusterIsAssumed"/>
    internal bool InitialClusterIsAssumed { get; set; }

    /// <summary>Whether the advertised peer URLs were derived from the machine's host name.</summary>
    internal bool PeerHostIsAssumed { get; set; }

    /// <summary>
    /// Whether a new node starts as a cluster of its own even though <c>Join</c> lists nodes to join. By default, such
    /// a node belongs to no cluster until it has joined.
    /// </summary>
    internal bool BootstrapsBeforeJoin { get; set; }

    internal bool HasDefaultQuota { get; private set; } = true;

    internal bool HasDefaultHistory { get; private set; } = true;

    internal string MemberName => Name ?? DefaultName;

    internal string DataPath => DataDirectory ?? $"{MemberName}.quorate";

    private IReadOnlyList<string>? ListedPeerUrls =>
        InitialCluster.FirstOrDefault(member => member.Name == MemberName)?.PeerUrls;

    private IReadOnlyList<string> PeerListeners =>
        ListenPeerUrls.Count > 0 ? ListenPeerUrls : ListedPeerUrls ?? Server.ListenPeerUrls;

    private IReadOnlyList<string> PeerUrls =>
        AdvertisePeerUrls.Count > 0 ? AdvertisePeerUrls : ListedPeerUrls ?? PeerListeners;

    /// <summary>
    /// Returns a message for each invalid setting that <see cref="QuorateServer.StartAsync"/> cannot detect itself.
    /// </summary>
    internal IEnumerable<string> Faults()
    {
        if (PeerUrls.FirstOrDefault(IsWildcard) is { } peer)
        {
            yield return $"peers cannot connect to {peer}: set AdvertisePeerUrls or InitialCluster to this host's name";
        }

        if (AdvertiseClientUrls.FirstOrDefault(IsWildcard) is { } client)
        {
            yield return $"AdvertiseClientUrls must be addresses that clients can connect to, not {client}";
        }

        if (ListedPeerUrls is { } listed && !listed.Order().SequenceEqual(PeerUrls.Order()))
        {
            yield return $"AdvertisePeerUrls must match this node's InitialCluster entry, {string.Join(',', listed)}";
        }

        if (Join.Targets.Count > 0 && InitialCluster.Count > 0)
        {
            yield return "Join and InitialCluster cannot be used together: initial members do not need to join";
        }

        if (DataDirectory is not null && string.IsNullOrWhiteSpace(DataDirectory))
        {
            yield return "DataDirectory must not be empty";
        }

        static bool IsWildcard(string url) => NodeUrl.TryParse(url, out var parsed) && parsed.IsWildcard;
    }

    /// <param name="root">The base directory of relative paths; null for the working directory.</param>
    internal ServerOptions ToServerOptions(string? root)
    {
        return new ServerOptions
        {
            ListenClientUrls = ListenClientUrls,
            ListenPeerUrls = PeerListeners,
            ListenMetricsUrls = ListenMetricsUrls,
            Join = Join.Addresses.Count > 0 ? Join : Join with { Addresses = [.. PeerUrls.Select(NodeUrl.ToAddress)] },
            ClientTls = WithFullPaths(ClientTls),
            PeerTls = WithFullPaths(PeerTls),
            Auth = Auth.Jwt is not { } jwt ? Auth : Auth with
            {
                Jwt = jwt with { PublicKeyFile = Full(jwt.PublicKeyFile), PrivateKeyFile = Full(jwt.PrivateKeyFile) },
            },
            InsecureAdmin = InsecureAdmin,
            AuditLogFile = Full(AuditLogFile),
            Backup = BackupUrl.IsUrl(Backup.Directory) ? Backup : Backup with { Directory = Full(Backup.Directory) },
            Web = Web,
            Compat = Compat,
            MemoryLimitBytes = MemoryLimitBytes,
            Limits = Limits,
            BodyBytesMax = 2 * Math.Clamp(Limits.RequestBytes, CommandLimits.BytesMax, int.MaxValue / 2),
            ConnectionsMax = ConnectionsMax,
            RequestTimeout = RequestTimeout,
            SlowRequest = SlowRequest,
            DrainTimeout = DrainTimeout,
            Files = Files,
            Clock = Clock,
            WrapTransport = WrapTransport,
            DevDashboardUrl = DevDashboardUrl,
            DiscoveryDomain = DiscoveryDomain,
            AllowsRemoteSetup = AllowsRemoteSetup,
            RootPassword = RootPassword,
        };

        string? Full(string? path) => root is null || string.IsNullOrEmpty(path) ? path : Path.Combine(root, path);

        TlsOptions WithFullPaths(TlsOptions tls) => tls with
        {
            CertFile = Full(tls.CertFile),
            KeyFile = Full(tls.KeyFile),
            ClientCertFile = Full(tls.ClientCertFile),
            ClientKeyFile = Full(tls.ClientKeyFile),
            TrustedCaFile = Full(tls.TrustedCaFile),
            CrlFile = Full(tls.CrlFile),
        };
    }

    /// <inheritdoc cref="ToServerOptions"/>
    internal MemberOptions ToMemberOptions(string? root) => new()
    {
        Name = MemberName,
        NameIsAssumed = NameIsAssumed || Name is null,
        DataDirectory = root is null ? Path.GetFullPath(DataPath) : Path.GetFullPath(DataPath, root),
        WalDirectory = string.IsNullOrWhiteSpace(WalDirectory)
            ? null
            : Path.GetFullPath(Path.Combine(root ?? "", WalDirectory)),
        InMemory = InMemory,
        InitialCluster = InitialCluster.Count > 0 ? InitialCluster : [new StartMember(MemberName, PeerUrls)],
        InitialClusterIsAssumed = InitialClusterIsAssumed || InitialCluster.Count == 0,
        RequiresAuth = RootPassword is not null,
        ForcesNewCluster = ForcesNewCluster,
        AllowsOtherFiles = AllowsOtherFiles,
        SeeksPeers = Join.Targets.Count > 0 || DiscoveryDomain is not null,
        InitialClusterToken = InitialClusterToken,
        StartsUnconfigured = StartsUnconfigured || (Join.Targets.Count > 0 && !BootstrapsBeforeJoin),
        BootstrapQuorum = BootstrapQuorum,
        RestoreWaitsForAll = RestoreWaitsForAll,
        AdvertisePeerUrls = PeerUrls,
        AdvertisedIsAssumed = PeerHostIsAssumed,
        AdvertiseClientUrls = AdvertiseClientUrls,
        HeartbeatInterval = HeartbeatInterval,
        ElectionTimeout = ElectionTimeout,
        ElectionTimeoutMax = ElectionTimeoutMax,
        LeaderPriority = LeaderPriority,
        FeatureLevelMax = FeatureLevelMax,
        SnapshotCount = SnapshotCount,
        QuotaBytes = QuotaBytes,
        HasDefaultQuota = HasDefaultQuota,
        DiskReserveBytes = DiskReserveBytes,
        ValueCacheBytes = ValueCacheBytes,
        ScrubInterval = ScrubInterval,
        SnapshotSendBytesPerSecond = SnapshotSendBytesPerSecond,
        History = History,
        HasDefaultHistory = HasDefaultHistory,
        SlowApply = SlowApply,
        Observer = Observer,
    };
}
