using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Supervised;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>From the settings of the command line to those of the parts.</summary>
internal static class ServeOptions
{
    public static ServerOptions ToServer(ServeSettings settings, SupervisorLink? supervisor = null) => new()
    {
        ListenClientUrls = settings.ListenClientUrls,
        ListenPeerUrls = settings.ListenPeerUrls,
        ListenMetricsUrls = settings.Monitoring.ListenUrls,
        SlowRequest = settings.Monitoring.SlowRequest,
        ClientTls = settings.ClientTls,
        PeerTls = settings.PeerTls,
        DiscoveryDomain = settings.Discovery?.Domain.TrimEnd('.'),
        AuditLogFile = settings.Monitoring.AuditLog,
        Web = settings.Web,
        Auth = settings.Auth,
        Backup = settings.Backup,
        InsecureAdmin = settings.InsecureAdmin,
        AllowsRemoteSetup = settings.AllowsRemoteSetup,
        Compat = settings.Compat,
        RequestTimeout = settings.RequestTimeout,
        Limits = settings.Limits,
        ConnectionsMax = settings.ConnectionsMax,
        WrapTransport = supervisor is null ? null : supervisor.Transport.Wrap,
        DevDashboardUrl = supervisor?.DashboardUrl,

        // JSON escapes and base64 take more room than the bytes they stand for.
        BodyBytesMax = 2 * settings.Limits.RequestBytes,
        Join = new JoinOptions
        {
            Targets = settings.JoinTargets,
            Addresses = JoinAddresses(settings),
            Credentials = settings.JoinCredentials,
        },
    };

    public static MemberOptions ToMember(ServeSettings settings, SupervisorLink? supervisor = null) => new()
    {
        Name = settings.Name,
        NameIsAssumed = settings.NameIsAssumed,
        DataDirectory = Path.GetFullPath(settings.DataDirectory),
        InMemory = settings.InMemory,
        InitialCluster = [.. settings.InitialCluster.Select(line => new StartMember(line.Name, line.PeerUrls))],
        InitialClusterToken = settings.InitialClusterToken,
        StartsUnconfigured = settings.StartsUnconfigured,
        AdvertisePeerUrls = settings.AdvertisePeerUrls,
        AdvertisedIsAssumed = settings.PeerHostIsAssumed,
        AdvertiseClientUrls = settings.AdvertiseClientUrls,
        BootstrapQuorum = settings.BootstrapQuorum,
        HeartbeatInterval = settings.HeartbeatInterval,
        ElectionTimeout = settings.ElectionTimeout,
        ElectionTimeoutMax = settings.ElectionTimeoutMax,
        SlowApply = settings.Monitoring.SlowApply,
        SnapshotCount = settings.SnapshotCount,
        QuotaBytes = settings.QuotaBytes,
        HasDefaultQuota = settings.HasDefaultQuota,
        DiskReserveBytes = settings.DiskReserveBytes,
        ValueCacheBytes = settings.ValueCacheBytes,
        SnapshotSendBytesPerSecond = settings.SnapshotSendBytesPerSecond,
        History = settings.History,
        Observer = supervisor?.Observer,
    };

    // The name of this machine may mean nothing to the others; the address that they see it call from does.
    private static IReadOnlyList<string> JoinAddresses(ServeSettings settings)
    {
        var urls = settings.AdvertisePeerUrls.Select(UrlList.Parsed).ToArray();
        var hostless = urls.Where(url => settings.PeerHostIsAssumed && !url.IsUnix)
            .Select(static url => url with { Host = "" });
        return [.. urls.Union(hostless).Select(static url => NodeUrl.ToAddress(url.ToString()))];
    }
}
