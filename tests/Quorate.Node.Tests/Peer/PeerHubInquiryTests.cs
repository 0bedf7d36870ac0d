using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

/// <summary>Identity queries, invitations to join and removal notices between peers.</summary>
public sealed class PeerHubInquiryTests
{
    private readonly MemoryNetwork _network = new();

    [Fact]
    public void Identity_query_identifies_the_node_and_leaves_no_connection_open()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, options => As(options, NodeState.Unconfigured, cluster: 0));

        one.Hub.Inquire(two.Url, 7);
        _network.Tick(500, one, two);

        Assert.Equal(["inquiry 7: n2"], one.News);
        Assert.Empty(two.News);
        Assert.Empty(one.Lines);
        Assert.Empty(two.Lines);
        Assert.False(one.Hub.IsUp(new NodeId(2)));
        Assert.Single(_network.Connections);
        Assert.False(_network.Connections[0].Dialer.TrySend([1]));
    }

    [Fact]
    public void Member_of_any_cluster_responds_to_an_identity_query_without_affecting_peer_connections()
    {
        var one = new HubMember(_network, 1);
        var foreign = new HubMember(_network, 2, options => As(options, NodeState.Member, cluster: 0xC9));
        var mate = new HubMember(_network, 3);
        one.Link.SetPeers([mate.Info]);
        _network.Tick(5, one, foreign, mate);

        one.Hub.Inquire(foreign.Url, 1);
        one.Hub.Inquire(mate.Url, 2);
        one.Hub.Inquire(one.Url, 3);
        _network.Tick(300, one, foreign, mate);

        Assert.Equal(["n3 up", "inquiry 1: n2", "inquiry 2: n3", "inquiry 3: n1"], one.News);
        Assert.Equal(["n1 up"], mate.News);
        Assert.True(one.Hub.IsUp(mate.Info.Id));
    }

    [Fact]
    public void Identity_query_to_an_unused_address_reports_exactly_one_failure()
    {
        var one = new HubMember(_network, 1);

        one.Hub.Inquire("http://nobody:1", 5);
        _network.Tick(1000, one);

        Assert.Equal(["inquiry 5: nobody listens"], one.News);
    }

    [Fact]
    public void Identity_query_without_a_response_times_out()
    {
        var one = new HubMember(_network, 1);
        _network.IsCut = true;

        one.Hub.Inquire("http://silent:1", 5);
        _network.Tick(300, one);
        Assert.Empty(one.News);
        _network.Tick(700, one);

        Assert.Equal(["inquiry 5: connection timed out"], one.News);
    }

    [Fact]
    public void Identity_query_that_gets_an_invalid_response_reports_exactly_one_failure()
    {
        var one = new HubMember(_network, 1);
        _network.TransportOf("http://web:80").Listen(static connection =>
        {
            connection.TrySend("HTTP/1.1 400 Bad Request\r\n\r\n"u8);
            return new Mute();
        });

        one.Hub.Inquire("http://web:80", 5);
        _network.Tick(1000, one);

        Assert.StartsWith("inquiry 5: it sent ", Assert.Single(one.News), StringComparison.Ordinal);
    }

    [Fact]
    public void Identity_query_reports_an_incompatible_protocol_version()
    {
        var one = new HubMember(_network, 1);
        var newer = new HubMember(_network, 2, options => new PeerHubOptions
        {
            Self = options.Self,
            Name = options.Name,
            ClusterId = 0xC1,
            DirectoryId = options.DirectoryId,
            ProtocolMin = 2,
            ProtocolMax = 3,
        });

        one.Hub.Inquire(newer.Url, 5);
        _network.Tick(5, one, newer);

        Assert.Contains(
            "uses peer protocol 2-3, which is newer than protocol "
            + "1-1", Assert.Single(one.News), StringComparison.Ordinal);
    }

    [Fact]
    public void Close_completes_pending_identity_queries()
    {
        var one = new HubMember(_network, 1);
        _network.IsCut = true;
        one.Hub.Inquire("http://silent:1", 5);

        one.Hub.Close();
        one.Hub.Inquire("http://silent:1", 6);

        Assert.Equal(["inquiry 5: this member is stopping"], one.News);
    }

    public static TheoryData<NodeState, UInt128> Empty() => new()
    {
        { NodeState.Unconfigured, 0 },
        { NodeState.Alone, 0xC9 },
    };

    [Theory]
    [MemberData(nameof(Empty))]
    public void Inviting_an_empty_node_to_join_logs_no_handshake_rejection(NodeState state, UInt128 cluster)
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, options => As(options, state, cluster));
        Invite(one, two, name: "second");

        _network.Tick(300, one, two);

        Assert.All(two.News, line => Assert.Equal($"invited as member n2 \"second\" of cluster {0xC1:x32}", line));
        Assert.NotEmpty(two.News);
        Assert.Empty(one.News);
        Assert.Empty(one.Lines);
        Assert.Empty(two.Lines);
        Assert.Equal(two.News.Count, two.Metrics.Refusals(RefusedBecause.Joining));
    }

    [Fact]
    public void Node_is_not_invited_to_join_before_the_configuration_that_adds_it_commits()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, options => As(options, NodeState.Unconfigured, cluster: 0));
        Invite(one, two);
        one.Link.SetStanding(invited: [], removed: []);

        _network.Tick(300, one, two);

        Assert.Empty(two.News);
        Assert.True(two.Metrics.Refusals(RefusedBecause.Unconfigured) > 0);
    }

    [Fact]
    public void Node_does_not_join_if_the_invitation_names_a_different_data_directory_id()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, options => As(options, NodeState.Unconfigured, cluster: 0));
        Invite(one, two, directory: 0xBAD);

        _network.Tick(300, one, two);

        Assert.Empty(two.News);
        Assert.Empty(one.News);
        Assert.True(two.Metrics.Refusals(RefusedBecause.OtherDirectory) > 0);
    }

    [Fact]
    public void Invited_node_does_not_join_if_it_has_data_of_its_own()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2, options => As(options, NodeState.AloneWithData, cluster: 0xC9));
        Invite(one, two);

        _network.Tick(300, one, two);

        Assert.Empty(two.News);
        Assert.Empty(one.News);
        Assert.True(one.Metrics.Refusals(RefusedBecause.HasData) > 0);
    }

    [Fact]
    public void Removed_member_that_tries_to_connect_is_rejected_with_a_removal_notice()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetStanding(invited: [], removed: [two.Info.Id]);
        two.Link.SetPeers([one.Info]);

        _network.Tick(300, one, two);

        Assert.Empty(one.News);
        Assert.All(two.News, line => Assert.Equal("told removed", line));
        Assert.NotEmpty(two.News);
        Assert.Single(one.Lines);
        Assert.Contains("reset", Assert.Single(two.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Connection_to_a_removed_member_closes_after_a_grace_period()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([two.Info]);
        two.Link.SetPeers([one.Info]);
        _network.Tick(5, one, two);

        one.Link.SetPeers([]);
        one.Link.SetStanding(invited: [], removed: [two.Info.Id]);
        _network.Tick(1000, one, two);
        Assert.True(one.Hub.IsUp(two.Info.Id));
        _network.Tick(200, one, two);

        Assert.Equal(["n2 up", "n2 down"], one.News);
        Assert.Contains("told removed", two.News);
        Assert.False(one.Hub.IsUp(two.Info.Id));
    }

    [Fact]
    public void Membership_change_requests_and_responses_reach_the_peer()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([two.Info]);
        _network.Tick(5, one, two);
        var request = new ChangeRequest(
            new ProposalId(one.Info.Id, 1, 1), new MemberChange.Remove(new NodeId(3)), Force: false, 1000);

        Assert.True(one.Link.SendChange(two.Info.Id, request));
        Assert.True(two.Link.SendChangeAnswer(one.Info.Id, Samples.Answer));
        Assert.False(one.Link.SendChange(new NodeId(3), request));
        _network.Tick(1, one, two);

        Assert.Equal(["n1 up", $"n1 asks for {request.Change}"], two.News);
        Assert.Equal(["n2 up", "n2 answers Refused"], one.News);
    }

    [Fact]
    public void Malformed_membership_change_request_closes_the_connection()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([two.Info]);
        _network.Tick(5, one, two);
        var request = new ChangeRequest(
            new ProposalId(new NodeId(3), 1, 1), new MemberChange.Remove(new NodeId(3)), Force: false, 1000);

        Assert.True(one.Link.SendChange(two.Info.Id, request));
        _network.Run();

        Assert.Equal(["n1 up", "n1 down"], two.News);
        Assert.Equal(1, two.Metrics.Garbage);
    }

    private static void Invite(HubMember host, HubMember guest, string name = "", UInt128? directory = null)
    {
        var known = guest.Info with { Name = name, Directory = directory ?? 0xD0 + guest.Info.Id.Value };
        host.Link.SetPeers([known]);
        host.Link.SetStanding(invited: [known.Id], removed: []);
    }

    private static PeerHubOptions As(PeerHubOptions options, NodeState state, UInt128 cluster) => new()
    {
        Self = options.Self,
        Name = options.Name,
        ClusterId = cluster,
        DirectoryId = options.DirectoryId,
        State = () => state,
    };

    /// <summary>Ignores all events.</summary>
    private sealed class Mute : IPeerConnectionHandler
    {
        public void Connected(IPeerConnection connection)
        {
        }

        public int Received(ReadOnlySpan<byte> bytes) => bytes.Length;

        public void Closed(bool refused, string why)
        {
        }
    }
}
