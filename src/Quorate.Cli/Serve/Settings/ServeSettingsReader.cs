using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Cli.Common;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// Turns raw settings into checked ones, whatever spelling they were given in. It never stops at the first fault.
/// </summary>
/// <param name="raw">Where they are.</param>
/// <param name="draft">What the spelling of the start line means beside its settings.</param>
/// <param name="hostName">The name of this machine, if it can be looked up.</param>
/// <param name="environment">The variables of the process.</param>
internal sealed class ServeSettingsReader(
    RawReader raw, SettingDraft draft, Func<string?> hostName, Func<string, string?> environment)
{
    private const int NameBytesMax = 256;
    private const string DefaultName = "default";
    private const string DefaultClientUrl = "http://127.0.0.1:2379";
    internal const string DefaultPeerUrl = "http://127.0.0.1:2380";

    public ServeSettings Read()
    {
        var inMemory = raw.Switch("in-memory");
        JudgeNeeds(inMemory);
        var peers = ReadPeers();
        var (listenClients, keepsPort) = ReadClients();
        JudgeListeners(listenClients, peers.Listen);
        if (raw.Find("listen-client-urls") is { IsDefault: true } assumed)
        {
            var address = UrlList.Parsed(assumed.Text).Authority;
            draft.Note(
                $"Listening for clients on {address}, the default of the raftdb flag style (quorate serve DIR), but "
                + $"client commands connect to 127.0.0.1:2379. Run them with --endpoints {address}, or start this "
                + $"node with --listen-client-urls {DefaultClientUrl}.");
        }

        var name = ReadName(peers.Advertised);
        var join = ReadJoin();
        var (clientTls, peerTls) = new TlsSettings(raw, environment).Read();
        var (insecureAdmin, restrictsAdmin) = (raw.Switch("insecure-admin"), raw.Switch("restrict-admin"));
        raw.Require(
            !insecureAdmin || !restrictsAdmin,
            $"{raw.SourceOf("insecure-admin")} and {raw.SourceOf("restrict-admin")} cannot be used together");
        var quota = StoreBounds.ReadQuota(raw);
        return WithTimes(new ServeSettings
        {
            Name = name,

            // Earlier versions stored the name untrimmed, and such a directory keeps its name.
            NameIsAssumed = raw.Find("name") is not { } given
                || (given.Written != given.Text && !given.Written.Any(char.IsControl)),
            DataDirectory = ReadDataDirectory(name, inMemory),
            InMemory = inMemory,
            ListenClientUrls = [.. listenClients.Union(raw.UrlsIfAny("listen-client-http-urls"))],
            AdvertiseClientUrls = ReadAdvertised("advertise-client-urls", listenClients),
            ListenPeerUrls = peers.Listen,
            AdvertisePeerUrls = peers.Advertised,
            PeerHostIsAssumed = peers.HostIsAssumed,
            KeepsClientPort = keepsPort,
            InitialCluster = JudgeCluster(peers.Cluster, name, peers.Advertised),
            InitialClusterToken = raw.Text("initial-cluster-token", "etcd-cluster"),
            StartsUnconfigured = ReadStartsUnconfigured(join),
            JoinTargets = join,
            JoinCredentials = JoinCredentials.Read(raw, environment),
            Compat = ReadCompat(),
            HeartbeatInterval = default,
            ElectionTimeout = default,
            ElectionTimeoutMax = null,
            RequestTimeout = draft.RequestTimeout,
            SnapshotCount = raw.Number("snapshot-count", zeroIsDefault: true) ?? 100_000,
            QuotaBytes = quota.Bytes,
            HasDefaultQuota = quota.IsDefault,
            DiskReserveBytes = StoreBounds.ReadDiskReserve(raw),
            ValueCacheBytes = StoreBounds.ReadValueCache(raw),
            SnapshotSendBytesPerSecond = StoreBounds.ReadSnapshotSendRate(raw),
            History = StoreBounds.ReadHistory(raw),
            Limits = ClientBounds.Read(raw),
            ConnectionsMax = ClientBounds.ReadConnections(raw),
            Web = WebSettings.Read(raw),
            Monitoring = Monitoring.Read(raw),
            ClientTls = clientTls,
            PeerTls = peerTls,
            Auth = AuthSettings.Read(raw, environment),
            Backup = BackupSettings.Read(raw, environment),
            Discovery = ReadDiscovery(),
            BootstrapQuorum = raw.Switch("bootstrap-quorum"),
            InsecureAdmin = insecureAdmin,
            AllowsRemoteSetup = draft.AllowsRemoteSetup && !restrictsAdmin,
            LogLevel = ReadLogLevel(),
            LogFormat = ReadLogFormat(),
            Notes = [.. draft.Notes, .. raw.Notes],
        });
    }

    private void JudgeNeeds(bool inMemory)
    {
        foreach (var (setting, words) in draft.Needs)
        {
            raw.Require(raw.Find(setting) is not null || (inMemory && setting == "data-dir"), words);
        }
    }

    private PeerSide ReadPeers()
    {
        var listen = raw.Urls("listen-peer-urls", [DefaultPeerUrl]);
        var cluster = ReadCluster();

        // The list names us under the name that was said; one made of the address itself stands in no list.
        var said = raw.Find("name")?.Text ?? DefaultName;
        var self = cluster.FirstOrDefault(member => member.Name == said);
        var advertised = ReadAdvertised("initial-advertise-peer-urls", self?.PeerUrls ?? listen);
        var isSaid = raw.Find("initial-advertise-peer-urls") is not null || self is not null;
        return new PeerSide(listen, advertised, !isSaid && listen.Any(UrlList.IsWildcard), cluster);
    }

    private (IReadOnlyList<string> Urls, bool KeepsPort) ReadClients() =>
        draft.KeepsClientPort && raw.Find("listen-client-urls") is null
            ? (["http://127.0.0.1:0"], true)
            : (raw.Urls("listen-client-urls", [DefaultClientUrl]), false);

    // Otherwise the second listener would find its port taken by the first one, after the directory was made.
    private void JudgeListeners(IReadOnlyList<string> clients, IReadOnlyList<string> peers)
    {
        var twice = clients.FirstOrDefault(client => peers.Any(peer => UrlList.Overlap(client, peer)));
        raw.Require(
            twice is null,
            $"{raw.SourceOf("listen-client-urls")} and {raw.SourceOf("listen-peer-urls")} both use the port of {twice}"
            + ": clients and peers need separate ports");
    }

    private string ReadName(IReadOnlyList<string> advertisedPeers)
    {
        var fallback = draft.IsNamedByAddress ? UrlList.Parsed(advertisedPeers[0]).Authority : DefaultName;
        var name = raw.Text("name", fallback);
        raw.Require(
            Encoding.UTF8.GetByteCount(name) <= NameBytesMax,
            $"{raw.SourceOf("name")} is longer than {NameBytesMax} bytes");
        raw.Require(!name.Any(char.IsControl), $"{raw.SourceOf("name")} has a control character, such as a line break");
        return name;
    }

    private string ReadDataDirectory(string name, bool inMemory)
    {
        var path = HomePath.Expand(raw.Text("data-dir", $"{name}.quorate"), environment);
        var literal = HomePath.Expand(
            raw.Find("data-dir")?.Written ?? $"{raw.Find("name")?.Written ?? name}.quorate", environment);
        if (!inMemory && literal != path && Directory.Exists(literal))
        {
            draft.Note(
                $"The data directory '{literal}' has whitespace or quotes in its name. It is used because it exists.");
            return literal;
        }

        if (inMemory || raw.Find("data-dir") is not { } given || HomePath.ShellPrefix(path) is not { } prefix)
        {
            return path;
        }

        var said = $"{given.Source} '{path}' starts with '{prefix}', which is not expanded";
        if (Path.Exists(path))
        {
            draft.Note($"{said} because {Path.GetFullPath(path)} exists. To move it, stop the node first.");
        }
        else
        {
            raw.Require(false, $"{said}: give the full path");
        }

        return path;
    }

    // The address that is advertised by default is the one listened on, unless nobody could dial that.
    private IReadOnlyList<string> ReadAdvertised(string name, IReadOnlyList<string> fallback)
    {
        if (raw.Find(name) is not null)
        {
            var said = raw.Urls(name, fallback);
            var wildcard = said.FirstOrDefault(UrlList.IsWildcard);
            raw.Require(
                wildcard is null,
                $"{raw.SourceOf(name)} must be an address that others can connect to, not the wildcard {wildcard}");
            return said;
        }

        return [.. fallback.Select(url => UrlList.IsWildcard(url) ? Reachable(url, name) : url)];
    }

    private string Reachable(string wildcard, string name)
    {
        if (draft.GuessesHost && hostName() is { } host)
        {
            return (UrlList.Parsed(wildcard) with { Host = host }).ToString();
        }

        var because = draft.GuessesHost ? " and the host name of this machine cannot be resolved" : "";
        raw.Require(false, $"--{name} is required: others cannot connect to {wildcard}{because}");
        return wildcard;
    }

    private IReadOnlyList<StartLine> ReadCluster()
    {
        if (raw.Find("initial-cluster") is not { } list)
        {
            return [];
        }

        var fault = StartList.TryParse(list.Text, out var members);
        raw.Require(fault is null, $"{list.Source} {fault}");
        return members;
    }

    private SrvDomain? ReadDiscovery()
    {
        if (raw.TextIfAny("discovery-srv") is not { } domain)
        {
            return null;
        }

        raw.Require(
            raw.Find("initial-cluster") is null,
            $"{raw.SourceOf("discovery-srv")} and {raw.SourceOf("initial-cluster")} cannot be used together");
        return new SrvDomain(domain, raw.TextIfAny("discovery-srv-name"));
    }

    private IReadOnlyList<StartLine> JudgeCluster(
        IReadOnlyList<StartLine> cluster, string name, IReadOnlyList<string> advertised)
    {
        if (cluster.Count == 0)
        {
            return [new StartLine(name, advertised)];
        }

        var self = cluster.FirstOrDefault(member => member.Name == name);
        raw.Require(self is not null, $"--initial-cluster does not list this node ('{name}', see --name)");
        raw.Require(
            self is null || self.PeerUrls.Order().SequenceEqual(advertised.Order()),
            $"--initial-cluster has {string.Join(',', self?.PeerUrls ?? [])} for '{name}', but"
                + $" --initial-advertise-peer-urls is {string.Join(',', advertised)}: they must match");
        var shared = cluster.SelectMany(member => member.PeerUrls)
            .GroupBy(url => url)
            .FirstOrDefault(group => group.Count() > 1);
        raw.Require(shared is null, $"--initial-cluster lists {shared?.Key} twice");
        return cluster;
    }

    private IReadOnlyList<string> ReadJoin()
    {
        if (raw.Find("join") is not { } said)
        {
            return [];
        }

        var targets = said.Text.Split(
            ',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        raw.Require(targets.Length > 0, $"{said.Source} lists no address");
        foreach (var fault in targets.Select(target => JoinOptions.ParseTarget(target, out _)).OfType<string>())
        {
            raw.Require(false, $"{said.Source} {fault}");
        }

        raw.Require(
            raw.Find("initial-cluster") is null,
            $"{said.Source} and {raw.SourceOf("initial-cluster")} cannot be used together: initial members do not "
            + "need to join");
        return targets;
    }

    private bool ReadStartsUnconfigured(IReadOnlyList<string> join)
    {
        var waits = raw.Word("initial-cluster-state", "new", "existing") == "existing";
        var bootstrap = raw.Word("bootstrap", "", "auto", "never");
        return bootstrap == "never"
            || (bootstrap != "auto" && (waits || join.Count > 0 || draft.StartsUnconfigured));
    }

    private ServeSettings WithTimes(ServeSettings settings)
    {
        var heartbeat = raw.Milliseconds("heartbeat-interval") ?? 100;
        var election = raw.Milliseconds("election-timeout") ?? 1000;
        var longest = raw.Milliseconds("election-timeout-max");
        raw.Require(
            election > heartbeat,
            $"{raw.SourceOf("election-timeout")} ({election} ms) must be more than "
                + $"{raw.SourceOf("heartbeat-interval")} ({heartbeat} ms)");
        raw.Require(
            longest is null || longest >= election,
            $"{raw.SourceOf("election-timeout-max")} ({longest} ms) must be at least "
                + $"{raw.SourceOf("election-timeout")} ({election} ms)");
        return settings with
        {
            HeartbeatInterval = TimeSpan.FromMilliseconds(heartbeat),
            ElectionTimeout = TimeSpan.FromMilliseconds(election),
            ElectionTimeoutMax = longest is { } ms ? TimeSpan.FromMilliseconds(ms) : null,
        };
    }

    private Compat ReadCompat() => raw.Word("compat", "none", "raftdb", "balsa") switch
    {
        "raftdb" => Compat.Raftdb,
        "balsa" => Compat.Balsa,
        _ => Compat.None,
    };

    // "console" is etcd's word for lines.
    private LogFormat ReadLogFormat() =>
        raw.Word("log-format", "simple", "json", "console") == "json" ? LogFormat.Json : LogFormat.Simple;

    // "debug" is etcd 3.4's setting. It overrides a log level from the same place, but a flag still overrides a file.
    private LogLevel ReadLogLevel() => raw.Word("log-level", CommonFlags.LogLevels) switch
    {
        "trace" => LogLevel.Trace,
        _ when raw.Switch("debug") && !raw.Overrides("log-level", "debug") => LogLevel.Debug,
        "debug" => LogLevel.Debug,
        "warn" => LogLevel.Warning,
        "error" => LogLevel.Error,
        "fatal" or "panic" => LogLevel.Critical,
        _ => LogLevel.Information,
    };

    /// <summary>Where members are heard, where they reach us, and with whom the cluster begins.</summary>
    private sealed record PeerSide(
        IReadOnlyList<string> Listen,
        IReadOnlyList<string> Advertised,
        bool HostIsAssumed,
        IReadOnlyList<StartLine> Cluster);
}
