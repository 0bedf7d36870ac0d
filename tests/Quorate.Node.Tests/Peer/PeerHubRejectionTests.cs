using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

public sealed class PeerHubRejectionTests
{
    private readonly MemoryNetwork _network = new();

    public static TheoryData<RefusedBecause, string> Strangers() => new()
    {
        { RefusedBecause.ForeignCluster, "cluster" },
        { RefusedBecause.NewerProtocol, "newer" },
        { RefusedBecause.OtherDirectory, "directory" },
    };

    [Theory]
    [MemberData(nameof(Strangers))]
    public void Rejection_of_a_mismatched_peer_is_logged_once_by_each_side(RefusedBecause because, string what)
    {
        var one = new HubMember(_network, 1, static options => Known(options));
        var two = new HubMember(_network, 2, options => Stranger(options, what));
        two.Link.SetPeers([one.Info]);

        _network.Tick(2000, one, two);

        Assert.Empty(one.News);
        Assert.Empty(two.News);
        Assert.True(one.Metrics.Refusals(because) > 10);
        Assert.True(two.Metrics.Refusals(because) > 10);
        var line = Assert.Single(one.Lines);
        Assert.StartsWith("1203 ", line);
        Assert.Contains("n1", line);
        Assert.Contains("n2", line);
        Assert.StartsWith("1204 ", Assert.Single(two.Lines));
    }

    [Fact]
    public void Member_that_dials_itself_is_rejected()
    {
        var one = new HubMember(_network, 1);
        one.Link.SetPeers([new MemberInfo(new NodeId(2), "n2", [one.Url])]);

        _network.Tick(2000, one);

        Assert.Empty(one.News);
        Assert.True(one.Metrics.Refusals(RefusedBecause.SelfSent) > 0);
        Assert.Contains(
            "a different member responds at that address", Assert.Single(one.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Connection_intended_for_another_member_is_rejected()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([new MemberInfo(new NodeId(3), "n3", [two.Url])]);

        _network.Tick(500, one, two);

        Assert.Empty(one.News);
        Assert.Empty(two.News);
        Assert.True(two.Metrics.Refusals(RefusedBecause.Misdirected) > 0);
    }

    [Fact]
    public void Member_that_returns_with_a_different_directory_id_is_rejected()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([two.Info]);
        _network.Tick(5, one, two);
        two.Hub.Close();
        _network.Run();

        var wiped = new HubMember(_network, 2, static options => Stranger(options, "directory"));
        _network.Tick(500, one, wiped);

        Assert.Equal(["n2 up", "n2 down"], one.News);
        Assert.True(one.Metrics.Refusals(RefusedBecause.OtherDirectory) > 0);
    }

    [Fact]
    public void Repeated_rejection_of_a_peer_is_logged_again_only_after_a_successful_connection()
    {
        var one = new HubMember(_network, 1);
        var foreign = new HubMember(_network, 2, static options => Stranger(options, "cluster"));
        foreign.Link.SetPeers([one.Info]);
        _network.Tick(200, one, foreign);
        foreign.Hub.Close();
        _network.Run();

        var two = new HubMember(_network, 2);
        two.Link.SetPeers([one.Info]);
        _network.Tick(200, one, two);

        Assert.Equal(["n2 up"], one.News);
        Assert.Equal(2, one.Lines.Count);

        two.Hub.Close();
        _network.Tick(5, one);
        var logged = one.Lines.Count;
        foreign = new HubMember(_network, 2, static options => Stranger(options, "cluster"));
        foreign.Link.SetPeers([one.Info]);
        _network.Tick(200, one, foreign);

        Assert.Equal(logged + 1, one.Lines.Count);
    }

    [Fact]
    public void Peer_with_different_timing_settings_is_accepted_and_logged_once()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, static options => Stranger(options, "timing"));
        one.Link.SetPeers([two.Info]);
        _network.Tick(5, one, two);
        _network.Connections[0].Dialer.Close();
        _network.Tick(200, one, two);

        Assert.Single(one.Lines, static line => line.StartsWith("1206 ", StringComparison.Ordinal));
        Assert.Equal(["n2 up", "n2 down", "n2 up"], one.News);
    }

    [Fact]
    public void Invalid_data_closes_the_connection_and_its_logging_is_rate_limited()
    {
        var one = new HubMember(_network, 1);
        for (var i = 0; i < 100; i++)
        {
            Call(one).Bytes("GET / HTTP/1.1\r\nHost: quorate\r\n\r\n"u8.ToArray());
        }

        _network.Run();
        Assert.Equal(100, one.Metrics.Garbage);
        Assert.Equal(10, one.Lines.Count);
        Assert.Contains("http://stranger", one.Lines[0]);

        _network.Tick(1000, one);
        Assert.StartsWith("1207 ", one.Lines[^1]);
        Assert.Contains("90", one.Lines[^1]);
    }

    [Fact]
    public void Http_requests_to_the_peer_port_get_a_response_and_are_logged_once_a_minute()
    {
        var one = new HubMember(_network, 1, static options => new PeerHubOptions
        {
            Self = options.Self,
            Name = options.Name,
            ClusterId = options.ClusterId,
            DirectoryId = options.DirectoryId,
            AdvertisedClientUrls = ["http://n1:2379"],
            AnswerToHttp = "HTTP/1.1 421 elsewhere"u8.ToArray(),
        });
        foreach (var request in new[] { "GET / HTTP/1.1\r\n\r\n", "PUT /key/a HTTP/1.1\r\n", "OPTIONS * HTTP/1.1" })
        {
            var client = Call(one);
            client.Bytes(System.Text.Encoding.ASCII.GetBytes(request));
            client.Bytes("and a body that is never read"u8.ToArray());
            _network.Run();
            Assert.Equal("HTTP/1.1 421 elsewhere", client.Text);
            Assert.False(client.IsClosed);
        }

        Assert.StartsWith("1210 http://stranger sent an HTTP request", Assert.Single(one.Lines));
        Assert.Contains("http://n1:2379", one.Lines[0]);
        _network.Tick(5999, one);
        Call(one).Bytes("GET / HTTP/1.1"u8.ToArray());
        _network.Run();
        Assert.Single(one.Lines);
        _network.Tick(1, one);
        Call(one).Bytes("GET / HTTP/1.1"u8.ToArray());
        _network.Run();
        Assert.Equal(2, one.Lines.Count);
    }

    [Fact]
    public void Inbound_connection_is_closed_if_it_sends_a_rejection_before_the_handshake()
    {
        var one = new HubMember(_network, 1);
        var stranger = Call(one);
        stranger.Bytes(Samples.Written(new HandshakeRejection(RefusedBecause.Removed, "you are out").Write));

        _network.Run();

        Assert.Empty(one.News);
        Assert.True(stranger.IsClosed);
    }

    [Fact]
    public void Random_bytes_never_establish_a_peer_connection()
    {
        var random = new TestRandom(99);
        var one = new HubMember(_network, 1);
        for (var round = 0; round < 500; round++)
        {
            var stranger = Call(one);
            if (random.Below(2) == 0)
            {
                stranger.Bytes(Samples.Written(Samples.Hello().Write));
            }

            var bytes = new byte[random.Below(200)];
            foreach (ref var value in bytes.AsSpan())
            {
                value = (byte)random.Next();
            }

            stranger.Bytes(bytes);
            _network.Run();
        }

        _network.Tick(1000, one);
        Assert.Empty(one.News);
    }

    [Fact]
    public void Connections_that_send_no_handshake_are_limited_in_number_and_time_out()
    {
        var one = new HubMember(_network, 1);
        var strangers = Enumerable.Range(0, 100).Select(_ => Call(one)).ToList();
        _network.Run();
        Assert.Equal(36, strangers.Count(static stranger => stranger.IsClosed));

        _network.Tick(301, one);

        Assert.All(strangers, static stranger => Assert.True(stranger.IsClosed));
    }

    [Fact]
    public void Stalled_handshakes_do_not_prevent_a_member_from_connecting()
    {
        var (one, two) = (new HubMember(_network, 1), new HubMember(_network, 2));
        var stalled = Enumerable.Range(0, 64).Select(_ => Call(one)).ToList();

        two.Link.SetPeers([one.Info]);
        _network.Tick(20, one, two);

        Assert.Equal(["n1 up"], two.News);
        Assert.Equal([stalled[0]], stalled.Where(static stranger => stranger.IsClosed));
    }

    private static PeerHubOptions Known(PeerHubOptions options) => new()
    {
        Self = options.Self,
        Name = options.Name,
        ClusterId = options.ClusterId,
        DirectoryId = options.DirectoryId,
        KnownDirectory = static id => (UInt128)(0xD0 + id.Value),
    };

    private static PeerHubOptions Stranger(PeerHubOptions options, string what) => new()
    {
        Self = options.Self,
        Name = options.Name,
        ClusterId = what == "cluster" ? 0xC2 : options.ClusterId,
        DirectoryId = what == "directory" ? 0xBAD : options.DirectoryId,
        ProtocolMin = what == "newer" ? (ushort)2 : (ushort)1,
        ProtocolMax = what == "newer" ? (ushort)3 : (ushort)1,
        ElectionTimeout = TimeSpan.FromMilliseconds(what == "timing" ? 750 : 1000),
    };

    private Stranger Call(HubMember member)
    {
        var stranger = new Stranger();
        _network.TransportOf("http://stranger").Dial(member.Url, stranger);
        _network.Run();
        return stranger;
    }
}

/// <summary>A client that connects and sends arbitrary bytes.</summary>
internal sealed class Stranger : IPeerConnectionHandler
{
    private IPeerConnection? _connection;

    public bool IsClosed { get; private set; }

    public void Bytes(byte[] bytes) => _connection?.TrySend(bytes);

    public void Connected(IPeerConnection connection) => _connection = connection;

    /// <summary>The bytes that this client has received, as text.</summary>
    public string Text { get; private set; } = "";

    public int Received(ReadOnlySpan<byte> bytes)
    {
        Text += System.Text.Encoding.ASCII.GetString(bytes);
        return bytes.Length;
    }

    public void Closed(bool refused, string why) => IsClosed = true;
}
