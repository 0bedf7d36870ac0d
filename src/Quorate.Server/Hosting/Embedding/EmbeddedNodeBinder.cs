using System.Globalization;
using System.Net;
using System.Security.Authentication;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Binds and validates <see cref="EmbeddedNodeOptions"/>. Its errors name configuration keys.</summary>
internal sealed partial class EmbeddedNodeBinder : IValidateOptions<EmbeddedNodeOptions>
{
    /// <summary>Overwrites the options that the section sets.</summary>
    /// <exception cref="OptionsValidationException">A key is unknown, or a value is invalid.</exception>
    public static void Bind(IConfiguration section, EmbeddedNodeOptions options)
    {
        var faults = new List<string>();
        var read = new SettingsReader(section, faults);
        BindMember(read, options);
        BindServer(read, options);
        options.Client = Read(read.Section(nameof(options.Client)), options.Client);
        read.RejectUnknown();
        if (faults.Count > 0)
        {
            throw new OptionsValidationException(Options.DefaultName, typeof(EmbeddedNodeOptions), faults);
        }
    }

    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, EmbeddedNodeOptions options)
    {
        var root = AppContext.BaseDirectory;
        string[] faults =
        [
            .. options.Faults(),
            .. QuorateServer.FindFaults(options.ToServerOptions(root), options.ToMemberOptions(root)),
        ];
        return faults.Length == 0
            ? ValidateOptionsResult.Success
            : ValidateOptionsResult.Fail(
                faults.Select(static fault => $"Invalid Quorate settings: {TlsFlag().Replace(fault, ToKey)}."));
    }

    private static void BindMember(SettingsReader read, EmbeddedNodeOptions to)
    {
        to.Name = read.Text(nameof(to.Name)) ?? to.Name;
        to.DataDirectory = read.Text(nameof(to.DataDirectory)) ?? to.DataDirectory;
        to.InMemory = read.Switch(nameof(to.InMemory)) ?? to.InMemory;
        to.ListenClientUrls = read.List(nameof(to.ListenClientUrls)) ?? to.ListenClientUrls;
        to.AdvertiseClientUrls = read.List(nameof(to.AdvertiseClientUrls)) ?? to.AdvertiseClientUrls;
        to.ListenPeerUrls = read.List(nameof(to.ListenPeerUrls)) ?? to.ListenPeerUrls;
        to.AdvertisePeerUrls = read.List(nameof(to.AdvertisePeerUrls)) ?? to.AdvertisePeerUrls;
        to.ListenMetricsUrls = read.List(nameof(to.ListenMetricsUrls)) ?? to.ListenMetricsUrls;
        to.InitialCluster = ReadMembers(read, read.Raw(nameof(to.InitialCluster))) ?? to.InitialCluster;
        to.InitialClusterToken = read.Text(nameof(to.InitialClusterToken)) ?? to.InitialClusterToken;
        to.StartsUnconfigured = read.Switch(nameof(to.StartsUnconfigured)) ?? to.StartsUnconfigured;
        to.BootstrapQuorum = read.Switch(nameof(to.BootstrapQuorum)) ?? to.BootstrapQuorum;
        to.Join = Read(read.Section(nameof(to.Join)), to.Join);
        to.HeartbeatInterval = read.Duration(nameof(to.HeartbeatInterval)) ?? to.HeartbeatInterval;
        to.ElectionTimeout = read.Duration(nameof(to.ElectionTimeout)) ?? to.ElectionTimeout;
        to.ElectionTimeoutMax = read.Duration(nameof(to.ElectionTimeoutMax)) ?? to.ElectionTimeoutMax;
        to.SnapshotCount = read.Int64(nameof(to.SnapshotCount)) ?? to.SnapshotCount;
        if (read.Int64(nameof(to.QuotaBytes)) is { } quota)
        {
            // Any assignment turns the default quota off.
            to.QuotaBytes = quota;
        }

        to.DiskReserveBytes = read.Int64(nameof(to.DiskReserveBytes)) ?? to.DiskReserveBytes;
        to.ValueCacheBytes = read.Int64(nameof(to.ValueCacheBytes)) ?? to.ValueCacheBytes;
        to.SnapshotSendBytesPerSecond =
            read.Int64(nameof(to.SnapshotSendBytesPerSecond)) ?? to.SnapshotSendBytesPerSecond;
        var history = read.Section(nameof(to.History));
        var period = history.Duration(nameof(to.History.Period));
        var count = history.Int64(nameof(to.History.Revisions));
        to.History = period is null && count is null ? to.History : new HistoryKept(period, count ?? 0);
    }

    private static void BindServer(SettingsReader read, EmbeddedNodeOptions to)
    {
        to.ClientTls = Read(read.Section(nameof(to.ClientTls)), to.ClientTls);
        to.PeerTls = Read(read.Section(nameof(to.PeerTls)), to.PeerTls);
        to.Auth = Read(read.Section(nameof(to.Auth)), to.Auth);
        to.InsecureAdmin = read.Switch(nameof(to.InsecureAdmin)) ?? to.InsecureAdmin;
        to.AuditLogFile = read.Text(nameof(to.AuditLogFile)) ?? to.AuditLogFile;
        to.Backup = Read(read.Section(nameof(to.Backup)), to.Backup);
        to.Web = Read(read.Section(nameof(to.Web)), to.Web);
        to.Compat = read.Parse<Compat>(nameof(to.Compat), TryParseCompat, "None, Raftdb or Balsa") ?? to.Compat;
        to.Limits = Read(read.Section(nameof(to.Limits)), to.Limits);
        to.ConnectionsMax = read.Int32(nameof(to.ConnectionsMax)) ?? to.ConnectionsMax;
        to.RequestTimeout = read.Duration(nameof(to.RequestTimeout)) ?? to.RequestTimeout;
        to.SlowRequest = read.Duration(nameof(to.SlowRequest)) ?? to.SlowRequest;
        to.DrainTimeout = read.Duration(nameof(to.DrainTimeout)) ?? to.DrainTimeout;
    }

    // Accepts "n1=URL,n2=URL", an array of such entries, { "n1": URLS }, and [{ "Name": ..., "PeerUrls": ... }].
    private static StartMember[]? ReadMembers(SettingsReader read, IConfigurationSection list)
    {
        IEnumerable<IConfigurationSection> parts = string.IsNullOrEmpty(list.Value) ? list.GetChildren() : [list];
        StartMember[] members =
        [
            .. parts.SelectMany(ReadPart).GroupBy(static pair => pair.Name, static pair => pair.Url)
                .Select(static urls => new StartMember(urls.Key, [.. urls])),
        ];
        return members.Length > 0 ? members : null;

        IEnumerable<(string Name, string Url)> ReadPart(IConfigurationSection part)
        {
            var name = part[nameof(StartMember.Name)];
            var entries = read.ListOf(name is null ? part : part.GetSection(nameof(StartMember.PeerUrls))) ?? [];
            name ??= part == list ? null : part.Key;
            foreach (var entry in entries.DefaultIfEmpty(""))
            {
                if (entry.Split('=', 2, StringSplitOptions.TrimEntries) is [var named, var url])
                {
                    yield return (named, url);
                }
                else if (name is not null && entry.Length > 0)
                {
                    yield return (name, entry);
                }
                else
                {
                    read.Reject(part, $"must list members as NAME=URL, not '{entry}'");
                }
            }
        }
    }

    private static JoinOptions Read(SettingsReader read, JoinOptions join) => join with
    {
        Targets = read.List(nameof(join.Targets)) ?? join.Targets,
        Addresses = read.List(nameof(join.Addresses)) ?? join.Addresses,
        Credentials = ReadLogin(read) ?? join.Credentials,
    };

    private static QuorateClientOptions Read(SettingsReader read, QuorateClientOptions client) => client with
    {
        CallTimeout = read.Duration(nameof(client.CallTimeout)) ?? client.CallTimeout,
        LeaderTimeout = read.Duration(nameof(client.LeaderTimeout)) ?? client.LeaderTimeout,
        Credentials = ReadLogin(read) is { } login
            ? ClientCredentials.FromPassword(login.UserName, login.Password)
            : client.Credentials,
    };

    private static NetworkCredential? ReadLogin(SettingsReader read)
    {
        var (user, password) = (read.Text("User"), read.Raw("Password"));
        if (user is null != string.IsNullOrEmpty(password.Value))
        {
            read.Reject(password, "and User must be set together");
        }

        return user is null ? null : new NetworkCredential(user, password.Value);
    }

    private static TlsOptions Read(SettingsReader read, TlsOptions tls) => tls with
    {
        CertFile = read.Text(nameof(tls.CertFile)) ?? tls.CertFile,
        KeyFile = read.Text(nameof(tls.KeyFile)) ?? tls.KeyFile,
        ClientCertFile = read.Text(nameof(tls.ClientCertFile)) ?? tls.ClientCertFile,
        ClientKeyFile = read.Text(nameof(tls.ClientKeyFile)) ?? tls.ClientKeyFile,
        TrustedCaFile = read.Text(nameof(tls.TrustedCaFile)) ?? tls.TrustedCaFile,
        ClientCertAuth = read.Switch(nameof(tls.ClientCertAuth)) ?? tls.ClientCertAuth,
        CrlFile = read.Text(nameof(tls.CrlFile)) ?? tls.CrlFile,
        AllowedHostnames = read.List(nameof(tls.AllowedHostnames)) ?? tls.AllowedHostnames,
        AllowedCommonNames = read.List(nameof(tls.AllowedCommonNames)) ?? tls.AllowedCommonNames,
        AutoTls = read.Switch(nameof(tls.AutoTls)) ?? tls.AutoTls,
        SelfSignedCertValidityYears =
            read.Int32(nameof(tls.SelfSignedCertValidityYears)) ?? tls.SelfSignedCertValidityYears,
        SkipClientSanVerification = read.Switch(nameof(tls.SkipClientSanVerification)) ?? tls.SkipClientSanVerification,
        CipherSuites = read.List(nameof(tls.CipherSuites)) ?? tls.CipherSuites,
        MinVersion = ReadTlsVersion(read, nameof(tls.MinVersion)) ?? tls.MinVersion,
        MaxVersion = ReadTlsVersion(read, nameof(tls.MaxVersion)) ?? tls.MaxVersion,
    };

    private static AuthOptions Read(SettingsReader read, AuthOptions auth) => auth with
    {
        SimpleTokenTtl = read.Duration(nameof(auth.SimpleTokenTtl)) ?? auth.SimpleTokenTtl,
        BcryptCost = read.Int32(nameof(auth.BcryptCost)) ?? auth.BcryptCost,
        Jwt = read.Raw(nameof(auth.Jwt)).Exists()
            ? Read(read.Section(nameof(auth.Jwt)), auth.Jwt ?? new JwtOptions { SignMethod = "" })
            : auth.Jwt,
    };

    private static JwtOptions Read(SettingsReader read, JwtOptions jwt) => jwt with
    {
        SignMethod = read.Text(nameof(jwt.SignMethod)) ?? jwt.SignMethod,
        PublicKeyFile = read.Text(nameof(jwt.PublicKeyFile)) ?? jwt.PublicKeyFile,
        PrivateKeyFile = read.Text(nameof(jwt.PrivateKeyFile)) ?? jwt.PrivateKeyFile,
        Ttl = read.Duration(nameof(jwt.Ttl)) ?? jwt.Ttl,
    };

    private static BackupOptions Read(SettingsReader read, BackupOptions backup) => backup with
    {
        Directory = read.Text(nameof(backup.Directory)) ?? backup.Directory,
        Interval = read.Duration(nameof(backup.Interval)) ?? backup.Interval,
        Keep = read.Int32(nameof(backup.Keep)) ?? backup.Keep,
    };

    private static WebAccess Read(SettingsReader read, WebAccess web) => web with
    {
        HasGateway = read.Switch(nameof(web.HasGateway)) ?? web.HasGateway,
        HasDashboard = read.Switch(nameof(web.HasDashboard)) ?? web.HasDashboard,
        Origins = read.List(nameof(web.Origins)) ?? web.Origins,
        Hosts = read.List(nameof(web.Hosts)) ?? web.Hosts,
    };

    private static ClientLimits Read(SettingsReader read, ClientLimits limits) => limits with
    {
        RequestBytes = read.Int32(nameof(limits.RequestBytes)) ?? limits.RequestBytes,
        TxnOperations = read.Int32(nameof(limits.TxnOperations)) ?? limits.TxnOperations,
        ConcurrentStreams = read.Int32(nameof(limits.ConcurrentStreams)) ?? limits.ConcurrentStreams,
        MemoryBudgetBytes = read.Int64(nameof(limits.MemoryBudgetBytes)) ?? limits.MemoryBudgetBytes,
        KeepAliveInterval = read.Duration(nameof(limits.KeepAliveInterval)) ?? limits.KeepAliveInterval,
        KeepAliveTimeout = read.Duration(nameof(limits.KeepAliveTimeout)) ?? limits.KeepAliveTimeout,
        WatchProgressInterval = read.Duration(nameof(limits.WatchProgressInterval)) ?? limits.WatchProgressInterval,
        Unapplied = read.Int32(nameof(limits.Unapplied)) ?? limits.Unapplied,
        Learners = read.Int32(nameof(limits.Learners)) ?? limits.Learners,
        StrictReconfigCheck = read.Switch(nameof(limits.StrictReconfigCheck)) ?? limits.StrictReconfigCheck,
    };

    private static SslProtocols? ReadTlsVersion(SettingsReader read, string key) => read.Parse(
        key,
        static (string text, out SslProtocols version) =>
            Enum.TryParse(TlsOptions.ParseVersion(text)?.ToString() ?? text, ignoreCase: true, out version)
            && version is SslProtocols.Tls12 or SslProtocols.Tls13,
        "Tls12 or Tls13");

    private static bool TryParseCompat(string text, out Compat compat) =>
        Enum.TryParse(text, ignoreCase: true, out compat) && Enum.IsDefined(compat);

    private static string ToKey(Match flag) => (flag.Groups[1].Success ? "PeerTls:" : "ClientTls:")
        + CultureInfo.InvariantCulture.TextInfo.ToTitleCase(flag.Groups[2].Value).Replace("-", "");

    [GeneratedRegex("--(peer-)?((?:client-)?(?:cert|key)-file|auto-tls)")]
    private static partial Regex TlsFlag();
}
