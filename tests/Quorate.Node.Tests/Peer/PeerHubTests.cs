using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

public sealed class PeerHubTests
{
    private readonly MemoryNetwork _network = new();

    [Fact]
    public void Two_members_connect_once_and_exchange_messages_in_order()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);

        for (ulong round = 1; round <= 5; round++)
        {
            Assert.True(one.Link.Send(Beat(1, 2, round)));
        }

        one.Link.FlushTurn();
        _network.Run();

        Assert.Equal(["n2 up"], one.News);
        Assert.Equal(["n1 up"], two.News);
        Assert.Equal([1ul, 2, 3, 4, 5], two.Messages.Select(message => RoundOf(message)));
        Assert.Single(one.Lines);
        Assert.Single(two.Lines);
    }

    [Fact]
    public void Heartbeats_that_overtake_appends_do_not_name_them_and_one_copy_follows_in_order()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);
        var beat = (Message.HeartbeatRequest)Beat(1, 2, round: 1) with { Commit = new(4), Sent = new(9) };

        one.Link.Send(beat);
        one.Link.Send(beat);
        one.Link.FlushTurn();
        _network.Run();

        var overtaking = beat with { Sent = beat.Commit };
        Assert.Equal([overtaking, overtaking, beat], two.Messages.Select(message => message.Message));
    }

    [Fact]
    public void Slow_dial_does_not_shorten_the_time_for_the_handshake()
    {
        var (one, _) = Pair();
        _network.IsSlow = true;
        for (var tick = 0; tick < 200; tick++)
        {
            one.Hub.Tick();
        }

        _network.Tick(200, one);
        _network.IsSlow = false;
        _network.Trickle(int.MaxValue);
        _network.Run();

        Assert.Equal(["n2 up"], one.News);
        Assert.Equal(1, _network.Dials);
    }

    [Fact]
    public void Flush_sends_all_buffered_messages_for_a_peer_in_one_write()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);
        var before = SendsTotal();

        for (ulong round = 1; round <= 100; round++)
        {
            one.Link.Send(Beat(1, 2, round));
        }

        one.Link.FlushTurn();
        one.Link.FlushTurn();

        Assert.Equal(before + 1, SendsTotal());
    }

    [Fact]
    public void Log_entries_and_forwarded_proposals_and_snapshot_chunks_reach_the_peer()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);
        var append = Samples.Append() with { To = new NodeId(2) };
        var forward = new Message.ForwardedProposals(
            new NodeId(1), new NodeId(2), new Term(9), Samples.Forward.Proposals);

        Assert.True(one.Link.SendAppend(append, Samples.Records));
        Assert.True(one.Link.SendForward(forward, Samples.Payloads));
        Assert.True(one.Link.SendAppendNow(append, Samples.Records));
        Assert.True(one.Link.SendSnapshotChunk(new NodeId(2), Samples.Chunk()));
        Assert.True(one.Link.SendSnapshotAck(new NodeId(2), Samples.Ack));
        _network.Run();

        Assert.Equal(
            ["AppendRequest", "ForwardedProposals", "AppendRequest"],
            two.Messages.Select(message => message.Message.GetType().Name));
        Assert.Equal("n1 40@4/t9 0+7/1000", two.Snapshots[0]);
        Assert.Equal(2, two.Snapshots.Count);
    }

    [Fact]
    public void Reply_uses_the_inbound_connection_if_there_is_no_outbound_one()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([two.Info]);
        _network.Tick(3, one, two);

        Assert.True(two.Link.SendNow(Beat(2, 1, 7)));
        _network.Run();

        Assert.Equal(["n1 up"], two.News);
        Assert.Equal(7u, RoundOf(Assert.Single(one.Messages)));
        Assert.Single(_network.Connections);
    }

    [Fact]
    public void Peer_stays_up_and_reachable_when_one_of_its_two_connections_closes()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);
        Assert.Equal(2, _network.Connections.Count);

        _network.Connections[0].Dialer.Close();
        _network.Run();
        Assert.True(one.Link.SendNow(Beat(1, 2, 1)));
        Assert.True(two.Link.SendNow(Beat(2, 1, 2)));
        _network.Run();

        Assert.Equal(["n2 up"], one.News);
        Assert.Equal(["n1 up"], two.News);
        Assert.Single(one.Messages);
        Assert.Single(two.Messages);
    }

    [Fact]
    public void Exit_and_return_of_a_peer_process_are_each_reported_once()
    {
        var (one, two) = Pair();
        _network.Tick(200, one, two);

        _network.StopListening(two.Url);
        two.Hub.Close();
        _network.Run();
        _network.Tick(300, one);

        Assert.Equal(["n2 up", "n2 down", "n2 refused"], one.News);

        var again = new HubMember(_network, 2);
        again.Link.SetPeers([one.Info]);
        _network.Tick(200, one, again);

        Assert.Equal(["n2 up", "n2 down", "n2 refused", "n2 up"], one.News);
        Assert.Equal([1200, 1201, 1200], IdsOf(one.Lines));
    }

    [Fact]
    public void Peer_is_redialed_on_the_next_tick_after_its_connection_is_lost()
    {
        var (one, two) = Pair();
        _network.Tick(200, one, two);
        _network.StopListening(two.Url);
        two.Hub.Close();
        _network.Run();

        _network.Tick(1, one);

        Assert.Equal(["n2 up", "n2 down", "n2 refused"], one.News);
    }

    [Fact]
    public void Redials_of_an_unreachable_peer_back_off_to_a_maximum_interval()
    {
        var one = new HubMember(_network, 1);
        one.Link.SetPeers([new MemberInfo(new NodeId(2), "n2", [HubMember.UrlOf(2)])]);

        _network.Tick(100, one);
        var early = _network.Dials;
        _network.Tick(10_000, one);
        var late = _network.Dials - early;

        Assert.InRange(early, 6, 12);
        Assert.InRange(late, 100, 200);
        Assert.Empty(one.News);
        Assert.Equal([1202], IdsOf(one.Lines));
    }

    [Fact]
    public void Dial_without_a_response_times_out()
    {
        var (one, two) = Pair();
        _network.IsCut = true;
        _network.Tick(290, one, two);
        Assert.Equal(2, _network.Dials);

        _network.Tick(100, one, two);
        _network.IsCut = false;
        _network.Tick(500, one, two);

        Assert.Equal(["n2 up"], one.News);
    }

    [Fact]
    public void Peer_is_reported_as_down_during_a_partition_and_reconnects_afterwards()
    {
        var (one, two) = Pair();
        _network.Tick(1000, one, two);
        Assert.Equal(["n2 up"], one.News);

        _network.IsCut = true;
        _network.Tick(300, one, two);
        Assert.Equal(["n2 up", "n2 down"], one.News);

        _network.IsCut = false;
        _network.Tick(700, one, two);
        Assert.Equal(["n2 up", "n2 down", "n2 up"], one.News);
        Assert.Equal(["n1 up", "n1 down", "n1 up"], two.News);
    }

    [Fact]
    public void Frames_are_dropped_and_counted_if_the_connection_is_down_or_its_buffer_is_full()
    {
        var (one, two) = Pair();
        Assert.False(one.Link.Send(Beat(1, 2, 1)));
        Assert.False(one.Link.Send(Beat(1, 3, 1)));
        _network.Tick(3, one, two);
        foreach (var (dialer, listener) in _network.Connections)
        {
            (dialer.IsFull, listener.IsFull) = (true, true);
        }

        Assert.True(one.Link.Send(Beat(1, 2, 2)));
        one.Link.FlushTurn();
        Assert.False(one.Link.SendNow(Beat(1, 2, 3)));
        Assert.False(one.Link.SendForward(
            new Message.ForwardedProposals(new NodeId(1), new NodeId(2), new Term(9), Samples.Forward.Proposals),
            Samples.Payloads));
        _network.Run();

        Assert.Equal(5, one.Metrics.DropsOut);
        Assert.Empty(two.Messages);
    }

    [Fact]
    public void Messages_are_dropped_if_the_send_buffer_fills_before_a_flush()
    {
        var one = new HubMember(_network, 1, static options => Bounded(options));
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([two.Info]);
        _network.Tick(3, one, two);

        var taken = Enumerable.Range(0, 100).Count(round => one.Link.Send(Beat(1, 2, (ulong)round)));

        Assert.InRange(taken, 10, 30);
        Assert.Equal(100 - taken, one.Metrics.DropsOut);
    }

    [Fact]
    public void Frames_are_dropped_and_counted_if_the_inbox_is_full()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);
        two.IsInboxFull = true;

        one.Link.SendNow(Beat(1, 2, 1));
        _network.Run();

        Assert.Equal(1, two.Metrics.DropsIn);
        Assert.Equal(["n1 up"], two.News);
    }

    [Fact]
    public void Buffered_frames_are_dropped_when_their_connection_closes()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);

        one.Link.Send(Beat(1, 2, 1));
        _network.Connections.ForEach(static connection => connection.Dialer.Close());
        _network.Run();
        _network.Tick(200, one, two);
        one.Link.FlushTurn();
        _network.Run();

        Assert.Empty(two.Messages);
        Assert.Equal(1, one.Metrics.DropsOut);
    }

    [Fact]
    public void Frame_with_the_wrong_sender_id_closes_the_connection()
    {
        var (one, two) = Pair();
        _network.Tick(3, one, two);

        one.Link.SendNow(new Message.CommitNews(new NodeId(3), new NodeId(2), new Term(1), new LogIndex(1)));
        _network.Run();

        Assert.Empty(two.Messages);
        Assert.Equal(1, two.Metrics.Garbage);
        Assert.Contains(two.Lines, static line => line.StartsWith("1205 ", StringComparison.Ordinal));
    }

    [Fact]
    public void Member_removed_from_the_peer_list_is_no_longer_dialed()
    {
        var one = new HubMember(_network, 1);
        one.Link.SetPeers([one.Info, new MemberInfo(new NodeId(2), "n2", [HubMember.UrlOf(2)])]);
        _network.Tick(1, one);
        Assert.Equal(1, _network.Dials);

        one.Link.SetPeers([one.Info]);
        _network.Tick(100, one);

        Assert.Equal(1, _network.Dials);
    }

    [Fact]
    public void Peer_dials_and_log_messages_are_deterministic()
    {
        Assert.Equal(Run(), Run());

        static string Run()
        {
            var network = new MemoryNetwork();
            var members = new List<HubMember> { new(network, 1), new(network, 2), new(network, 3) };
            members.ForEach(member => member.Link.SetPeers([.. members.Select(static other => other.Info)]));
            for (var tick = 0; tick < 2000; tick++)
            {
                network.IsCut = tick % 700 > 450;
                members.ForEach(static member => member.Hub.Tick());
                network.Run();
            }

            return $"{network.Dials} " + string.Join('\n', members.SelectMany(static member => member.Lines));
        }
    }

    private static PeerHubOptions Bounded(PeerHubOptions options) => new()
    {
        Self = options.Self,
        Name = options.Name,
        ClusterId = options.ClusterId,
        DirectoryId = options.DirectoryId,
        TurnBytesMax = 1000,
    };

    private static Message Beat(ulong from, ulong to, ulong round) => new Message.HeartbeatRequest(
        new NodeId(from), new NodeId(to), new Term(1), LogIndex.Zero, round, LogIndex.Zero);

    private static ulong RoundOf(PeerMessage message) =>
        Assert.IsType<Message.HeartbeatRequest>(message.Message).ReadRound;

    private static IEnumerable<int> IdsOf(IEnumerable<string> lines) =>
        lines.Select(static line => int.Parse(line[..4]));

    private (HubMember One, HubMember Two) Pair()
    {
        var one = new HubMember(_network, 1);
        var two = new HubMember(_network, 2);
        one.Link.SetPeers([one.Info, two.Info]);
        two.Link.SetPeers([one.Info, two.Info]);
        return (one, two);
    }

    private int SendsTotal() =>
        _network.Connections.Sum(static connection => connection.Dialer.Sends + connection.Listener.Sends);
}
