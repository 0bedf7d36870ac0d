using static Quorate.Server.SettingTypes;

namespace Quorate.Server;

/// <summary>
/// Declares every setting once. Flags, environment variables, YAML keys, .NET configuration, the help text and
/// docs/reference/settings.md are derived from these rows, without reflection.
/// </summary>
/// <remarks>
/// A row has a flag, a configuration key, a type, a description, a setter and usually a getter. The getter reads the
/// default from new options, so the documented default is the one in use.
/// </remarks>
internal static class SettingTable
{
    public const string ConfigFileFlag = "config-file";
    public const string RetentionFlag = "auto-compaction-retention";
    public const string DefaultClientUrl = "http://127.0.0.1:2379";
    public const string DefaultPeerUrl = "http://127.0.0.1:2380";

    public static IReadOnlyList<string> LogLevels { get; } =
        ["trace", "debug", "info", "warn", "error", "fatal", "panic"];

    public static SettingGroup Identity { get; } = new("Member",
    [
        Row("name", "Name", Text("NAME"), "Name of this member.", (o, v) => o.Name = v, o => o.MemberName),
        Row("data-dir", "DataDirectory", Text("DIR"), "Path to the data directory.",
            (o, v) => o.DataDirectory = v) with { DerivedDefault = "NAME.quorate" },
        Row("listen-client-urls", "ListenClientUrls", Urls, "URLs to listen on for clients.",
            (o, v) => o.ListenClientUrls = v, _ => [DefaultClientUrl]),
        Row("listen-peer-urls", "ListenPeerUrls", Urls, "URLs to listen on for peers.",
            (o, v) => o.ListenPeerUrls = v, _ => [DefaultPeerUrl]),
    ]);

    public static SettingGroup Bootstrap { get; } = new("Bootstrap",
    [
        Row("initial-cluster", "InitialCluster", MemberList, "Members to bootstrap the cluster with.",
            (o, v) => o.InitialCluster = v) with { DerivedDefault = "only this one" },
        HostRow("discovery-srv", key: null, OptionalText("DOMAIN"),
            "Read the initial members from the SRV records `_etcd-server[-ssl]._tcp.DOMAIN`.",
            (o, v) => o.DiscoverySrv = v),
        HostRow("discovery-srv-name", key: null, OptionalText("NAME"),
            "Use the SRV records `_etcd-server[-ssl]-NAME._tcp.DOMAIN`.", (o, v) => o.DiscoverySrvName = v),
        HostRow("initial-cluster-state", key: null, OneOf("new", "existing"),
            "Use existing to join a running cluster after `member add`.",
            (o, v) => o.ClusterState = v, o => o.ClusterState),
        Row("initial-cluster-token", "InitialClusterToken", Text("TOKEN"),
            "Distinguishes clusters with the same members.",
            (o, v) => o.InitialClusterToken = v, o => o.InitialClusterToken),
        Row("bootstrap-quorum", "BootstrapQuorum", Switch,
            "Bootstrap with a majority of --initial-cluster instead of all.",
            (o, v) => o.BootstrapQuorum = v, o => o.BootstrapQuorum),
        Row("restore-waits-for-all", "RestoreWaitsForAll", Switch,
            "After a restore, wait for all members before the first election.",
            (o, v) => o.RestoreWaitsForAll = v, o => o.RestoreWaitsForAll),
    ]);

    /// <summary>
    /// The settings that every command-line syntax accepts, such as etcd's. They also apply to a node that is started
    /// in <c>quorate shell</c>.
    /// </summary>
    public static IReadOnlyList<SettingGroup> Common { get; } =
    [
        new("Cluster", ClusterRows()), new("Storage", StorageRows()), new("Client limits", LimitRows()),
        new("HTTP", HttpRows()), new("Authentication", AuthRows()), new("Logs, metrics and traces", MonitoringRows()),
        new("Process", ProcessRows()),
    ];

    public static SettingGroup Tls { get; } = new("TLS",
    [
        .. TlsRows(isPeer: false, o => o.ClientTls, (o, v) => o.ClientTls = v),
        .. TlsRows(isPeer: true, o => o.PeerTls, (o, v) => o.PeerTls = v),
    ]);

    public static IReadOnlyList<SettingGroup> Groups { get; } = [Identity, Bootstrap, .. Common, Tls];

    public static IReadOnlyList<Setting> All { get; } = [.. Groups.SelectMany(group => group.Settings)];

    private static Setting[] ClusterRows() =>
    [
        Row("advertise-client-urls", "AdvertiseClientUrls", Urls, "Client URLs to advertise.",
            (o, v) => o.AdvertiseClientUrls = v) with { DerivedDefault = "the listen URLs" },
        Row("initial-advertise-peer-urls", "AdvertisePeerUrls", Urls, "Peer URLs to advertise.",
            (o, v) => o.AdvertisePeerUrls = v) with { DerivedDefault = "from --initial-cluster, or the listen URLs" },
        Row("join", "Join:Targets", JoinTargets,
            "Join the cluster through these members, retrying until one accepts. For TLS, use https://HOST:PORT.",
            (o, v) => o.Join = o.Join with { Targets = v }),
        Row(flag: null, "Join:Addresses", ListOf("HOST:PORT,..."), "Peer addresses to join with.",
            (o, v) => o.Join = o.Join with { Addresses = v }) with { DerivedDefault = "the advertised peer URLs" },
        HostRow("join-user", "Join:User", OptionalText("NAME"),
            "User with the root role for --join, if the cluster has authentication enabled.", (o, v) => o.JoinUser = v),
        HostRow("join-password", "Join:Password", Secret, "That user's password.",
            (o, v) => o.JoinPassword = v) with { Scope = SettingScope.VariableOnly },
        HostRow("join-password-file", key: null, FilePath, "File whose first line is that user's password.",
            (o, v) => o.JoinPasswordFile = v) with { DerivedDefault = "$QUORATE_JOIN_PASSWORD" },
        HostRow("bootstrap", key: null, OneOf("auto", "never").EmptyIsDefault(),
            "auto: start a new cluster; never: wait to be added to one.",
            (o, v) => o.Bootstrap = v) with { DerivedDefault = "auto; never when joining or in Permazen style" },
        Row(flag: null, "StartsUnconfigured", Switch, "Wait to be added to a running cluster.",
            (o, v) => o.StartsUnconfigured = v, o => o.StartsUnconfigured),
        Row("heartbeat-interval", "HeartbeatInterval", Milliseconds, "Time between heartbeats.",
            (o, v) => o.HeartbeatInterval = v, o => o.HeartbeatInterval),
        Row("election-timeout", "ElectionTimeout", Milliseconds, "Minimum election timeout.",
            (o, v) => o.ElectionTimeout = v, o => o.ElectionTimeout),
        Row("election-timeout-max", "ElectionTimeoutMax", Milliseconds, "Maximum election timeout.",
            (o, v) => o.ElectionTimeoutMax = v) with { DerivedDefault = "twice the minimum" },
        Row("leader-priority", "LeaderPriority", Number(0, int.MaxValue),
            "Leadership moves to the stable voter with the highest priority.",
            (o, v) => o.LeaderPriority = v, o => o.LeaderPriority),
        Row("max-feature-level", "FeatureLevelMax", Number(1, int.MaxValue),
            "Hold the cluster at this feature level, so that an upgrade can be rolled back.",
            (o, v) => o.FeatureLevelMax = v) with { DerivedDefault = "no limit" },
        Row("max-learners", "Limits:Learners", Count, "Maximum learners that can be added through etcd's API.",
            (o, v) => o.Limits = o.Limits with { Learners = v }, o => o.Limits.Learners).OrExperimental(),
        Row("strict-reconfig-check", "Limits:StrictReconfigCheck", Switch,
            "Reject membership changes through etcd's API that would lose quorum.",
            (o, v) => o.Limits = o.Limits with { StrictReconfigCheck = v }, o => o.Limits.StrictReconfigCheck),
    ];

    private static Setting[] StorageRows() =>
    [
        Row("in-memory", "InMemory", Switch, "Keep nothing on disk. All data is lost when the process exits.",
            (o, v) => o.InMemory = v, o => o.InMemory),
        Row("wal-dir", "WalDirectory", OptionalText("DIR").Then((input, path) => input.Values.ExpandPath(path)),
            "Empty directory for the WAL of a new member, usually on its own disk.",
            (o, v) => o.WalDirectory = v) with { DerivedDefault = "in the data directory" },
        Row("snapshot-count", "SnapshotCount", LargeNumber.ZeroIsDefault(), "Number of log entries between snapshots.",
            (o, v) => o.SnapshotCount = v, o => o.SnapshotCount),
        Row("quota-backend-bytes", "QuotaBytes", SignedSize,
            "Reject puts above this store size; 0 for the default, -1 for no quota.", (o, v) => o.QuotaBytes = v) with
        {
            DerivedDefault = "half of the disk; on a small disk, 2GiB or three quarters of it, whichever is less; "
                + "with --in-memory, half of the memory, at most 2GiB",
        },
        Row("disk-reserve-bytes", "DiskReserveBytes", Size,
            "Reject puts when less disk space is free; capped at 5% of the disk.",
            (o, v) => o.DiskReserveBytes = v, o => o.DiskReserveBytes),
        Row("memory-limit-bytes", "MemoryLimitBytes", Size.ZeroIsDefault(),
            "Memory to divide among the store, caches and requests; at least 184MiB.",
            (o, v) => o.MemoryLimitBytes = v) with { DerivedDefault = "the container's limit, or physical memory" },
        Row("value-cache-bytes", "ValueCacheBytes", Size, "Minimum cache for values read from disk; 0 disables it.",
            (o, v) => o.ValueCacheBytes = v, o => o.ValueCacheBytes),
        Row("scrub-interval", "ScrubInterval", Duration, "How often to verify all stored data in the background.",
            (o, v) => o.ScrubInterval = v, o => o.ScrubInterval),
        Row("snapshot-send-rate", "SnapshotSendBytesPerSecond", Size.ZeroIs(long.MaxValue),
            "Bytes per second for sending snapshots, to all peers together; 0 for no limit.",
            (o, v) => o.SnapshotSendBytesPerSecond = v, o => o.SnapshotSendBytesPerSecond),
        HostRow("auto-compaction-mode", key: null, OneOf("periodic", "revision"), "Keep history by age or by count.",
            (o, v) => o.CompactionMode = v, o => o.CompactionMode),
        Row(RetentionFlag, key: null, Retention,
            "History to keep: a duration (a bare number is hours), or a number of revisions in revision mode; "
            + "0 keeps everything. A retention that is set is exact. Otherwise history lasts an hour, up to 7 days "
            + "if it is small, and less when space or memory runs low.",
            (o, v) => o.History = v),
        Row(flag: null, "History:Revisions", LargeNumber, "Number of revisions to keep; 0 keeps everything.",
            (o, v) => o.History = new(Period: null, v)),
        Row(flag: null, "History:Period", Duration, "Exact age of the history to keep; 0 keeps everything.",
            (o, v) => o.History = o.History with { Period = v == TimeSpan.Zero ? null : v }),
        Row("backup-dir", "Backup:Directory", OptionalText("DIR"),
            "Write verified backups on a schedule, to a directory or to s3://BUCKET/PREFIX.",
            (o, v) => o.Backup = o.Backup with { Directory = v }),
        Row("backup-interval", "Backup:Interval", Duration, "Time between scheduled backups.",
            (o, v) => o.Backup = o.Backup with { Interval = v }, o => o.Backup.Interval),
        Row("backup-changes-interval", "Backup:ChangesInterval", Duration,
            "Also save the changes since the last backup this often, for `quorate snapshot merge`; 0 for never.",
            (o, v) => o.Backup = o.Backup with { ChangesInterval = v }, o => o.Backup.ChangesInterval),
        Row("backup-keep", "Backup:Keep", Number(1), "Number of scheduled backups to keep.",
            (o, v) => o.Backup = o.Backup with { Keep = v }, o => o.Backup.Keep),
        Row("backup-keep-daily", "Backup:KeepDaily", Count, "Also keep the last backup of this many days (UTC).",
            (o, v) => o.Backup = o.Backup with { KeepDaily = v }, o => o.Backup.KeepDaily),
        Row("backup-keep-weekly", "Backup:KeepWeekly", Count, "Also keep the last backup of this many weeks.",
            (o, v) => o.Backup = o.Backup with { KeepWeekly = v }, o => o.Backup.KeepWeekly),
        Row("backup-gzip", "Backup:Gzip", Switch, "Compress scheduled backups with gzip.",
            (o, v) => o.Backup = o.Backup with { Gzip = v }, o => o.Backup.Gzip),
        HostRow("backup-key-file", key: null, Text("FILE"), "Encrypt scheduled backups with the key in this file.",
            (o, v) => o.BackupKeyFile = o.ExpandPath(v)),
        HostRow("backup-s3-kms-key-id", key: null, OptionalText("KEY"),
            "Encrypt backups in S3 with this KMS key (SSE-KMS).", (o, v) => o.S3KmsKeyId = v),
        HostRow("backup-s3-addressing", key: null, OneOf("auto", "path", "virtual").EmptyIsDefault(),
            "Put the bucket in the URL's path or host name; auto uses the path for a custom endpoint.",
            (o, v) => o.S3Addressing = v, o => o.S3Addressing),
    ];

    private static Setting[] LimitRows() =>
    [
        Row("max-request-bytes", "Limits:RequestBytes",
            Size.Then((input, bytes) => bytes >= 1024 && bytes <= ClientLimits.RequestBytesUpperLimit
                ? bytes
                : input.Fail<long>($"must be from 1024 to {ClientLimits.RequestBytesUpperLimit}, not {bytes}")),
            "Maximum size of a client request.",
            (o, v) => o.Limits = o.Limits with { RequestBytes = (int)v }, o => o.Limits.RequestBytes),
        Row("max-txn-ops", "Limits:TxnOperations", Number(1), "Maximum operations in one branch of a transaction.",
            (o, v) => o.Limits = o.Limits with { TxnOperations = v }, o => o.Limits.TxnOperations),
        Row("max-concurrent-streams", "Limits:ConcurrentStreams", Count.ZeroIs(int.MaxValue),
            "Maximum concurrent streams per connection; 0 for no limit.",
            (o, v) => o.Limits = o.Limits with { ConcurrentStreams = v }, o => o.Limits.ConcurrentStreams),
        Row("max-connections", "ConnectionsMax", Number(1), "Maximum open client connections.",
            (o, v) => o.ConnectionsMax = v, o => o.ConnectionsMax),
        Row("memory-budget-bytes", "Limits:MemoryBudgetBytes",
            Size.ZeroIsDefault().Then((input, bytes) => bytes >= MemoryBudget.MinBytes
                ? bytes
                : input.Fail<long>($"must be at least {MemoryBudget.MinBytes} bytes, or 0 for the default")),
            "Memory for the requests and responses of all clients.",
            (o, v) => o.Limits = o.Limits with { MemoryBudgetBytes = v }) with
        {
            DerivedDefault = "3/16 of --memory-limit-bytes if set, or 1/4 of the heap limit",
        },
        Row("grpc-keepalive-interval", "Limits:KeepAliveInterval", Duration.ZeroIs(TimeSpan.MaxValue),
            "Ping a client after it has been idle this long; 0 disables pings.",
            (o, v) => o.Limits = o.Limits with { KeepAliveInterval = v }, o => o.Limits.KeepAliveInterval),
        Row("grpc-keepalive-timeout", "Limits:KeepAliveTimeout", Duration.ZeroIs(TimeSpan.MaxValue),
            "Close the connection if a ping takes longer; 0 for no limit.",
            (o, v) => o.Limits = o.Limits with { KeepAliveTimeout = v }, o => o.Limits.KeepAliveTimeout),
        Row("watch-progress-notify-interval", "Limits:WatchProgressInterval",
            Duration.ZeroIsDefault().Then((_, v) => v.TotalMilliseconds < 100 ? TimeSpan.FromMilliseconds(100) : v),
            "Time between watch progress notifications, at least 100ms.",
            (o, v) => o.Limits = o.Limits with { WatchProgressInterval = v },
            o => o.Limits.WatchProgressInterval).OrExperimental(),
        Row(flag: null, "Limits:Unapplied", Number(1), "Reject writes while more committed entries wait to be applied.",
            (o, v) => o.Limits = o.Limits with { Unapplied = v }, o => o.Limits.Unapplied),
        Row(flag: null, "RequestTimeout", Duration, "Timeout of a request that has no deadline.",
            (o, v) => o.RequestTimeout = v) with { DerivedDefault = "5s plus two election timeouts" },
    ];

    private static Setting[] HttpRows() =>
    [
        Row("compat", "Compat", CompatMode, "Compatibility mode of the HTTP API.",
            (o, v) => o.Compat = v) with { DerivedDefault = "none, unless the flag style implies one" },
        HostRow("listen-client-http-urls", key: null, Urls.EmptyIsDefault(),
            "Additional URLs to listen on for clients; not advertised.", (o, v) => o.ListenClientHttpUrls = v),
        Row("enable-grpc-gateway", "Web:HasGateway", Switch, "Serve etcd's API as JSON under /v3/.",
            (o, v) => o.Web = o.Web with { HasGateway = v }, o => o.Web.HasGateway),
        Row("enable-ui", "Web:HasDashboard", Switch, "Serve the dashboard under /ui.",
            (o, v) => o.Web = o.Web with { HasDashboard = v }, o => o.Web.HasDashboard),
        Row("cors", "Web:Origins", OriginList, "Origins allowed to make cross-origin requests; * for all.",
            (o, v) => o.Web = o.Web with { Origins = v }),
        Row("host-whitelist", "Web:Hosts",
            ListOf("HOST,...").SkipIf(input => input.Items.Count == 0).InConfiguration(input => input.Items),
            "Host names accepted in HTTP requests.", (o, v) => o.Web = o.Web with { Hosts = v }, o => o.Web.Hosts),
    ];

    private static Setting[] AuthRows() =>
    [
        Row("root-password", key: null, Secret.Then((input, _) => input.Raw.Written.TrimEnd('\r', '\n')),
            "If authentication is off at startup, enable it with this password for root.",
            (o, v) => o.RootPassword = v) with { Scope = SettingScope.VariableOnly },
        HostRow("root-password-file", key: null, FilePath,
            "If authentication is off at startup, enable it. The file's first line is the password for root.",
            (o, v) => o.RootPasswordFile = v) with { DerivedDefault = "$QUORATE_ROOT_PASSWORD" },
        Row("auth-token", key: null, AuthSettingTypes.Token.EmptyIsDefault(),
            "Token type. For JWTs: jwt,sign-method=ES256,priv-key=FILE,pub-key=FILE,ttl=5m.",
            (o, v) => o.Auth = o.Auth with { Jwt = v }, o => o.Auth.Jwt),
        Row(flag: null, "Auth:Jwt:SignMethod", Text("NAME"), "Issue JWTs with this algorithm, such as ES256.",
            (o, v) => o.Auth = o.Auth with { Jwt = JwtOf(o) with { SignMethod = v } }),
        Row(flag: null, "Auth:Jwt:PublicKeyFile", FilePath, "Public key or certificate that verifies JWTs.",
            (o, v) => o.Auth = o.Auth with { Jwt = JwtOf(o) with { PublicKeyFile = v } }),
        Row(flag: null, "Auth:Jwt:PrivateKeyFile", FilePath, "Private key or shared secret that signs JWTs.",
            (o, v) => o.Auth = o.Auth with { Jwt = JwtOf(o) with { PrivateKeyFile = v } }),
        Row(flag: null, "Auth:Jwt:Ttl", Duration, "How long a JWT is valid.",
            (o, v) => o.Auth = o.Auth with { Jwt = JwtOf(o) with { Ttl = v } }, o => JwtOf(o).Ttl),
        Row("auth-token-ttl", "Auth:SimpleTokenTtl", Seconds.EmptyIsDefault().ZeroIsDefault(),
            "How long a simple token stays valid after its last use.",
            (o, v) => o.Auth = o.Auth with { SimpleTokenTtl = v }, o => o.Auth.SimpleTokenTtl),
        Row("bcrypt-cost", "Auth:BcryptCost", AuthSettingTypes.Cost.EmptyIsDefault().ZeroIsDefault(),
            "Cost of new password hashes, from 4 to 31.",
            (o, v) => o.Auth = o.Auth with { BcryptCost = v }, o => o.Auth.BcryptCost),
        Row("audit-log", "AuditLogFile", FilePath, "Append admin requests and denied requests to this file.",
            (o, v) => o.AuditLogFile = v),
        Row("insecure-admin", "InsecureAdmin", Switch, "Accept admin requests from any host while auth is off.",
            (o, v) => o.InsecureAdmin = v, o => o.InsecureAdmin),
        HostRow("restrict-admin", key: null, Switch,
            "Accept /join, /setup and /shutdown only from loopback and members.",
            (o, v) => o.RestrictsAdmin = v, o => o.RestrictsAdmin),
    ];

    private static Setting[] MonitoringRows() =>
    [
        HostRow("log-level", key: null, OneOf(LogLevels) with { Placeholder = "LEVEL" },
            "trace, debug, info, warn, error or fatal.", (o, v) => o.LogLevel = v, o => o.LogLevel),
        HostRow(flag: null, key: null, Switch, "Set the log level to debug, as in etcd 3.4.",
            (o, v) => o.IsDebug = v, o => o.IsDebug) with { Aliases = ["debug"] },
        HostRow("log-format", key: null, OneOf("simple", "json", "console") with { Placeholder = "simple|json" },
            "Format of log lines.", (o, v) => o.LogFormat = v, o => o.LogFormat),
        HostRow("log-stdout", key: null, Switch, "Log to standard output. Errors still go to standard error.",
            (o, v) => o.LogsToStdout = v, o => o.LogsToStdout),
        HostRow("notify-ready", key: null, OneOf("auto", "started", "quorum"),
            "When to send READY=1 to systemd. auto means quorum under the name etcd, and otherwise started.",
            (o, v) => o.NotifyReady = v, o => o.NotifyReady),
        Row("warning-unary-request-duration", "SlowRequest", Duration.ZeroIsDefault().InConfiguration(Duration.Parse),
            "Log requests that take longer.", (o, v) => o.SlowRequest = v, o => o.SlowRequest).OrExperimental(),
        Row("warning-apply-duration", key: null, Duration.ZeroIsDefault(), "Log applies that take longer.",
            (o, v) => o.SlowApply = v, o => o.SlowApply).OrExperimental(),
        Row("listen-metrics-urls", "ListenMetricsUrls", Urls.EmptyIsDefault(),
            "Additional URLs that serve only metrics and health checks.", (o, v) => o.ListenMetricsUrls = v),
        HostRow("enable-distributed-tracing", key: null, Switch, "Send traces to an OpenTelemetry collector.",
            (o, v) => o.IsTracing = v, o => o.IsTracing).OrExperimental(),
        HostRow("distributed-tracing-address", key: null, Text("ADDR").SkipIf(IsTracingOff),
            "OTLP/gRPC address of the collector.",
            (o, v) => o.TraceCollector = v, o => o.TraceCollector).OrExperimental(),
        HostRow("distributed-tracing-service-name", key: null, Text("NAME").SkipIf(IsTracingOff),
            "Service name in traces.", (o, v) => o.TraceService = v, o => o.TraceService).OrExperimental(),
        HostRow("distributed-tracing-instance-id", key: null, OptionalText("ID"), "Instance id in traces.",
            (o, v) => o.TraceInstance = v).OrExperimental() with { DerivedDefault = "the member name" },
        HostRow("distributed-tracing-sampling-rate", key: null, Number(0, 1_000_000).SkipIf(IsTracingOff),
            "Requests to trace per million, in addition to those that clients trace.",
            (o, v) => o.TracesPerMillion = v, o => o.TracesPerMillion).OrExperimental(),
    ];

    private static Setting[] ProcessRows() =>
    [
        // This flag's setter is empty, because the config file is opened before any setter runs.
        HostRow(ConfigFileFlag, key: null, FilePath,
            "YAML config file, as in etcd. Flags and environment variables override it.",
            (_, _) => { }) with { Scope = SettingScope.CommandLine },
        Row(flag: null, "DrainTimeout", Duration, "How long shutdown waits for requests in progress.",
            (o, v) => o.DrainTimeout = v, o => o.DrainTimeout),
        HostRow(flag: null, "Client:User", Text("NAME"), "User of the in-process client, if authentication is enabled.",
            (o, v) => o.ClientUser = v),
        HostRow(flag: null, "Client:Password", Secret, "That user's password.", (o, v) => o.ClientPassword = v),
        Row(flag: null, "Client:Prefix", Text("PREFIX"), "Prefix that the in-process client adds to all of its keys.",
            (o, v) => o.Client = o.Client with { Prefix = v }),
        Row(flag: null, "Client:CallTimeout", Duration, "Timeout of the in-process client's calls.",
            (o, v) => o.Client = o.Client with { CallTimeout = v }, o => o.Client.CallTimeout),
        Row(flag: null, "Client:LeaderTimeout", Duration, "How long the in-process client waits for a leader.",
            (o, v) => o.Client = o.Client with { LeaderTimeout = v }, o => o.Client.LeaderTimeout),
    ];

    // Creates the TLS settings for either client or peer connections. The last four flags have no --peer- variant, so
    // each of them sets its option in both ClientTls and PeerTls.
    private static Setting[] TlsRows(
        bool isPeer, Func<EmbeddedNodeOptions, TlsOptions> getTls, Action<EmbeddedNodeOptions, TlsOptions> setTls)
    {
        const string skipSan = "skip-client-san-verification";
        var (role, prefix, section) = isPeer ? ("peer", "peer-", "PeerTls") : ("client", "", "ClientTls");
        var skipsSan = TlsRow(flag: null, "SkipClientSanVerification", Switch,
            isPeer ? "Accept a peer from an address that its certificate does not name." : "No effect on clients.",
            (o, v) => o with { SkipClientSanVerification = v }, o => o.SkipClientSanVerification);
        return
        [
            Paired(TlsRow("cert-file", "CertFile", FilePath,
                $"Certificate for the https and unixs {role} URLs, with any intermediates.",
                (o, v) => o with { CertFile = v })),
            Paired(TlsRow("key-file", "KeyFile", FilePath, $"Private key of --{prefix}cert-file.",
                (o, v) => o with { KeyFile = v })),
            Paired(TlsRow("trusted-ca-file", "TrustedCaFile", FilePath,
                $"CAs that sign {role} certificates. Setting it makes them required.",
                (o, v) => o with { TrustedCaFile = v })),
            Paired(TlsRow("client-cert-auth", "ClientCertAuth", Switch,
                $"Require {role} certificates{(isPeer ? "" : ", and use their common name as the user")}.",
                (o, v) => o with { ClientCertAuth = v }, o => o.ClientCertAuth)),
            TlsRow($"{role}-crl-file", "CrlFile", FilePath, $"Revocation list for {role} certificates.",
                (o, v) => o with { CrlFile = v }),
            TlsRow(isPeer ? "peer-cert-allowed-cn" : null, "AllowedCommonNames", ListOf("NAME,..."),
                $"Accept only {role} certificates with one of these common names.",
                (o, v) => o with { AllowedCommonNames = v }) with { Aliases = [InSection("allowed-cn")] },
            TlsRow($"{role}-cert-allowed-hostname", "AllowedHostnames", ListOf("HOST,..."),
                $"Accept only {role} certificates for one of these hosts.",
                (o, v) => o with { AllowedHostnames = v }) with { Aliases = [InSection("allowed-hostname")] },
            isPeer ? Paired(skipsSan with { Flag = skipSan }).OrExperimental() : skipsSan,
            Paired(TlsRow("client-cert-file", "ClientCertFile", FilePath,
                $"Certificate for connecting to other members' {role} URLs.",
                (o, v) => o with { ClientCertFile = v })) with { DerivedDefault = $"--{prefix}cert-file" },
            Paired(TlsRow("client-key-file", "ClientKeyFile", FilePath, $"Private key of --{prefix}client-cert-file.",
                (o, v) => o with { ClientKeyFile = v })) with { DerivedDefault = $"--{prefix}key-file" },
            Paired(TlsRow("auto-tls", "AutoTls", Switch,
                $"Generate a self-signed certificate for {role}s{(isPeer ? ", and do not verify theirs" : "")}.",
                (o, v) => o with { AutoTls = v }, o => o.AutoTls)),
            TlsRow("self-signed-cert-validity", "SelfSignedCertValidityYears", Count.ZeroIsDefault(),
                "Lifetime of generated certificates, in years.",
                (o, v) => o with { SelfSignedCertValidityYears = v }, o => o.SelfSignedCertValidityYears),
            TlsRow("tls-min-version", "MinVersion", TlsVersion.EmptyIsDefault(), "Lowest TLS version.",
                (o, v) => o with { MinVersion = v }, o => o.MinVersion),
            TlsRow("tls-max-version", "MaxVersion", TlsVersion.EmptyIsDefault(), "Highest TLS version.",
                (o, v) => o with { MaxVersion = v }, o => o.MaxVersion),
            TlsRow("cipher-suites", "CipherSuites", ListOf("NAME,..."), "Allowed TLS 1.2 cipher suites.",
                (o, v) => o with { CipherSuites = v }) with { DerivedDefault = "those of the system" },
        ];

        string InSection(string? name) => $"{role}-transport-security.{name}";

        // Names a TLS setting that has separate client and peer flags, such as --cert-file and --peer-cert-file. In the
        // YAML file both are named cert-file, each in its own section.
        Setting Paired(Setting row) => row with { Flag = prefix + row.Flag, Aliases = [InSection(row.Flag)] };

        Setting TlsRow<T>(
            string? flag, string key, SettingType<T> type, string help, Func<TlsOptions, T, TlsOptions> set,
            Func<TlsOptions, T>? get = null) => Row(
                flag, $"{section}:{key}", type, help, (o, v) => setTls(o, set(getTls(o), v)),
                get is null ? null : o => get(getTls(o)));
    }

    private static JwtOptions JwtOf(EmbeddedNodeOptions node) => node.Auth.Jwt ?? new JwtOptions { SignMethod = "" };

    private static bool IsTracingOff(SettingInput input) => !input.Values.IsTracing;

    /// <summary>A setting that is an option of the node.</summary>
    private static Setting Row<T>(
        string? flag, string? key, SettingType<T> type, string help, Action<EmbeddedNodeOptions, T> set,
        Func<EmbeddedNodeOptions, T>? get = null) =>
        HostRow(flag, key, type, help, (o, v) => set(o.Node, v), get is null ? null : o => get(o.Node));

    /// <summary>Creates a setting that is interpreted by the hosting program, not by the node.</summary>
    private static Setting HostRow<T>(
        string? flag, string? key, SettingType<T> type, string help, Action<SettingValues, T> set,
        Func<SettingValues, T>? get = null) => new(flag, key, type, help)
        {
            FormatDefault = () => get is null ? null : type.Format(get(new SettingValues(new EmbeddedNodeOptions()))),
            Apply = input =>
            {
                var value = type.Parse(input);
                if (!input.IsDiscarded)
                {
                    set(input.Values, value);
                }
            },
        };
}
