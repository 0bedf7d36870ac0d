using System.Net;
using Quorate.Node;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A real node whose URLs and certificates may change from one start to the next.</summary>
internal sealed class TlsMember(string name, string directory) : IAsyncDisposable
{
    private readonly int[] _ports = [.. Ports.Take(3)];
    private volatile QuorateServer? _server;

    public string Name => name;

    public LineLog Log { get; } = new();

    /// <summary>The running server; null while it is stopped.</summary>
    public QuorateServer? Server => _server;

    public MemberStatus Status => _server!.Member.Status();

    public IReadOnlyList<string> ClientUrls { get; set; } = [];

    public IReadOnlyList<string> PeerUrls { get; set; } = [];

    /// <summary>Peer URLs that the node listens on without advertising them.</summary>
    public IReadOnlyList<string> ExtraPeerUrls { get; set; } = [];

    public TlsOptions ClientTls { get; set; } = new();

    public TlsOptions PeerTls { get; set; } = new();

    /// <summary>The bootstrap list; empty for a cluster of one.</summary>
    public IReadOnlyList<StartMember> Cluster { get; set; } = [];

    public static TlsOptions Mutual(TestCertificates ca, string name = "node")
    {
        var own = ca.Node(name);
        return new TlsOptions { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = ca.CaFile };
    }

    /// <summary>
    /// Returns one of this node's URLs. The number (0 to 2) selects the TCP port, or for a Unix scheme the socket file.
    /// </summary>
    public string Url(string scheme, int number) => scheme is "unix" or "unixs"
        ? $"{scheme}://{directory}/{name}.{number}"
        : $"{scheme}://127.0.0.1:{_ports[number]}";

    public async Task StartAsync(string? join = null, NetworkCredential? user = null) =>
        _server = await QuorateServer.StartAsync(
            new ServerOptions
            {
                ListenClientUrls = ClientUrls,
                ListenPeerUrls = [.. PeerUrls, .. ExtraPeerUrls],
                ClientTls = ClientTls,
                PeerTls = PeerTls,
                Join = new JoinOptions
                {
                    Targets = join is null ? [] : [join],
                    Addresses = PeerUrls,
                    Credentials = user,
                    PauseWhenRefused = TimeSpan.FromMilliseconds(200),
                },
            },
            new MemberOptions
            {
                Name = name,
                DataDirectory = Path.Join(directory, name),
                InitialCluster = Cluster.Count > 0 ? Cluster : [new StartMember(name, PeerUrls)],
                StartsUnconfigured = join is not null,
                AdvertisePeerUrls = PeerUrls,
                AdvertiseClientUrls = ClientUrls,
                HeartbeatInterval = TimeSpan.FromMilliseconds(50),
                ElectionTimeout = TimeSpan.FromMilliseconds(500),
            },
            Log,
            meters: null,
            CancellationToken.None);

    /// <summary>Stops the node, which can be started again later.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server)
        {
            await server.StopAsync();
        }
    }
}
