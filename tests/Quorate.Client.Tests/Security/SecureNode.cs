using Quorate.Client.Tests.Nodes;
using Quorate.Server;

namespace Quorate.Client.Tests.Security;

/// <summary>
/// A node that listens on http, https, unix and unixs and requires client certificates. Its auth tokens are JWTs. A
/// test can invalidate them all by changing a user or role, instead of waiting for them to expire.
/// </summary>
public sealed class SecureNode : ClusterFixture
{
    internal TestCertificates Certificates { get; } = new();

    /// <summary>The plaintext port, as <c>host:port</c>.</summary>
    public string Plain => Endpoint;

    /// <summary>The TLS port, as <c>host:port</c>.</summary>
    public string Secure { get; } = Ports.TakeAddress();

    public string Directory => Certificates.Directory;

    /// <summary>Options that retry each endpoint for minutes, so that tests do not fail on a slow machine.</summary>
    public static QuorateClientOptions Patient(params string[] endpoints) => new()
    {
        Endpoints = endpoints,
        CallTimeout = Wait.Limit,
        ConnectTimeout = Wait.Limit,
        LeaderTimeout = Wait.Limit,
    };

    public ClientTlsOptions TlsOf(string user)
    {
        var own = Certificates.Client(user);
        return new ClientTlsOptions { CaFile = Certificates.CaFile, CertFile = own.CertFile, KeyFile = own.KeyFile };
    }

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        await Client.Kv.PutAsync("first", "1");
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        Certificates.Dispose();
    }

    protected override void Configure(EmbeddedNodeOptions node)
    {
        var own = Certificates.Intermediate().Node("n1", "127.0.0.1", "n1.test");
        var secret = Certificates.Write("jwt", new string('s', 64));

        // Windows allows no colon in a file name.
        string[] sockets = OperatingSystem.IsWindows()
            ? []
            : [$"unix://{Directory}/p", $"unixs://{Directory}/n1.test:1"];
        node.ListenClientUrls = [$"http://{Plain}", $"https://{Secure}", .. sockets];
        node.AdvertiseClientUrls = [];
        node.ClientTls = new()
        {
            CertFile = own.CertFile,
            KeyFile = own.KeyFile,
            TrustedCaFile = Certificates.CaFile,
            ClientCertAuth = true,
        };
        node.Auth = new()
        {
            BcryptCost = 4,
            Jwt = new() { SignMethod = "HS256", PrivateKeyFile = secret, Ttl = TimeSpan.FromHours(1) },
        };
    }
}
