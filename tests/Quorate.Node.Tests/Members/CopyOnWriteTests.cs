using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>A full copy-on-write file system, where even an overwrite fails with ENOSPC.</summary>
public sealed class CopyOnWriteTests
{
    private readonly FullDisk _disk = new() { IsCopyOnWrite = true };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Single_node_serves_reads_while_the_disk_is_full_and_then_resumes_writes(bool restarts)
    {
        using var cluster = TestCluster.OfList(1);
        var node = cluster[1];
        Restart(node);
        cluster.Write(cluster.UntilLed(), "before");
        cluster.Tick(200);

        _disk.IsFull = true;
        var stalled = node.Put("stalled");
        cluster.Until(() => stalled.IsTold);
        Assert.Equal(OutcomeKind.Unknown, stalled.Outcome.Kind);
        if (restarts)
        {
            Restart(node);
            cluster.Tick(200);
        }

        Assert.Null(Read(cluster, node));
        Assert.True(node.Holds("before"));
        Assert.False(node.Holds("stalled"));
        var rejected = node.Put("rejected");
        cluster.Until(() => rejected.IsTold);
        Assert.Equal(RefusalReason.NoSpace, rejected.Outcome.Refused);

        _disk.IsFull = false;
        cluster.Until(() => node.Leads && !node.Member.Status().NoSpace);
        cluster.Write(node, "after");
        Assert.Equal(!restarts, node.Holds("stalled"));
    }

    // After a restart, the node must confirm that its last WAL frame is on disk and not just in the page cache. It can
    // either write the frame again or read it with the cache bypassed. Here the disk is too full for the write, and
    // does not support such reads.
    [Fact]
    public void Single_node_rejects_linearizable_reads_while_a_full_disk_blocks_recovery_of_its_last_write()
    {
        using var cluster = TestCluster.OfList(1);
        cluster.Write(cluster.UntilLed(), "before");
        cluster.Write(cluster[1], "last");

        _disk.IsFull = true;
        Restart(cluster[1]);
        cluster.Tick(200);

        Assert.NotNull(Read(cluster, cluster[1]));
        Assert.True(cluster[1].Holds("before"));
        Assert.False(cluster[1].Holds("last"));

        _disk.IsFull = false;
        cluster.Until(() => cluster[1].Holds("last"));
    }

    [Fact]
    public void Follower_acknowledges_nothing_that_it_could_not_sync_at_startup()
    {
        using var cluster = TestCluster.OfList(2);
        var leader = cluster.UntilLed();
        var follower = cluster.Follower;
        cluster.UntilSettled();
        var put = leader.Put("key");
        leader.Pump(100);
        cluster.Network.Run();

        // Run only the follower's node loop, so that it receives the entry without writing it. The entry is written
        // while Restart shuts the follower down, which is too late to acknowledge it.
        follower.Host.PumpNode(100);
        _disk.IsFull = true;
        Restart(follower);
        Assert.Equal(leader.Member.Core.Last, follower.Member.Core.Last);
        cluster.Tick(50);
        Assert.False(put.IsTold);

        _disk.IsFull = false;
        cluster.Until(() => follower.Holds("key"));
    }

    [Fact]
    public void Leader_whose_disk_filled_while_idle_gives_up_leadership_at_the_next_write()
    {
        using var cluster = TestCluster.OfList(3);
        FullDisk[] disks = [.. cluster.Running.Select(static _ => new FullDisk { IsCopyOnWrite = true })];
        foreach (var node in cluster.Running.ToArray())
        {
            node.Stop();
            node.Seen = disks[node.Number - 1].Over;
            node.Start();
        }

        var full = cluster.UntilLed();
        cluster.Write(full, "before");
        disks[full.Number - 1].IsFull = true;
        cluster.Tick(300);

        var other = cluster.Follower;
        var put = full.Put("after");
        cluster.Until(() => put.IsTold && !full.Leads && other.Holds("after"));

        disks[full.Number - 1].IsFull = false;
        cluster.Until(() => full.Holds("after"));
    }

    private static RefusalReason? Read(TestCluster cluster, TestNode node)
    {
        var read = new ToldRead();
        node.Member.ReadIndex(deadlineTicks: 100_000, read);
        cluster.Until(() => read.Times > 0);
        return read.Refused;
    }

    private void Restart(TestNode node)
    {
        node.Stop();
        node.Seen = _disk.Over;
        node.Start();
    }
}
