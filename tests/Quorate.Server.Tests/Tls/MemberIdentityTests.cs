using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;

namespace Quorate.Server.Tests.Tls;

/// <summary>How a node tells members from clients when one CA issues the same kind of certificate to both.</summary>
public sealed class MemberIdentityTests : IDisposable
{
    private static readonly AuthTable Users = AuthTable.Empty.Apply(new AuthCommand.AddUser("shop", default), 1, out _);

    private readonly TestCertificates _ca = new();
    private readonly TlsEnd _peer;
    private readonly NodeTls _node;

    public MemberIdentityTests()
    {
        var options = TlsEnd.Options(_ca.Node("n1"), _ca) with { ClientCertAuth = true };
        var client = new TlsContext(TlsRole.Client, options, NullLogger.Instance, TimeProvider.System);
        _peer = new TlsEnd(options);
        _node = new NodeTls(client, _peer.Context, NullLogger.Instance, TimeProvider.System);
    }

    public void Dispose()
    {
        _node.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task Forwarded_user_name_is_trusted_only_if_the_sender_certificate_names_a_known_member()
    {
        var (shop, member) = (_ca.Node("shop"), _ca.Node("n2"));
        Assert.Null(await ForwardedUserAsync(member));

        Assert.Equal((null, null), await new TlsEnd(TlsEnd.Options(member, _ca)).AcceptAsync(_peer));
        Assert.Equal((null, null), await _peer.AcceptAsync(new TlsEnd(TlsEnd.Options(shop, _ca))));

        Assert.Null(await ForwardedUserAsync(shop));
        Assert.Equal("root", await ForwardedUserAsync(_ca.Node("n2")));
        Assert.Equal("root", await ForwardedUserAsync(_ca.Node("n1")));

        async Task<string?> ForwardedUserAsync(TestCertificate sender) =>
            (await CredentialsAsync(sender, "user=root")).Certificate?.CommonName;
    }

    [Fact]
    public async Task Certificate_of_a_user_cannot_join_as_a_node()
    {
        Assert.Null(await JoinAsync(await CredentialsAsync(_ca.Node("n2"))));
        Assert.Equal(AuthFailures.NotRoot, await JoinAsync(await CredentialsAsync(_ca.Node("shop"))));
    }

    [Fact]
    public void Status_warns_if_clients_and_peers_share_a_CA_while_auth_is_enabled()
    {
        var options = new ServerOptions { ListenPeerUrls = ["https://0.0.0.0:1"], PeerTls = _peer.Context.Options };

        Assert.Contains("share a CA", new SecurityStatus(options, _node, static () => true).SharedCa);
        Assert.Null(new SecurityStatus(options, _node, static () => false).SharedCa);
    }

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("127.0.0.2", false)]
    public async Task Certificate_host_name_is_not_resolved_until_a_join_request(string resolved, bool mayJoin)
    {
        var lookups = 0;
        _peer.Context.Verifier.Names = new PeerNames((_, _) =>
        {
            lookups++;
            return Task.FromResult<IPAddress[]>([IPAddress.Parse(resolved)]);
        });

        var credentials = await CredentialsAsync(_ca.Node("n2", "n2.example.test"));

        Assert.Equal(("n2", 0), (credentials.Certificate?.CommonName, lookups));
        Assert.Equal((mayJoin, 1), (await JoinAsync(credentials) is null, lookups));
    }

    [Fact]
    public async Task Wildcard_certificate_name_may_match_any_PTR_record_of_the_peer_address()
    {
        using var dns = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        using var dead = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var asking = PeerNames.QueryAsync(
            [(IPEndPoint)dead.Client.LocalEndPoint!, (IPEndPoint)dns.Client.LocalEndPoint!], IPAddress.Loopback,
            default);
        var query = await dns.ReceiveAsync();
        var question = query.Buffer[12..(Array.IndexOf(query.Buffer, (byte)0, 12) + 5)];
        byte[] header = [.. query.Buffer[..2], 0x81, 0x80, 0, 1, 0, 2, 0, 0, 0, 0];
        byte[] response = [.. header, .. question, .. Ptr("pod.clients.test."), .. Ptr("pod.peers.test.")];
        await dns.SendAsync(response, query.RemoteEndPoint);
        await asking;

        var names = new PeerNames(
            static (_, _) => throw new SocketException(), static (_, _) => throw new SocketException(),
            (_, _) => asking);

        Assert.True(await names.MatchAsync(["gone.test", "*.peers.test"], IPAddress.Loopback, default));
        Assert.False(await names.MatchAsync(["*.others.test"], IPAddress.Loopback, default));

        static byte[] Ptr(string name) =>
        [
            0xc0, 12, 0, 12, 0, 1, 0, 0, 0, 1, 0, (byte)(name.Length + 1),
            .. name.Split('.').SelectMany(static label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length)),
        ];
    }

    [Fact]
    public async Task Reverse_lookup_starts_while_the_forward_lookup_is_pending()
    {
        var forward = new TaskCompletionSource<IPAddress[]>();
        var names = new PeerNames((_, _) => forward.Task, (_, _) =>
        {
            forward.SetResult([IPAddress.Loopback]);
            return Task.FromResult<string[]>([]);
        });

        Assert.True(await names.MatchAsync(["slow.test"], IPAddress.Loopback, default));
    }

    [Theory]
    [InlineData(SocketError.TryAgain, true)]
    [InlineData(SocketError.HostNotFound, false)]
    public async Task Rejection_of_a_peer_names_a_DNS_outage(SocketError error, bool isOutage)
    {
        _peer.Context.Verifier.Names = new PeerNames((_, _) => throw new SocketException((int)error));

        var failure = await _peer.Context.Verifier.CheckClientAsync(
            new(_ca.Node("n2", "n2.test").Certificate, []), new IPEndPoint(IPAddress.Loopback, 1), [], default);

        Assert.Equal(isOutage, failure!.Message.Contains("DNS lookup of \"n2.test\" failed"));
    }

    private static ValueTask<Failure?> JoinAsync(Credentials credentials) =>
        PeerAccess.AuthorizeAsync(new Caller(credentials), Users, AuthFailures.NotRoot);

    private async Task<Credentials> CredentialsAsync(TestCertificate sender, string? forwarded = null)
    {
        var (verified, failure) = await _node.IdentifyAsync(
            new(sender.Certificate, []), new IPEndPoint(IPAddress.Loopback, 1), default);
        Assert.Null(failure);
        return Credentials.Of(IPAddress.Loopback, verified, authorization: null, forwarded);
    }
}
