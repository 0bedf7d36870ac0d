using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Cli.Network;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// Completes the values that the <see cref="SettingTable"/> has parsed: derives the defaults that depend on other
/// settings or on the flag style, and checks the rules that involve several settings. It reports all errors at once.
/// </summary>
/// <param name="raw">The parsed settings.</param>
/// <param name="draft">The defaults and requirements of the flag style in use, such as etcd's or raftdb's.</param>
/// <param name="hostName">The name of this machine, if it can be looked up.</param>
/// <param name="environment">The variables of the process.</param>
internal sealed class ServeSettingsReader(
    GivenSettings raw, SettingDraft draft, Func<string?> hostName, Func<string, string?> environment)
{
    private const int NameBytesMax = 256;
    private readonly SettingValues _values = raw.Values;
    private readonly EmbeddedNodeOptions _node = raw.Values.Node;

    public ServeSettings Read()
    {
        CheckRequired();
        var keepsPort = draft.KeepsClientPort && raw.Find("listen-client-urls") is null;
        var addresses = new AddressSettings(raw, draft, hostName);
        addresses.ResolvePeerUrls();
        addresses.ResolveClientUrls(keepsPort);
        ResolveName();
        ResolveJoin();
        new BackupSettings(raw, environment).Resolve();
        CheckCombinations();
        _node.DataDirectory = new DataDirectorySetting(raw, draft, environment).Resolve();
        addresses.ResolveCluster(isRestart: !_node.InMemory && DirectoryChecks.HasMember(_node.DataDirectory));
        _node.DiscoveryDomain = _values.DiscoverySrv?.TrimEnd('.');
        _node.RootPassword = PasswordSettings.ReadRoot(raw);
        _node.RequestTimeout = draft.RequestTimeout;
        _node.AllowsRemoteSetup = draft.AllowsRemoteSetup && !_values.RestrictsAdmin;
        return new ServeSettings
        {
            Node = _node,
            HasDefaultDataDirectory = raw.Find("data-dir") is null,
            KeepsClientPort = keepsPort,
            Discovery = _values.DiscoverySrv is { } domain ? new SrvDomain(domain, _values.DiscoverySrvName) : null,
            Traces = _values.IsTracing ? ReadTraces(_values.TraceCollector) : null,
            LogLevel = ReadLogLevel(),
            LogFormat = _values.LogFormat == "json" ? LogFormat.Json : LogFormat.Simple,
            LogsToStdout = _values.LogsToStdout,
            NotifiesOnQuorum = _values.NotifyReady switch { "auto" => null, var moment => moment == "quorum" },
            Notes = [.. draft.Notes, .. _values.Notes],
        };
    }

    private void CheckRequired()
    {
        foreach (var (setting, error) in draft.Needs)
        {
            raw.Require(raw.Find(setting) is not null || (_node.InMemory && setting == "data-dir"), error);
        }
    }

    private void ResolveName()
    {
        var name = _node.Name ??=
            draft.IsNamedByAddress ? UrlList.Parsed(_node.AdvertisePeerUrls[0]).Authority : _node.MemberName;
        raw.Require(
            Encoding.UTF8.GetByteCount(name) <= NameBytesMax,
            $"{raw.SourceOf("name")} is longer than {NameBytesMax} bytes");
        raw.Require(!name.Any(char.IsControl), $"{raw.SourceOf("name")} has a control character, such as a line break");

        // Prefer the name stored in the data directory if the user gave no name. Also prefer it if the given name had
        // surrounding whitespace, because an existing directory may have stored that name untrimmed.
        var given = raw.Find("name");
        var wasTrimmed = given is { } value && value.Written != value.Text && !value.Written.Any(char.IsControl);
        _node.NameIsAssumed = given is null || wasTrimmed;
    }

    private void ResolveJoin()
    {
        // Peers may be unable to resolve this machine's name, so also offer an address with an empty host. Peers fill
        // in that host from the source address of the join request.
        var urls = _node.AdvertisePeerUrls.Select(UrlList.Parsed).ToArray();
        var hostless = urls.Where(url => _node.PeerHostIsAssumed && !url.IsUnix)
            .Select(static url => url with { Host = "" });
        _node.Join = _node.Join with
        {
            Addresses = [.. urls.Union(hostless).Select(static url => NodeUrl.ToAddress(url.ToString()))],
            Credentials = PasswordSettings.ReadJoin(raw),
        };
        _node.BootstrapsBeforeJoin = _values.Bootstrap == "auto";
        var expectsCluster = _values.ClusterState == "existing" || _node.Join.Targets.Count > 0;
        _node.StartsUnconfigured = _values.Bootstrap is { } bootstrap
            ? bootstrap == "never"
            : expectsCluster || draft.StartsUnconfigured;
    }

    private void CheckCombinations()
    {
        var hasList = raw.Find("initial-cluster") is not null;
        raw.Require(!hasList || _values.DiscoverySrv is null, Conflict("discovery-srv", "initial-cluster"));
        raw.Require(
            !hasList || raw.Find("join") is null,
            $"{Conflict("join", "initial-cluster")}: initial members do not need to join");
        raw.Require(!_node.InsecureAdmin || !_values.RestrictsAdmin, Conflict("insecure-admin", "restrict-admin"));
        if (_values.CompactionMode == "revision" && raw.Find(SettingTable.RetentionFlag) is null)
        {
            _node.History = HistoryKept.All;
            draft.Warnings.Add(
                $"{raw.SourceOf("auto-compaction-mode")} is revision, but --{SettingTable.RetentionFlag} is not set, "
                + "so all history is kept.");
        }

        var election = Quote("election-timeout", _node.ElectionTimeout);
        raw.Require(
            _node.ElectionTimeout > _node.HeartbeatInterval,
            $"{election} must be more than {Quote("heartbeat-interval", _node.HeartbeatInterval)}");
        raw.Require(
            _node.ElectionTimeoutMax is null || _node.ElectionTimeoutMax >= _node.ElectionTimeout,
            $"{Quote("election-timeout-max", _node.ElectionTimeoutMax)} must be at least {election}");

        string Conflict(string one, string other) =>
            $"{raw.SourceOf(one)} and {raw.SourceOf(other)} cannot be used together";

        string Quote(string flag, TimeSpan? time) => $"{raw.SourceOf(flag)} ({time?.TotalMilliseconds} ms)";
    }

    private TraceSettings? ReadTraces(string address)
    {
        var url = address.Contains("://", StringComparison.Ordinal) ? address : $"http://{address}";
        raw.Require(
            Uri.TryCreate(url, UriKind.Absolute, out var collector) && collector.Scheme is "http" or "https",
            $"{raw.SourceOf("distributed-tracing-address")} '{address}' is not HOST:PORT");
        return collector is null
            ? null
            : new TraceSettings(collector, _values.TraceService, _values.TraceInstance, _values.TracesPerMillion / 1e6);
    }

    // etcd 3.4's "debug" setting overrides "log-level", unless "log-level" comes from a source with higher precedence,
    // such as a flag when "debug" is in the config file.
    private LogLevel ReadLogLevel() => _values.LogLevel switch
    {
        "trace" => LogLevel.Trace,
        _ when _values.IsDebug && !raw.Overrides("log-level", "debug") => LogLevel.Debug,
        "debug" => LogLevel.Debug,
        "warn" => LogLevel.Warning,
        "error" => LogLevel.Error,
        "fatal" or "panic" => LogLevel.Critical,
        _ => LogLevel.Information,
    };
}
