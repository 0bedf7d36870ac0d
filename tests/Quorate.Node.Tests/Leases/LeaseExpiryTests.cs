using Quorate.Mvcc;

namespace Quorate.Node.Tests.Leases;

/// <summary>
/// A lease never expires while it is being renewed. Otherwise it expires at most half a second after its TTL ends.
/// </summary>
public sealed class LeaseExpiryTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Lease_expires_promptly(int oldMembers)
    {
        using var cluster = new LeaseCluster(oldMembers: oldMembers);
        for (var id = 1; id <= 4; id++)
        {
            cluster.Run(0.3);
            cluster.Grant(id, seconds: 2);

            Assert.InRange(cluster.SecondsToExpiry(cluster.Clock.NowMs()), 2, 2.2);
        }
    }

    [Fact]
    public void Thousands_of_leases_expire_together()
    {
        using var cluster = new LeaseCluster(count: 1);
        for (var id = 1; id <= 12_000; id++)
        {
            cluster.Propose(new LeaseGrantCommand(id, TimeToLive: 2));
            cluster.Nodes.Tick(id % 2000 == 0 ? 1 : 0);
        }

        Assert.Equal(12_000, cluster.Leases.Leases.Count);
        Assert.InRange(cluster.SecondsToExpiry(cluster.Clock.NowMs()), 2, 2.5);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Lease_survives_a_loss_of_quorum_that_lasts_longer_than_its_ttl(bool leaderStays, int oldMembers)
    {
        // A 10-second election timeout outlasts the 8-second outage below, so the leader does not step down.
        using var cluster = new LeaseCluster(electionSeconds: leaderStays ? 10 : 1, oldMembers: oldMembers);
        cluster.Grant(1, seconds: 5);
        cluster.Run(1.7);
        var survivor = cluster.Leader;
        var followers = cluster.Nodes.Others(survivor).ToList();

        followers.ForEach(static node => node.IsPaused = true);
        cluster.Run(8);
        followers.ForEach(static node => node.IsPaused = false);
        cluster.Nodes.UntilLed();
        cluster.MoveLeaderTo(survivor);
        cluster.Run(2.5);

        Assert.True(cluster.TryRenew(1));
        Assert.InRange(cluster.SecondsToExpiry(cluster.Clock.NowMs()), 5, 5.5);
    }

    [Fact]
    public void Followers_do_not_count_down_lease_ttls_while_the_leader_has_no_quorum()
    {
        using var cluster = new LeaseCluster(count: 5, electionSeconds: 5);
        cluster.Grant(1, seconds: 20);
        var followers = cluster.Nodes.Others(cluster.Leader).ToList();

        followers[1..].ForEach(static node => node.IsPaused = true);
        cluster.Run(10);
        followers[1..].ForEach(static node => node.IsPaused = false);
        cluster.Nodes.UntilLed();
        cluster.MoveLeaderTo(followers[0]);

        Assert.InRange(cluster.SecondsToExpiry(cluster.Clock.NowMs()), 18, 20.5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Lease_gets_its_full_ttl_again_after_all_members_were_down_longer_than_the_ttl(bool restarts)
    {
        using var cluster = new LeaseCluster();
        cluster.Grant(1, seconds: 4);
        cluster.Run(3);

        Array.ForEach(cluster.All, restarts ? static node => node.Stop() : static node => node.IsPaused = true);
        cluster.Run(6);
        Array.ForEach(cluster.All, restarts ? static node => node.Start() : static node => node.IsPaused = false);
        cluster.Nodes.UntilLed();

        Assert.InRange(cluster.SecondsToExpiry(cluster.Clock.NowMs()), 3.5, 4.5);
    }

    [Fact]
    public void Backlog_of_timer_ticks_does_not_shorten_a_freshly_renewed_lease()
    {
        using var cluster = new LeaseCluster(count: 1, electionSeconds: 10);
        cluster.Grant(1, seconds: 15);

        cluster.Clock.Advance(TimeSpan.FromSeconds(9));
        for (var missed = 0; missed < 900; missed++)
        {
            cluster.Leader.Member.Tick();
        }

        cluster.Nodes.PumpUnits = 1;
        var sent = cluster.Clock.NowMs();
        Assert.True(cluster.TryRenew(1));

        Assert.InRange(cluster.SecondsToExpiry(sent), 15, 15.5);
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(10)]
    public void Rolling_restart_does_not_extend_a_lease(int snapshotCount)
    {
        using var cluster = new LeaseCluster(snapshotCount: snapshotCount);
        cluster.Grant(1, seconds: 15);
        var granted = cluster.Clock.NowMs();

        foreach (var (at, node) in cluster.All.Index())
        {
            cluster.MoveLeaderTo(cluster.All[(at + 2) % 3]);
            node.Stop();
            cluster.Run(3);
            node.Start();
            cluster.Run(1);

            var lease = Assert.Single(cluster.Leases.Leases);
            var left = 15 - ((cluster.Clock.NowMs() - granted) / 1000.0);
            Assert.All(cluster.All, each => Assert.InRange(each.Member.SecondsLeft(lease), left - 1, left + 0.5));
        }

        cluster.MoveLeaderTo(cluster.All[2]);
        Assert.InRange(cluster.SecondsToExpiry(granted), 15, 15.5);
    }

    [Theory]
    [InlineData(1, 100_000)]
    [InlineData(3, 10)]
    public void Restart_of_all_members_keeps_the_remaining_ttl(int count, int snapshotCount)
    {
        using var cluster = new LeaseCluster(count, snapshotCount: snapshotCount);
        cluster.Grant(1, seconds: 12);
        cluster.Run(9);

        Array.ForEach(cluster.All, static node => node.Stop());
        cluster.Run(4);
        Array.ForEach(cluster.All, static node => node.Start());
        cluster.Nodes.Until(() => cluster.All.Any(static node => node.Leads));

        Assert.InRange(cluster.SecondsToExpiry(cluster.Clock.NowMs()), 3, 3.8);
    }

    [Fact]
    public void Frequent_leader_changes_do_not_extend_a_lease()
    {
        using var cluster = new LeaseCluster();
        cluster.Grant(1, seconds: 10);
        var granted = cluster.Clock.NowMs();

        for (var change = 0; change < 20; change++)
        {
            cluster.Run(0.4);
            cluster.MoveLeaderTo(cluster.Nodes.Follower);
        }

        Assert.InRange(cluster.SecondsToExpiry(granted), 10, 10.5);
    }

    [Fact]
    public void Lease_that_is_granted_again_expires_after_its_new_shorter_ttl()
    {
        using var cluster = new LeaseCluster(count: 1);
        cluster.Grant(1, seconds: 1000);
        cluster.Run(1);
        cluster.Write(new LeaseRevokeCommand(1));
        cluster.Grant(1, seconds: 2);

        Assert.InRange(cluster.SecondsToExpiry(cluster.Clock.NowMs()), 2, 2.5);
    }

    [Fact]
    public void Longest_ttl_does_not_overflow()
    {
        using var cluster = new LeaseCluster(count: 1);
        cluster.Grant(1, long.MaxValue);
        cluster.Run(2);

        Assert.InRange(cluster.Leader.Member.SecondsLeft(cluster.Leases.Leases.Single()), 9_000_000_000, long.MaxValue);
    }

    [Fact]
    public void Cluster_without_leases_writes_nothing()
    {
        using var cluster = new LeaseCluster();
        cluster.Grant(1, seconds: 2);
        cluster.SecondsToExpiry(0);
        cluster.Run(0.1);
        var last = cluster.Leader.Member.Raft.Last;

        cluster.Run(3);

        Assert.Equal(last, cluster.Leader.Member.Raft.Last);
    }
}
