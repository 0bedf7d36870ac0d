using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.TestKit;

/// <summary>
/// A directory from <c>quorate cert</c>: a CA, a server and a peer certificate for each node, and a client
/// certificate. The client certificate names no user, so with authentication on, a request needs a token.
/// </summary>
public sealed class Certificates(Build quorate, string folder)
{
    private const string ClientStem = "client-load";
    private volatile SslStreamCertificateContext? _client;

    /// <summary>The names of all key pairs but the CA's, without the extension.</summary>
    public static IReadOnlyList<string> Stems { get; } =
        [.. NodeNames.SelectMany(name => (string[])[ServerStem(name), PeerStem(name)]), ClientStem];

    /// <summary>The host name of each node. The default is three nodes on localhost.</summary>
    public Dictionary<string, string> Hosts { get; init; } = NodeNames.ToDictionary(name => name, _ => "localhost");

    public string CaFile => CertFile("ca");

    /// <summary>The TLS flags of a client, as etcdctl and the load generator name them.</summary>
    public string[] ClientFlags => ["--cacert", CaFile, "--cert", CertFile(ClientStem), "--key", KeyFile(ClientStem)];

    private static string[] NodeNames => ["n1", "n2", "n3"];

    public static string ServerStem(string node) => $"node-{node}";

    public static string PeerStem(string node) => $"node-{node}-peer";

    public string CertFile(string stem) => Path.Combine(folder, stem + ".crt");

    public string KeyFile(string stem) => Path.Combine(folder, stem + ".key");

    /// <summary>Runs <c>quorate cert</c>, which creates what is missing and reuses an existing CA.</summary>
    public async Task<Certificates> IssueAsync(params string[] flags)
    {
        var nodes = Hosts.SelectMany(
            host => (string[])["--node", $"{host.Key}={host.Value}", "--node", $"{host.Key}-peer={host.Value}"]);
        await Checkout.RunAsync(
            quorate.Command[0],
            [.. quorate.Command.Skip(1).SkipLast(1), "cert", "--dir", folder, .. nodes, "--client", "load", .. flags]);
        ReloadClient();
        return this;
    }

    /// <summary>Makes new connections use the client certificate that is on disk now.</summary>
    public void ReloadClient() => _client = Load(ClientStem);

    public SslStreamCertificateContext Load(string stem) => SslStreamCertificateContext.Create(
        X509Certificate2.CreateFromPemFile(CertFile(stem), KeyFile(stem)), null, offline: true);

    /// <summary>The flags for mutual TLS with clients and peers. etcd accepts them too.</summary>
    public string[] FlagsFor(string node) =>
    [
        "--cert-file", CertFile(ServerStem(node)), "--key-file", KeyFile(ServerStem(node)),
        "--trusted-ca-file", CaFile, "--client-cert-auth",
        "--peer-cert-file", CertFile(PeerStem(node)), "--peer-key-file", KeyFile(PeerStem(node)),
        "--peer-trusted-ca-file", CaFile, "--peer-client-cert-auth",
    ];

    /// <summary>TLS options that present the client certificate and disable session resumption.</summary>
    public SslClientAuthenticationOptions ClientOptions()
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(CaFile);
        return new() { CertificateChainPolicy = trust, ClientCertificateContext = _client, AllowTlsResume = false };
    }
}
