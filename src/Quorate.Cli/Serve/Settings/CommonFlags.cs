namespace Quorate.Cli.Serve.Settings;

/// <summary>The flags that go with every spelling of the start line.</summary>
internal static class CommonFlags
{
    public const string ConfigFile = "config-file";

    /// <summary>The words of <c>--log-level</c>, the default first.</summary>
    public static readonly string[] LogLevels = ["info", "trace", "debug", "warn", "error", "fatal", "panic"];

    public static IReadOnlyList<ServeFlag> All { get; } =
    [
        new("join", "HOST:PORT,...",
            "Join the cluster through these members, retrying until one accepts. For TLS, use https://HOST:PORT."),
        .. JoinCredentials.Flags,
        new("bootstrap", "auto|never",
            "auto: start a new cluster; never: wait to be added to one. [default: depends on the flag style]"),
        ServeFlag.Switch("in-memory", "Keep nothing on disk. All data is lost when the process exits."),
        new("advertise-client-urls", "URLS", "Client URLs to advertise. [default: the listen URLs]"),
        new("initial-advertise-peer-urls", "URLS", "Peer URLs to advertise. [default: the listen URLs]"),
        new("compat", "none|raftdb|balsa", "Compatibility mode of the HTTP API. [default: depends on the flag style]"),
        new("heartbeat-interval", "MS", "Time between heartbeats. [default: 100]"),
        new("election-timeout", "MS", "Minimum election timeout. [default: 1000]"),
        new("election-timeout-max", "MS", "Maximum election timeout. [default: twice the minimum]"),
        new("snapshot-count", "N", "Number of log entries between snapshots. [default: 100000]"),
        new("quota-backend-bytes", "SIZE",
            "Reject puts above this store size; -1 for no quota. [default: half of the disk, at least 2GiB; with "
            + "--in-memory, half of the memory, at most 2GiB]"),
        new("disk-reserve-bytes", "SIZE",
            "Reject puts when less disk space is free; capped at 5% of the disk. [default: 1GiB]"),
        new("value-cache-bytes", "SIZE", "Minimum cache for values read from disk; 0 disables it. [default: 8MiB]"),
        new("snapshot-send-rate", "SIZE",
            "Bytes per second for sending snapshots, to all peers together; 0 for no limit. [default: 128MiB]"),
        new("auto-compaction-mode", "periodic|revision", "Keep history by age or by count. [default: periodic]"),
        new("auto-compaction-retention", "VALUE",
            "History to keep: a duration (a bare number is hours), or a number of revisions in revision mode; "
            + "0 keeps everything. [default: 1h]"),
        .. BackupSettings.Flags,
        new("max-request-bytes", "SIZE", "Maximum size of a client request. [default: 1.5MiB]"),
        new("max-txn-ops", "N", "Maximum operations in one branch of a transaction. [default: 128]"),
        new("max-learners", "N", "Maximum learners that can be added through etcd's API. [default: 1]"),
        ServeFlag.Switch(
            "strict-reconfig-check",
            "Reject membership changes through etcd's API that would lose quorum. [default: true]"),
        new("max-concurrent-streams", "N", "Maximum concurrent streams per connection. [default: 20000]"),
        new("max-connections", "N", "Maximum open client connections. [default: 20000]"),
        new("memory-budget-bytes", "SIZE",
            "Memory for the requests and responses of all clients. [default: 1/4 of the heap limit]"),
        new("grpc-keepalive-interval", "DURATION", "Ping a client after it has been idle this long. [default: 2h]"),
        new("grpc-keepalive-timeout", "DURATION", "Close the connection if a ping takes longer. [default: 20s]"),
        new("watch-progress-notify-interval", "DURATION", "Time between watch progress notifications. [default: 10m]"),
        new("listen-client-http-urls", "URLS", "Additional URLs to listen on for clients; not advertised."),
        ServeFlag.Switch("enable-grpc-gateway", "Serve etcd's API as JSON under /v3/. [default: true]"),
        ServeFlag.Switch("enable-ui", "Serve the dashboard under /ui. [default: true]"),
        new("cors", "ORIGIN,...", "Origins allowed to make cross-origin requests; * for all. [default: none]"),
        new("host-whitelist", "HOST,...", "Host names accepted in HTTP requests. [default: *]"),
        new("listen-metrics-urls", "URLS", "Additional URLs that serve only metrics and health checks."),
        .. Monitoring.Flags,
        .. AuthSettings.Flags,
        new("audit-log", "FILE", "Append admin requests and denied requests to this file. [default: none]"),
        ServeFlag.Switch("insecure-admin", "Accept admin requests from any host while auth is off."),
        ServeFlag.Switch("restrict-admin", "Accept /join, /setup and /shutdown only from loopback and members."),
        new("log-level", "LEVEL", "trace, debug, info, warn, error or fatal. [default: info]"),
        new("log-format", "simple|json", "Format of log lines. [default: simple]"),
        new(ConfigFile, "FILE", "YAML config file, as in etcd. Flags and environment variables override it."),
    ];
}
