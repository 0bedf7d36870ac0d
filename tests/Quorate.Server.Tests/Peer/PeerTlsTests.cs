using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Quorate.Node;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Peer;

/// <summary>The peer transport over TLS and unix sockets.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private const string AnyPort = "https://127.0.0.1:0";

    private readonly TestCertificates _ca = new();

    [Theory]
    [InlineData("https")]
    [InlineData("unix")]
    [InlineData("unixs")]
    public async Task Bytes_arrive_in_order_in_both_directions_while_sends_pile_up(string scheme)
    {
        var listen = scheme == "https" ? AnyPort : $"{scheme}://{_ca.Directory}/s";
        await using var server = Bind(listen, _ca.Node());
        await using var client = Bind(AnyPort, _ca.Node());
        var (accepted, dialed) = (Listen(server), new Recorder());
        var bytes = new byte[3 << 20];
        new Random(30).NextBytes(bytes);

        client.Dial(scheme == "https" ? UrlOf(server) : listen, dialed);
        IPeerConnection[] ends = [await dialed.WhenConnected, await accepted.WhenConnected];
        foreach (var chunk in bytes.Chunk(10_001))
        {
            Assert.All(ends, end => Assert.True(end.TrySend(chunk)));
        }

        var received = await Task.WhenAll(accepted.ReadAsync(bytes.Length), dialed.ReadAsync(bytes.Length));
        Assert.All(received, one => Assert.True(bytes.SequenceEqual(one)));
        ends[0].Close();
        Assert.False((await accepted.WhenClosed).Refused);
    }

    [Fact]
    public async Task Peer_can_connect_even_if_stalled_connections_occupy_every_handshake_slot()
    {
        await using var server = Bind(AnyPort, _ca.Node(), limit: 4);
        await using var client = Bind(AnyPort, _ca.Node());
        var accepted = Listen(server);
        var stalled = new List<Socket>();
        for (var i = 0; i < 5; i++)
        {
            stalled.Add(await TcpParts.ConnectAsync(server));
        }

        // The server closes the oldest connection when it reaches its handshake limit, so wait for that.
        await TcpParts.WhenEndedAsync(stalled[0]);
        client.Dial(UrlOf(server), new Recorder());

        Assert.NotNull(await accepted.WhenConnected);
        stalled.ForEach(static socket => socket.Dispose());
    }

    [Theory]
    [InlineData("foreign client", "is signed by an unknown CA", "rejected this node's certificate")]
    [InlineData("client elsewhere", "has no SAN for the address 127.0.0.1", "rejected this node's certificate")]
    [InlineData("foreign server", null, "is signed by an unknown CA")]
    public async Task A_bad_certificate_is_logged_with_its_cause(string fault, string? atServer, string atClient)
    {
        using var foreign = new TestCertificates("Foreign CA");
        var (serverLog, clientLog) = (new TestLog(), new TestLog());
        await using var server = Bind(AnyPort, (fault == "foreign server" ? foreign : _ca).Node(), serverLog);
        await using var client = Bind(
            AnyPort,
            (fault == "foreign client" ? foreign : _ca).Node("n", fault == "client elsewhere" ? ["10.1.2.3"] : []),
            clientLog);
        var (accepted, dialed) = (Listen(server), new Recorder());

        client.Dial(UrlOf(server), dialed);

        var (refused, why) = await dialed.WhenClosed;
        Assert.False(refused);
        Assert.Contains(atClient, why, StringComparison.Ordinal);
        Assert.Contains(atClient, Assert.Single(clientLog.Lines), StringComparison.Ordinal);
        if (atServer is not null)
        {
            await serverLog.AwaitAsync(atServer);
            Assert.False(accepted.WhenConnected.IsCompleted);
        }
    }

    [Theory]
    [InlineData(false, "example.test")]
    [InlineData(true, "localhost")]
    public async Task Dialer_sends_the_discovery_domain_as_the_TLS_server_name_unless_a_trusted_CA_is_set(
        bool hasCa, string expected)
    {
        using var listener = UnixSocket.Bind(new UnixDomainSocketEndPoint($"{_ca.Directory}/s"));
        listener.Listen();
        var tls = new TlsOptions { TrustedCaFile = hasCa ? _ca.CaFile : null };
        await using var client = Bind("http://127.0.0.1:0", tls, new TestLog(), domain: "example.test");

        client.Dial($"unixs://{_ca.Directory}/s", new Recorder());

        await using var stream = new SslStream(new NetworkStream(await listener.AcceptAsync(), ownsSocket: true));
        var hello = await Assert.ThrowsAsync<InvalidDataException>(() => stream.AuthenticateAsServerAsync(
            static (_, hello, _, _) => throw new InvalidDataException(hello.ServerName), state: null));
        Assert.Equal(expected, hello.Message);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Dial_to_a_missing_unix_socket_is_reported_as_connection_refused()
    {
        await using var client = TcpParts.Bind();
        var dialed = new Recorder();

        client.Dial($"unix://{_ca.Directory}/s", dialed);

        Assert.Equal((true, "the socket file does not exist"), await dialed.WhenClosed);
    }

    public void Dispose() => _ca.Dispose();

    private static string UrlOf(TcpPeerTransport transport) =>
        $"https://{IPAddress.Loopback}:{transport.BoundTo[0].Port}";

    private static Recorder Listen(TcpPeerTransport transport)
    {
        var accepted = new Recorder();
        transport.Listen(connection =>
        {
            accepted.Connected(connection);
            return accepted;
        });
        return accepted;
    }

    private static TcpPeerTransport Bind(string url, TlsOptions tls, TestLog log, int limit = 64, string? domain = null)
    {
        var limits = new HandshakeLimits { AcceptedMax = limit, Timeout = TimeSpan.FromMinutes(5) };
        var context = new TlsContext(TlsRole.Peer, tls, log.CreateLogger(), TimeProvider.System, limits: limits);
        return TcpPeerTransport.Bind(
            new TcpPeerOptions
            {
                ListenUrls = [url],
                Tls = new PeerTls(context, domain),
                AcceptedMax = limit,
                DialTimeout = TcpParts.Patience,
            },
            log.CreateLogger());
    }

    private TcpPeerTransport Bind(string url, TestCertificate own, TestLog? log = null, int limit = 64) => Bind(
        url, new TlsOptions { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = _ca.CaFile },
        log ?? new TestLog(), limit);
}
