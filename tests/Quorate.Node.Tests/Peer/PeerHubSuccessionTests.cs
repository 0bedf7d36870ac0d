using Quorate.Raft;

namespace Quorate.Node.Tests.Peer;

/// <summary>Two processes claim to be member n2, either one after the other or at the same time.</summary>
public sealed class PeerHubSuccessionTests
{
    private readonly MemoryNetwork _network = new();

    [Fact]
    public void Restarted_peer_is_accepted_even_if_its_old_process_never_closed_its_connections()
    {
        var one = new HubMember(_network, 1);
        var before = Process(boot: 10, one);
        _network.Tick(300, one, before);

        // Simulate a power failure: the old process stops running without closing its connections.
        _network.Connections[0].Dialer.Handler = null;
        var after = Process(boot: 11, one);
        _network.Tick(5, one, after);
        Assert.DoesNotContain("n1 up", after.News);
        _network.Tick(200, one, after);

        Assert.Equal(["n1 up"], after.News);
        Assert.True(one.Hub.IsUp(after.Info.Id));
        Assert.Equal(0, one.Metrics.Refusals(RefusedBecause.Twin));
        Assert.DoesNotContain(one.Lines, IsAboutTwins);
    }

    [Fact]
    public void Newer_process_with_the_same_member_id_stays_rejected_after_the_older_one_exits()
    {
        var one = new HubMember(_network, 1);
        var older = Process(boot: 10, one);
        _network.Tick(300, one, older);
        var younger = Process(boot: 11, one, "http://copy:2380");
        _network.Tick(2000, one, older, younger);

        Assert.Equal(["n2 up"], one.News);
        Assert.Equal(["n1 up"], older.News);
        Assert.Empty(younger.News);
        Assert.All([one, older, younger], member => Assert.Single(member.Lines, IsAboutTwins));

        older.Hub.Close();
        _network.Tick(200, one, younger);
        Assert.Empty(younger.News);
    }

    [Fact]
    public void Twin_is_rejected_even_if_the_original_exits_before_its_second_call()
    {
        var one = new HubMember(_network, 1);
        var older = Process(boot: 10, one);
        one.Link.SetPeers([older.Info]);
        _network.Tick(310, one, older);
        var younger = Process(boot: 11, one, "http://copy:2380");
        _network.Tick(1, one, older, younger);

        older.Hub.Close();
        _network.Tick(200, one, younger);

        Assert.Empty(younger.News);
    }

    [Fact]
    public void Late_data_from_an_exited_process_does_not_make_its_successor_a_twin()
    {
        var one = new HubMember(_network, 1);
        var before = Process(boot: 10, one);
        _network.Tick(300, one, before);

        // The old process receives nothing any more, but its keep-alives still arrive.
        _network.Connections[0].Dialer.Handler = null;
        var after = Process(boot: 11, one);
        _network.Tick(150, one, before, after);
        Assert.Empty(after.News);

        _network.Tick(300, one, after);
        Assert.Equal(["n1 up"], after.News);
    }

    [Fact]
    public void Resumed_process_does_not_displace_the_connected_one_although_it_has_run_longer()
    {
        var one = new HubMember(_network, 1);
        var resumed = Process(boot: 10, one, "http://old:2380", dials: false);
        _network.Tick(300, one, resumed);
        var moved = Process(boot: 11, one);
        one.Link.SetPeers([moved.Info]);
        _network.Tick(300, one, moved);

        resumed.Link.SetPeers([one.Info]);
        _network.Tick(2000, one, resumed, moved);

        Assert.Equal(["n1 up"], moved.News);
        Assert.Null(moved.Hub.Conflict);
        Assert.Empty(resumed.News);

        // Both advertise the same URL, so the messages must identify the rejected process in other ways.
        string[] messages =
            [resumed.Hub.Conflict!.Message, one.Lines.Single(IsAboutTwins), moved.Lines.Single(IsAboutTwins)];
        Assert.All(messages, static message =>
        {
            Assert.Contains("boot id 000000000000000a", message);
            Assert.Contains("at http://old:2380", message);
            Assert.DoesNotContain(HubMember.UrlOf(2), message);
        });
    }

    [Fact]
    public void Process_that_advertises_the_recorded_URL_displaces_a_copy_that_connected_first()
    {
        const string copyUrl = "http://copy:2380";
        var one = new HubMember(_network, 1);
        one.Link.SetPeers([new MemberInfo(new NodeId(2), "n2", [HubMember.UrlOf(2)])]);
        var copy = new HubMember(_network, 2, options => With(options, boot: 10, copyUrl), copyUrl);
        copy.Link.SetPeers([one.Info]);
        _network.Tick(300, one, copy);

        var original = Process(boot: 11, one);
        _network.Tick(1000, one, copy, original);

        Assert.Equal(["n1 up", "n1 down"], copy.News);
        Assert.Equal(["n1 up"], original.News);
        Assert.Null(original.Hub.Conflict);
    }

    [Fact]
    public void Rejected_process_at_the_recorded_address_stays_out_until_it_is_restarted()
    {
        var (one, resumed, moved) = RejectProcessAtRecordedAddress();

        resumed.Hub.Close();
        _network.Tick(1000, one, moved);
        Assert.NotNull(moved.Hub.Conflict);
        Assert.Empty(moved.News);

        moved.Hub.Close();
        var restarted = Process(boot: 12, one);
        _network.Tick(300, one, restarted);
        Assert.Equal(["n1 up"], restarted.News);
    }

    [Fact]
    public void Copy_does_not_displace_a_paused_process_that_holds_the_address()
    {
        var (one, original) = PauseProcessAtRecordedAddress();
        var copy = Process(boot: 11, one, "http://copy:2380");
        _network.Tick(2000, one, copy);
        Assert.Empty(copy.News);
        Assert.Contains("seems to be paused", copy.Hub.FindAway().Single().Message);

        _network.Resume(original.Url);
        _network.Tick(1000, one, original, copy);

        Assert.True(original.Hub.IsUp(one.Info.Id));
        Assert.Empty(copy.News);
        Assert.Equal("twin", copy.Hub.Conflict?.Reason);
    }

    [Fact]
    public void Copy_does_not_displace_a_process_that_pauses_again_during_a_handshake()
    {
        var (one, original) = PauseProcessAtRecordedAddress();
        var copy = Process(boot: 11, one, "http://copy:2380");
        _network.Tick(2000, one, copy);

        // Deliver the original's Hello, to which the peer responds, but not the Accept that follows it.
        var (dialer, listener) = _network.Connections.Last(connection => connection.Dialer.Remote == original.Url);
        _network.IsSlow = true;
        _network.Resume(original.Url);
        for (var bytes = 0; bytes < 1000 && dialer.Sends == 1; bytes++)
        {
            listener.Deliver(1);
            _network.Run();
        }

        Assert.Equal(2, dialer.Sends);
        _network.IsSlow = false;
        _network.Pause(original.Url);
        _network.Tick(2000, one, copy);

        Assert.Empty(copy.News);
        Assert.Contains("seems to be paused", copy.Hub.FindAway().Single().Message);
    }

    [Fact]
    public void Process_to_which_the_address_has_moved_replaces_a_paused_one()
    {
        var (one, _) = PauseProcessAtRecordedAddress();
        _network.Tick(500, one);

        var moved = Process(boot: 11, one);
        _network.Tick(400, one, moved);

        Assert.Equal(["n1 up"], moved.News);
    }

    [Fact]
    public void Process_that_advertises_a_new_address_replaces_a_paused_one()
    {
        const string newUrl = "http://new:2380";
        var (one, _) = PauseProcessAtRecordedAddress();
        _network.Tick(500, one);

        var moved = new HubMember(_network, 2, options => With(options, boot: 11, newUrl), newUrl);
        moved.Link.SetPeers([one.Info]);
        _network.Tick(5, one, moved);

        Assert.Equal(["n1 up"], moved.News);
    }

    // As after a machine has failed, while a DNS cache still has its old address.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Successor_that_cannot_be_dialed_is_accepted_if_nothing_listens_at_the_address(bool isRefused)
    {
        var (one, original) = PauseProcessAtRecordedAddress();
        _network.StopListening(original.Url);
        if (!isRefused)
        {
            _network.Silence(original.Url);
        }

        _network.Tick(600, one);
        var successor = Process(boot: 11, one, "http://new:2380");
        _network.Tick(5, one, successor);

        Assert.Equal(["n1 up"], successor.News);
    }

    [Fact]
    public void Only_one_of_two_processes_whose_handshakes_overlap_is_accepted()
    {
        var one = new HubMember(_network, 1);
        var dialed = Process(boot: 10, one, dials: false);
        one.Link.SetPeers([dialed.Info]);
        var caller = Process(boot: 11, one, "http://copy:2380");

        _network.Tick(1000, one, dialed, caller);

        Assert.NotEqual(dialed.Hub.IsUp(one.Info.Id), caller.Hub.IsUp(one.Info.Id));
    }

    [Fact]
    public void Process_is_checked_against_what_another_one_acknowledged_during_its_handshake()
    {
        var one = new HubMember(_network, 1);
        var copy = Process(boot: 10, one, dials: false);
        _network.Pause(copy.Url);
        one.Link.SetPeers([copy.Info]);
        var original = Process(boot: 11, one, "http://original:2380");
        _network.Tick(10, one, original);
        original.Link.SendNow(new Message.VoteResponse(original.Info.Id, one.Info.Id, new Term(5), Granted: true));
        original.Hub.Close();
        _network.Run();

        _network.Resume(copy.Url);
        _network.Run();

        Assert.Equal(["n2 up", "n2 down", "n2 went back"], one.News);
    }

    [Fact]
    public void Member_that_does_not_know_its_peers_yet_rejects_an_old_copy_after_the_original_has_disconnected()
    {
        var one = new HubMember(_network, 1);
        var original = Process(boot: 10, one);
        _network.Tick(10, one, original);
        original.Link.SendNow(new Message.VoteResponse(original.Info.Id, one.Info.Id, new Term(5), Granted: true));
        original.Hub.Close();
        _network.Run();

        var copy = Process(boot: 11, one, "http://copy:2380");
        _network.Tick(10, one, copy);

        Assert.False(one.Hub.IsUp(copy.Info.Id));
        Assert.Contains("told that it went back", copy.News);
    }

    [Fact]
    public void Promises_of_a_peer_outside_the_configuration_are_kept_until_it_is_removed()
    {
        var one = new HubMember(_network, 1);
        var two = Process(boot: 10, one);
        _network.Tick(10, one, two);
        two.Link.SendNow(new Message.VoteResponse(two.Info.Id, one.Info.Id, new Term(5), Granted: true));
        two.Hub.Close();
        _network.Run();

        one.Link.SetStanding(invited: [], removed: []);
        Assert.Single(one.Hub.PromisesOf(two.Info.Id));

        one.Link.SetStanding(invited: [], removed: [two.Info.Id]);
        Assert.Empty(one.Hub.PromisesOf(two.Info.Id));
    }

    [Theory]
    [InlineData(3UL)]
    [InlineData(1UL)]
    public void Rejected_process_accepts_neither_another_peer_nor_a_copy_of_the_one_that_rejected_it(ulong callerId)
    {
        var (_, _, moved) = RejectProcessAtRecordedAddress();
        var caller = new HubMember(_network, callerId, options => With(options, boot: 12, "http://x:1"), "http://x:1");

        caller.Link.SetPeers([moved.Info]);
        _network.Tick(300, caller, moved);

        Assert.Empty(moved.News);
        Assert.NotNull(moved.Hub.Conflict);
        Assert.Null(caller.Hub.Conflict);
    }

    [Fact]
    public void Rejected_process_does_not_return_through_an_address_that_is_not_recorded()
    {
        var one = new HubMember(_network, 1);
        var original = Process(boot: 10, one);
        one.Link.SetPeers([original.Info]);
        _network.Tick(300, one, original);
        var copy = Process(boot: 11, one, "http://copy:2380");
        _network.Tick(300, one, original, copy);

        original.Hub.Close();
        _network.Run();
        one.Hub.Hint(copy.Info.Id, [copy.Url]);
        _network.Tick(1000, one, copy);

        Assert.Empty(copy.News);
    }

    // A peer that has just reconnected may already be the leader. If it exits, the other members must notice at once to
    // elect a new leader quickly.
    [Theory]
    [InlineData(5)]
    [InlineData(95)]
    public void Peer_exit_is_detected_immediately_even_if_the_peer_just_returned_from_a_long_outage(int ticksAlive)
    {
        var one = new HubMember(_network, 1);
        one.Link.SetPeers([new MemberInfo(new NodeId(2), "n2", [HubMember.UrlOf(2)])]);
        for (var boot = 10UL; boot < 13; boot++)
        {
            _network.Tick(500, one);
            var two = Process(boot, one);
            _network.Tick(ticksAlive, one, two);

            _network.StopListening(two.Url);
            two.Hub.Close();
            _network.Run();
            _network.Tick(1, one);

            Assert.Equal(["n2 up", "n2 down", "n2 refused"], one.News.TakeLast(3));
        }
    }

    private static bool IsAboutTwins(string line) =>
        line.Contains("copies of the same data directory", StringComparison.Ordinal)
        || line.Contains("on a copy of its data directory", StringComparison.Ordinal);

    private static PeerHubOptions With(PeerHubOptions options, ulong boot, string advertisedUrl) => new()
    {
        Self = options.Self,
        Name = options.Name,
        ClusterId = options.ClusterId,
        DirectoryId = options.DirectoryId,
        AdvertisedPeerUrls = [advertisedUrl],
        BootNonce = boot,
    };

    private (HubMember One, HubMember Original) PauseProcessAtRecordedAddress()
    {
        var one = new HubMember(_network, 1);
        var original = Process(boot: 10, one);
        one.Link.SetPeers([original.Info]);
        _network.Tick(300, one, original);
        _network.Pause(original.Url);
        return (one, original);
    }

    // The stale process connects first, so the peer rejects the one that has taken over the member's address.
    private (HubMember One, HubMember Resumed, HubMember Moved) RejectProcessAtRecordedAddress()
    {
        var one = new HubMember(_network, 1);
        var resumed = Process(boot: 10, one, "http://old:2380");
        _network.Tick(300, one, resumed);
        var moved = Process(boot: 11, one);
        one.Link.SetPeers([moved.Info]);
        _network.Tick(300, one, resumed, moved);
        Assert.Equal("twin", moved.Hub.Conflict?.Reason);
        return (one, resumed, moved);
    }

    // Every process advertises the URL of n2, wherever it listens.
    private HubMember Process(ulong boot, HubMember peer, string? url = null, bool dials = true)
    {
        var process = new HubMember(_network, 2, options => With(options, boot, HubMember.UrlOf(2)), url);
        if (dials)
        {
            process.Link.SetPeers([peer.Info]);
        }

        return process;
    }
}
