using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Quorate.Server.Tests.Tls;

/// <summary>Tests whether the client port identifies a certificate's holder as a user, a peer or neither.</summary>
public sealed class ClientIdentityTests : IDisposable
{
    private static readonly IPEndPoint Remote = new(IPAddress.Loopback, 1);

    private readonly TestCertificates _clients = new("Client CA");
    private readonly TestCertificates _peers = new("Peer CA");

    private TlsOptions ClientPort => TlsEnd.Options(_clients.Node(), _clients) with { ClientCertAuth = true };

    private TlsOptions PeerPort => TlsEnd.Options(_peers.Node(), _peers);

    public void Dispose()
    {
        _clients.Dispose();
        _peers.Dispose();
    }

    [Fact]
    public async Task Common_name_identifies_the_user_only_if_client_cert_auth_is_on()
    {
        var alice = _clients.Client("alice");

        Assert.Equal("alice, no peer", await IdentifyAsync(ClientPort, new(), alice));
        Assert.Equal(", no peer", await IdentifyAsync(ClientPort with { ClientCertAuth = false }, new(), alice));
    }

    [Fact]
    public async Task Client_port_accepts_a_certificate_from_the_peer_CA_but_maps_it_to_no_user()
    {
        var node = _peers.Node("root");
        var revoked = _peers.Revoke(node.Certificate);

        Assert.Equal(", peer", await IdentifyAsync(ClientPort, PeerPort, node));
        Assert.Equal("unknown_ca", await IdentifyAsync(ClientPort, PeerPort with { TrustedCaFile = null }, node));
        Assert.Equal("unknown_ca", await IdentifyAsync(ClientPort, PeerPort with { CrlFile = revoked }, node));
        Assert.Equal("unknown_ca", await IdentifyAsync(ClientPort with { CrlFile = revoked }, PeerPort, node));
        Assert.Equal("unknown_ca", await IdentifyAsync(ClientPort, PeerPort, _peers.Client()));
    }

    [Fact]
    public async Task Client_certificate_is_not_treated_as_a_peer_even_if_clients_and_peers_share_a_CA()
    {
        var shared = ClientPort;
        Task<string> Identify(TestCertificate certificate) => IdentifyAsync(shared, shared, certificate);

        Assert.Equal("a, peer", await Identify(_clients.Node("a")));
        Assert.Equal("a, no peer", await Identify(_clients.Issue("a", [TestCertificates.ClientAuth], ["127.0.0.1"])));
        Assert.Equal("a, no peer", await Identify(_clients.Issue("a", usages: [], hosts: [])));
        Assert.Equal("a, no peer", await Identify(_clients.Node("a", "192.0.2.1")));
        Assert.Equal(
            "a, no peer", await IdentifyAsync(shared, shared with { AllowedCommonNames = ["b"] }, _clients.Node("a")));
    }

    [Fact]
    public async Task Client_port_recognizes_a_peer_certificate_even_if_certificates_are_optional()
    {
        var open = TlsEnd.Options(_clients.Node());

        Assert.Equal(", peer", await IdentifyAsync(open, PeerPort, _peers.Node()));
        Assert.Equal("anonymous", await IdentifyAsync(open, PeerPort, _clients.Client()));
        Assert.Equal("anonymous", await IdentifyAsync(open, PeerPort, certificate: null));
    }

    [Fact]
    public async Task Revoked_client_cannot_resume_its_session()
    {
        var (alice, list) = (_clients.Client("alice"), _clients.Revoke());
        using var node = Open(ClientPort with { CrlFile = list }, new());
        var options = _clients.ClientOptions(alice);
        Assert.Equal("alice, no peer", await IdentifyAsync(node, options));
        Assert.Equal("alice, no peer", await IdentifyAsync(node, options));

        File.Move(_clients.Revoke(alice.Certificate), list, overwrite: true);

        Assert.Equal("revoked", await IdentifyAsync(node, options));
    }

    [Fact]
    public async Task Client_certificate_passed_by_a_host_application_is_ignored_unless_its_CA_is_trusted()
    {
        using var node = Open(ClientPort, new());
        var host = new HostCertificates(node);
        var good = new DefaultHttpContext { Connection = { ClientCertificate = _clients.Client("a").Certificate } };
        var bad = new DefaultHttpContext { Connection = { ClientCertificate = _peers.Client("a").Certificate } };

        await host.IdentifyAsync(good);
        await host.IdentifyAsync(bad);

        Assert.Equal(new VerifiedCertificate("a", IsPeer: false), good.Features.Get<VerifiedCertificate>());
        Assert.Null(bad.Features.Get<VerifiedCertificate>());
    }

    [Theory]
    [InlineData("http://127.0.0.1:1", "unix:///run/peer.sock", false, false, null)]
    [InlineData("http://0.0.0.0:1", "http://127.0.0.1:2", false, false, "clients without TLS or authentication (")]
    [InlineData("http://0.0.0.0:1", "http://127.0.0.1:2", true, true, "clients without TLS (http://0.0.0.0:1).")]
    [InlineData("https://0.0.0.0:1", "http://127.0.0.1:2", false, false, "clients without authentication")]
    [InlineData("https://0.0.0.0:1", "http://127.0.0.1:2", false, true, null)]
    [InlineData("https://0.0.0.0:1", "https://0.0.0.0:2", false, true, "accepts peers without authentication")]
    [InlineData("https://0.0.0.0:1", "http://0.0.0.0:2", true, false, "accepts peers without TLS or authentication")]
    [InlineData("https://0.0.0.0:1", "https://0.0.0.0:2", true, false, null)]
    public void Non_loopback_listener_causes_a_warning_unless_it_has_TLS_and_authentication(
        string clientUrl, string peerUrl, bool requiresCertificates, bool hasUsers, string? expected)
    {
        var tls = TlsEnd.Options(_clients.Node(), requiresCertificates ? _clients : null);
        using var node = Open(tls, tls);
        var options = new ServerOptions
        {
            ListenClientUrls = [clientUrl],
            ListenPeerUrls = [peerUrl],
            ClientTls = tls,
            PeerTls = tls,
        };

        var warning = new SecurityStatus(options, node, () => hasUsers).Exposure;

        Assert.Equal(expected is null, warning is null);
        Assert.Contains(expected ?? "", warning ?? "", StringComparison.Ordinal);
    }

    private static NodeTls Open(TlsOptions client, TlsOptions peer) => new(
        new TlsContext(TlsRole.Client, client, NullLogger.Instance, TimeProvider.System, limits: TlsEnd.Patient),
        new TlsEnd(peer).Context, NullLogger.Instance, TimeProvider.System);

    private async Task<string> IdentifyAsync(TlsOptions client, TlsOptions peer, TestCertificate? certificate)
    {
        using var node = Open(client, peer);
        return await IdentifyAsync(node, _clients.ClientOptions(certificate));
    }

    private static async Task<string> IdentifyAsync(NodeTls node, SslClientAuthenticationOptions options)
    {
        var (server, client) = await TlsEnd.PairAsync();
        await using var tls = new SslStream(client);
        await using (server)
        {
            options.TargetHost = "localhost";
            var accepting = node.AcceptClientAsync(server, Remote, default);
            await tls.AuthenticateAsClientAsync(options);
            if (await TlsEnd.FailureOfAsync(accepting, server) is { } failure)
            {
                return failure.Reason;
            }

            // Send the client one byte, because a TLS 1.3 client receives its session ticket only when it first reads.
            var (stream, verified) = await accepting;
            await stream.WriteAsync(new byte[1]);
            await tls.ReadExactlyAsync(new byte[1]);
            return verified is null ? "anonymous" : $"{verified.CommonName}, {(verified.IsPeer ? "peer" : "no peer")}";
        }
    }
}
