using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>Tests a cluster in which every member restarts at a new address.</summary>
public sealed class AllMovedTests
{
    private static readonly string[] Elsewhere = ["http://a:2380", "http://b:2380", "http://c:2380"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)] // the members swap addresses
    public void Members_that_all_changed_address_reconnect_using_an_updated_initial_cluster_list(bool isRotated)
    {
        string[] urls = isRotated
            ? [TestCluster.UrlOf(2), TestCluster.UrlOf(3), TestCluster.UrlOf(1)]
            : Elsewhere;
        using var cluster = WithData();

        Move(cluster, urls, listed: urls);

        cluster.UntilLed();
        cluster.Write(cluster.Follower, "after");
        cluster.Until(() => AreNotedAt(cluster, urls));
        Assert.All(cluster.Running, node => Assert.True(node.Holds("before") && node.Holds("after"), $"{node}"));
    }

    [Fact]
    public void Members_remember_their_new_addresses_when_restarted_with_the_old_initial_cluster_list()
    {
        using var cluster = WithData();
        Move(cluster, Elsewhere, listed: Elsewhere);
        cluster.Until(() => cluster.Running.Any(node => node.Leads) && AreNotedAt(cluster, Elsewhere));

        Move(cluster, Elsewhere, listed: OldUrls);

        cluster.UntilLed();
    }

    [Fact]
    public void Members_that_changed_address_before_ever_connecting_still_form_a_cluster()
    {
        using var cluster = new TestCluster();
        for (var at = 1; at <= 3; at++)
        {
            var node = cluster.Add(at, [.. OldUrls.Select((url, other) => new StartMember($"n{other + 1}", [url]))]);
            node.Start();
            cluster.Tick(10);
            node.Stop();
        }

        foreach (var at in Enumerable.Range(1, 3))
        {
            cluster[at].Url = Elsewhere[at - 1];
            cluster[at].Options = OptionsOf(cluster[at], Elsewhere[at - 1], Elsewhere);
            cluster[at].Start();
        }

        cluster.UntilLed();
        cluster.Until(() => AreNotedAt(cluster, Elsewhere));
    }

    [Fact]
    public void Moved_members_find_each_other_through_address_files_written_while_they_were_stopped()
    {
        using var cluster = WithData();
        foreach (var node in cluster.Running)
        {
            AddressFile.Write(
                node.Files, TestNode.Path,
                [.. Elsewhere.Select((url, at) => new MemberAddress($"n{at + 1}", [url]))]);
        }

        Move(cluster, Elsewhere, listed: OldUrls);

        cluster.UntilLed();
        cluster.Until(() => AreNotedAt(cluster, Elsewhere));
    }

    [Fact]
    public void Updating_member_addresses_reconnects_a_cluster_that_has_no_leader()
    {
        using var cluster = WithData();
        var ids = cluster.Running.Select(node => node.Member.Self).ToArray();
        Move(cluster, Elsewhere, listed: OldUrls);
        cluster.Tick(1000);
        Assert.DoesNotContain(cluster.Running, node => node.Member.Raft.Leader != NodeId.None);

        cluster.MustChange(cluster[1], new MemberChange.Update(ids[1], [Elsewhere[1]]));
        cluster.MustChange(cluster[1], new MemberChange.Update(ids[2], [Elsewhere[2]]));

        cluster.UntilLed();
        cluster.Until(() => AreNotedAt(cluster, Elsewhere));
    }

    [Fact]
    public void Unrelated_node_at_the_configured_address_of_a_member_is_not_mistaken_for_that_member()
    {
        using var cluster = WithData();
        var leader = cluster.Leader;
        var gone = cluster.Follower;
        var stranger = cluster.Add(4);
        stranger.Url = "http://stranger:2380";
        stranger.StartUnconfigured();
        gone.Stop();
        var listed = OldUrls.ToArray();
        listed[gone.Number - 1] = stranger.Url;

        // Restart the leader with a wrong initial cluster list, in which the stopped member has the address of the
        // unrelated node.
        leader.Stop();
        leader.Options = OptionsOf(leader, leader.Url, listed);
        leader.Start();

        cluster.Until(() => cluster.Running.Any(node => node.Leads));
        cluster.Tick(1000);
        Assert.Equal(NodeState.Unconfigured, stranger.Member.Status().NodeState);
        Assert.Equal([gone.Url], cluster.Leader.Member.Status().FindName(gone.Name)!.PeerUrls);
    }

    private static string[] OldUrls => [.. Enumerable.Range(1, 3).Select(TestCluster.UrlOf)];

    private static TestCluster WithData()
    {
        var cluster = TestCluster.OfList(3);
        cluster.UntilLed();
        cluster.Write(cluster.Leader, "before");
        cluster.UntilSettled();
        return cluster;
    }

    // Stops all members, and only then restarts them at their new URLs.
    private static void Move(TestCluster cluster, string[] urls, string[] listed)
    {
        var nodes = cluster.Running.ToArray();
        foreach (var node in nodes)
        {
            node.Stop();
            node.Url = urls[node.Number - 1];
            node.Options = OptionsOf(node, node.Url, listed);
        }

        foreach (var node in nodes)
        {
            node.Start();
        }
    }

    private static MemberOptions OptionsOf(TestNode node, string url, string[] listed) => new()
    {
        Name = node.Name,
        DataDirectory = TestNode.Path,
        SegmentBytes = 64 * 1024,
        InitialCluster = [.. listed.Select((other, at) => new StartMember($"n{at + 1}", [other]))],
        AdvertisePeerUrls = [url],
    };

    private static bool AreNotedAt(TestCluster cluster, string[] urls) => cluster.Running.All(node =>
        node.Member.Status().Members.Select(member => member.PeerUrls[0]).Order(StringComparer.Ordinal)
            .SequenceEqual(urls.Order(StringComparer.Ordinal))
        && node.Member.Status().Find(node.Member.Self)!.PeerUrls[0] == node.Url);
}
