using Quorate.Cli.Serve.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>
/// The etcd settings that Quorate recognizes but does not implement, so that etcd's command lines, config files and
/// variables work. Most are ignored. Those that select another way to bootstrap are rejected, because a node that
/// ignored them would start the wrong cluster.
/// </summary>
internal static class EtcdOthers
{
    private const string LogWarning =
        "Quorate logs only to standard error, unless --log-stdout is set. "
        + "Use the service manager or the shell to redirect and rotate the log.";

    private static readonly ForeignDemand Discovery = new(
        "a discovery service, which Quorate does not support",
        "list the members in --initial-cluster, or use --discovery-srv");

    private static readonly ForeignDemand Proxy = new("proxy mode, which Quorate does not support", "remove it");

    private static readonly string[] Harmless =
    [
        "max-snapshots", "max-wals", "metrics", "client-transport-security.skip-client-san-verification",
        "backend-bbolt-freelist-type", "backend-batch-interval", "backend-batch-limit", "grpc-keepalive-min-time",
        "raft-read-timeout", "raft-write-timeout", "v2-deprecation", "feature-gates",
        "logger", "log-package-levels", "log-rotation-config-json",
        "discovery-fallback", "discovery-proxy", "discovery-token", "discovery-dial-timeout",
        "discovery-request-timeout", "discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-cert",
        "discovery-key", "discovery-cacert", "discovery-user", "discovery-password", "proxy-failure-wait",
        "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout", "proxy-read-timeout",
        "experimental-backend-bbolt-freelist-type", "experimental-snapshot-catch-up-entries",
        "grpc-additional-server-options",
    ];

    // The config file keys for etcd's discovery client. They have no effect unless discovery endpoints are set.
    private static readonly string[] DiscoveryClient =
    [
        "request-timeout", "dial-timeout", "keepalive-time", "keepalive-timeout", "max-request-bytes", "max-recv-bytes",
        "secure.cert", "secure.key", "secure.cacert", "secure.server-name", "secure.insecure-transport",
        "secure.insecure-skip-tls-verify", "auth.username", "auth.password",
    ];

    private static readonly string[] HarmlessSwitches =
    [
        "initial-election-tick-advance", "pre-vote", "enable-v2-discovery",
        "enable-pprof", "disable-log-sampling", "socket-reuse-port", "socket-reuse-address",
        "unsafe-no-fsync", "discovery-insecure-transport", "discovery-insecure-skip-tls-verify",
        "next-cluster-version-compatible", "socket-options.reuse-port", "socket-options.reuse-address",

        // Flags of etcd 0.4, which later versions accept and ignore too.
        "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "force", "max-result-buffer",
        "max-retry-attempts", "peer-heartbeat-interval", "peer-election-timeout", "retry-interval", "snapshot", "vv",
    ];

    // etcd settings that are safe to ignore, and whose names start with "experimental-" in older etcd versions.
    private static readonly string[] Experiments =
    [
        "corrupt-check-time", "compact-hash-check-time", "compaction-batch-limit", "compaction-sleep-interval",
        "downgrade-check-time", "bootstrap-defrag-threshold-megabytes",
        "snapshot-catchup-entries", "enable-v2v3", "wait-cluster-ready-timeout",
    ];

    private static readonly string[] ExperimentalSwitches =
    [
        "initial-corrupt-check", "compact-hash-check-enabled", "enable-lease-checkpoint",
        "enable-lease-checkpoint-persist", "txn-mode-write-with-shared-buffer", "stop-grpc-service-on-defrag",
        "memory-mlock", "set-member-localaddr",
    ];

    public static ForeignSetting NewCluster { get; } = new("force-new-cluster")
    {
        IsSwitch = true,
        Warning = "It changes nothing for a new or only member, and any other member fails to restart with it.",
    };

    /// <summary>
    /// All unimplemented etcd settings, by flag name. A setting in a config file section is named <c>section.key</c>.
    /// </summary>
    public static IReadOnlyList<ForeignSetting> All { get; } =
    [
        new("log-outputs") { Warning = LogWarning, Neutral = ["default", "stderr"] },
        new("log-output") { Warning = LogWarning, Neutral = ["default", "stderr"] },
        new("enable-log-rotation") { Warning = LogWarning, IsSwitch = true },
        new("discovery") { Demand = Discovery },
        new("discovery-endpoints") { Demand = Discovery },
        new("discovery-config.client.endpoints") { Demand = Discovery },
        new("discovery-config.token"),
        .. DiscoveryClient.Select(name => new ForeignSetting($"discovery-config.client.{name}")),
        new("proxy") { Demand = Proxy, Neutral = ["off"] },
        NewCluster,
        new("enable-v2") { IsSwitch = true, Warning = "Quorate has no v2 API, so clients must use v3." },
        .. Harmless.Concat(UnderBothNames(Experiments)).Select(name => new ForeignSetting(name)),
        .. HarmlessSwitches.Concat(UnderBothNames(ExperimentalSwitches))
            .Select(name => new ForeignSetting(name) { IsSwitch = true }),
    ];

    /// <summary>
    /// The flags that the help text omits: the unimplemented etcd settings, and etcd's older names for implemented
    /// ones.
    /// </summary>
    public static IReadOnlyList<ServeFlag> Flags { get; } =
    [
        .. SettingTable.All
            .SelectMany(static row => row.Aliases.Select(alias => new ServeFlag(alias, row.Type.Placeholder, "")))
            .Concat(All.Select(static setting => setting.Flag))
            .Where(static flag => !flag.Name.Contains('.')),
    ];

    private static IEnumerable<string> UnderBothNames(string[] names) =>
        names.SelectMany(static name => new[] { name, $"experimental-{name}" });
}
