namespace Quorate.Server;

/// <summary>
/// Whether a <see cref="TlsContext"/> serves clients or peers. This also selects which command-line flags its error
/// messages mention.
/// </summary>
internal sealed class TlsRole
{
    private readonly string _prefix;

    private TlsRole(string name, string prefix)
    {
        (Name, _prefix) = (name, prefix);
        Threads = new HandshakeThreads($"quorate-tls-{name}", Math.Max(1, Environment.ProcessorCount / 2));
    }

    /// <summary>The client and metrics listeners.</summary>
    public static TlsRole Client { get; } = new("client", "--");

    /// <summary>Connections between members.</summary>
    public static TlsRole Peer { get; } = new("peer", "--peer-");

    /// <summary><c>client</c> or <c>peer</c>.</summary>
    public string Name { get; }

    /// <summary>Each role has its own threads, so that a flood of clients does not delay a peer.</summary>
    public HandshakeThreads Threads { get; }

    public string CertFlag => _prefix + "cert-file";

    public string KeyFlag => _prefix + "key-file";

    public string ClientCertFlag => _prefix + "client-cert-file";

    public string ClientKeyFlag => _prefix + "client-key-file";

    public string CaFlag => _prefix + "trusted-ca-file";

    public string CertAuthFlag => _prefix + "client-cert-auth";

    public string AutoFlag => _prefix + "auto-tls";

    public string CrlFlag => $"--{Name}-crl-file";

    public string HostnameFlag => $"--{Name}-cert-allowed-hostname";

    public string CommonNameFlag => this == Peer ? "--peer-cert-allowed-cn" : nameof(TlsOptions.AllowedCommonNames);
}
