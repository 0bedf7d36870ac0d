using System.Net;
using Quorate.Node;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A real node with short timeouts, whose URLs and certificates may change between restarts.</summary>
internal sealed class TlsMember : RunningNode
{
    private readonly int[] _ports = Ports.Take(3);

    public TlsMember(string name)
        : base(name)
    {
        (ClientUrls, PeerUrls) = ([], []);
        (HeartbeatInterval, ElectionTimeout) = (TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(500));
    }

    public MemberStatus Status => Server.Member.Status();

    public static TlsOptions Mutual(TestCertificates ca, string name = "node")
    {
        var own = ca.Node(name);
        return new TlsOptions { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = ca.CaFile };
    }

    /// <summary>
    /// Returns one of this node's URLs. The number (0 to 2) selects the TCP port, or for a Unix scheme the socket file.
    /// </summary>
    public string Url(string scheme, int number) => scheme is "unix" or "unixs"
        ? $"{scheme}://{Root}/{Name}.{number}"
        : $"{scheme}://127.0.0.1:{_ports[number]}";

    public Task JoinAsync(string target, NetworkCredential? user = null)
    {
        var pause = TimeSpan.FromMilliseconds(200);
        Join = new() { Targets = [target], Addresses = PeerUrls, Credentials = user, PauseWhenRefused = pause };
        StartsUnconfigured = true;
        return StartAsync();
    }
}
