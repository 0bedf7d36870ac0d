using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

/// <summary>Which addresses a peer is dialed at, and what is logged while it is unreachable.</summary>
public sealed class PeerHubAddressTests
{
    private const string Elsewhere = "http://elsewhere:2380";
    private readonly MemoryNetwork _network = new();

    [Fact]
    public void Peer_that_starts_slightly_later_is_not_logged_as_unreachable()
    {
        var one = new HubMember(_network, 1);
        one.Link.SetPeers([InfoOf(2, HubMember.UrlOf(2))]);
        _network.Tick(900, one);
        Assert.Empty(one.Lines);

        var two = new HubMember(_network, 2);
        _network.Tick(200, one, two);

        Assert.Equal(["1200 Connected to peer \"n2\"."], one.Lines);
    }

    [Fact]
    public void Unreachable_peer_is_logged_once_with_the_addresses_tried()
    {
        var one = new HubMember(_network, 1, options => With(options, new StartMember("n2", [Elsewhere])));
        one.Link.SetPeers([InfoOf(2, HubMember.UrlOf(2))]);

        _network.Tick(5000, one);

        Assert.Equal(
            [$"1202 Cannot reach peer \"n2\" at {HubMember.UrlOf(2)}, {Elsewhere}: nobody listens. Retrying."],
            one.Lines);
    }

    [Fact]
    public void Peer_that_changed_its_address_is_reached_at_the_url_in_the_initial_cluster_setting()
    {
        var one = new HubMember(_network, 1, options => With(options, new StartMember("n2", [Elsewhere])));
        var two = new HubMember(_network, 2, url: Elsewhere);
        one.Link.SetPeers([InfoOf(2, HubMember.UrlOf(2))]);

        _network.Tick(20, one, two);

        Assert.Equal(["n2 up"], one.News);
    }

    [Fact]
    public void Peer_is_reached_at_a_hinted_address_if_its_configured_address_fails()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, url: Elsewhere);
        one.Link.SetPeers([InfoOf(2, HubMember.UrlOf(2))]);
        _network.Tick(300, one, two);
        Assert.Empty(one.News);

        one.Hub.Hint(new NodeId(2), [Elsewhere]);
        _network.Tick(300, one, two);

        Assert.Equal(["n2 up"], one.News);
    }

    [Fact]
    public void Peer_with_a_tls_url_is_never_dialed_at_a_plaintext_fallback_address()
    {
        const string Secure = "https://elsewhere:2380";
        var one = new HubMember(_network, 1, options => With(options, new StartMember("n2", [Elsewhere])));
        var plaintext = new HubMember(_network, 2, url: Elsewhere);
        one.Link.SetPeers([InfoOf(2, "https://n2:2380")]);

        one.Hub.Hint(new NodeId(2), [Elsewhere]);
        _network.Tick(500, one, plaintext);
        Assert.Empty(_network.Connections);

        var secure = new HubMember(_network, 2, url: Secure);
        one.Hub.Hint(new NodeId(2), [Secure]);
        _network.Tick(500, one, secure);
        Assert.Equal(["n2 up"], one.News);
    }

    [Fact]
    public void Invalid_fallback_addresses_of_a_peer_do_not_evict_a_valid_one()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, url: Elsewhere);
        one.Link.SetPeers([InfoOf(2, HubMember.UrlOf(2))]);

        one.Hub.Hint(new NodeId(2), [Elsewhere]);
        one.Hub.Hint(new NodeId(2), [.. Enumerable.Range(1, 8).Select(static port => $"http://שרת1.invalid:{port}")]);
        _network.Tick(300, one, two);

        Assert.Equal(["n2 up"], one.News);
    }

    [Fact]
    public void New_member_reaches_a_peer_at_a_changed_address_even_if_the_peer_does_not_know_the_member()
    {
        var moved = new HubMember(_network, 1);
        var (two, newcomer) = (new HubMember(_network, 2), new HubMember(_network, 3));
        MemberInfo[] members = [InfoOf(1, Elsewhere), two.Info, newcomer.Info];
        moved.Link.SetPeers(members[..2]);
        two.Link.SetPeers(members);
        newcomer.Link.SetPeers(members);

        _network.Tick(400, moved, two, newcomer);

        Assert.Equal(["n2 up", "n1 up"], newcomer.News);
    }

    [Fact]
    public void Connected_peer_is_not_dialed_at_its_fallback_addresses()
    {
        var (one, two) = (new HubMember(_network, 1), new HubMember(_network, 2));
        one.Link.SetPeers([two.Info]);
        _network.Tick(20, one, two);

        one.Hub.Hint(new NodeId(2), [Elsewhere]);
        _network.StopListening(two.Url);
        two.Hub.Close();
        _network.Tick(2000, one);

        Assert.Equal($"1202 Cannot reach peer \"n2\" at {two.Url}: nobody listens. Retrying.", one.Lines[^1]);
    }

    [Fact]
    public void Wrong_member_at_an_address_is_logged_by_the_dialer_as_unreachable()
    {
        var one = new HubMember(_network, 1);
        var three = new HubMember(_network, 3);
        one.Link.SetPeers([InfoOf(2, three.Url)]);

        _network.Tick(500, one, three);
        Assert.Empty(one.Lines);
        _network.Tick(1000, one, three);

        Assert.Equal(
            [$"1202 Cannot reach peer \"n2\" at {three.Url}: a different member responds at that address. "
                + "Retrying."], one.Lines);
        Assert.Empty(three.Lines);
    }

    [Fact]
    public void Refused_connection_is_not_reported_if_it_was_to_a_fallback_address()
    {
        var one = new HubMember(_network, 1, options => With(options, new StartMember("n2", [Elsewhere])));
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([two.Info]);
        _network.Tick(200, one, two);

        // Dials to the peer's configured address now hang, while dials to its fallback address are refused.
        _network.Silence(two.Url);
        _network.Connections.ForEach(static connection => connection.Dialer.Close());
        _network.Tick(1000, one);

        Assert.Equal(["n2 up", "n2 down"], one.News);
    }

    private static MemberInfo InfoOf(ulong id, string url) => new(new NodeId(id), $"n{id}", [url]);

    private static PeerHubOptions With(PeerHubOptions options, params StartMember[] said) => new()
    {
        Self = options.Self,
        Name = options.Name,
        ClusterId = options.ClusterId,
        DirectoryId = options.DirectoryId,
        SaidAddresses = said,
    };
}
