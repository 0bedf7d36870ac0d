namespace Quorate.Cli.Certs;

/// <summary>The node or user that a certificate is for.</summary>
/// <param name="IsNode">True for a node, false for a client.</param>
/// <param name="Name">The name of the node or user, which is safe to use in a file name.</param>
/// <param name="Hosts">A node's host names and IP addresses. Empty if none were given.</param>
internal sealed record CertificateSubject(bool IsNode, string Name, IReadOnlyList<string> Hosts)
{
    /// <summary>
    /// The common name in every node certificate. No client certificate is ever issued with it. Passing it to
    /// <c>--peer-cert-allowed-cn</c> keeps clients off the peer port, even though their certificates come from the same
    /// CA.
    /// </summary>
    public const string NodeCommonName = "quorate-node";

    public const string NodePrefix = "node-";
    public const string ClientPrefix = "client-";
    public const string RootUser = "root";

    /// <summary>Every node certificate is also valid for these, so that tools work on the node's own machine.</summary>
    public static IReadOnlyList<string> Loopback { get; } = ["localhost", "127.0.0.1", "::1"];

    /// <summary>Three nodes on this machine, and the root user.</summary>
    public static IReadOnlyList<CertificateSubject> LocalCluster { get; } =
        [Node("n1", Loopback), Node("n2", Loopback), Node("n3", Loopback), Client(RootUser)];

    public string CommonName => IsNode ? NodeCommonName : Name;

    /// <summary>The name of the certificate and key files, without the extension.</summary>
    public string FileStem => (IsNode ? NodePrefix : ClientPrefix) + Name;

    public static CertificateSubject Node(string name, IReadOnlyList<string> hosts) => new(IsNode: true, name, hosts);

    public static CertificateSubject Client(string user) => new(IsNode: false, user, []);
}
