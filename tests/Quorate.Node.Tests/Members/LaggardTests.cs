using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>No node crashes when a member falls behind the log that the others retain.</summary>
public sealed class LaggardTests
{
    // Tests a race between two loops on the leader. The node loop asks the background loop to read old entries for a
    // lagging member. The background loop first finishes a snapshot, which trims those entries. It then runs the read,
    // before the node loop has learned that the snapshot is complete.
    [Fact]
    public void Entries_read_for_a_lagging_member_are_skipped_if_a_snapshot_has_trimmed_them_meanwhile()
    {
        using var cluster = TestCluster.OfList(3);
        var laggard = cluster[3];
        cluster.UntilLed();
        laggard.Stop();
        for (var key = 0; key < 20; key++)
        {
            cluster.Write(cluster.UntilLed(), $"k{key}");
        }

        var isBehind = false;
        foreach (var node in new[] { cluster[1], cluster[2] })
        {
            node.Stop();
            node.Options = node.KeepingNoEntries(snapshotCount: 40);
            node.Seen = files => new FaultyDisk(files, call =>
            {
                if (call.Operation == DiskOperation.Rename)
                {
                    AskForOldEntries(node);
                }
            });
        }

        cluster[1].Start();
        cluster[2].Start();
        var leader = cluster.UntilLed();
        laggard.Start();
        laggard.IsPaused = true;
        cluster.Tick(110);
        isBehind = true;
        for (var key = 0; isBehind; key++)
        {
            cluster.Write(leader, $"later{key}");
        }

        laggard.IsPaused = false;
        cluster.UntilSettled();

        Assert.True(laggard.Holds("k19"));

        void AskForOldEntries(TestNode node)
        {
            if (isBehind && node.Leads)
            {
                isBehind = false;
                for (var round = 0; round < 10; round++)
                {
                    laggard.Member.PumpNode(16);
                    laggard.RunDisk();
                    cluster.Network.Run();
                    node.Member.PumpNode(16);
                    cluster.Network.Run();
                }
            }
        }
    }

    // The lagging member's disk is slow. The leader abandons the transfer, and a second snapshot arrives before the WAL
    // has durably recorded the install of the first.
    [Fact]
    public void Follower_catches_up_if_a_second_snapshot_arrives_before_the_first_is_durably_installed()
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 5);
        var laggard = cluster[3];
        cluster.UntilLed();
        laggard.Stop();
        WriteSome(cluster, "first");
        laggard.Start();
        laggard.IsPaused = true;
        laggard.Member.PumpBackground(100);
        RunNode(cluster, laggard, until: () => laggard.Member.BackgroundHasWork);
        WriteSome(cluster, "second");
        RunNode(cluster, laggard, ticks: 700);

        var before = laggard.Member.Core.Commit;
        RunBackgroundUntilNodeHasWork(laggard);
        laggard.Member.PumpNode(1);
        var first = laggard.Member.Core.Commit;
        RunBackgroundUntilNodeHasWork(laggard);
        laggard.Member.PumpNode(1);
        var second = laggard.Member.Core.Commit;
        Assert.True(before < first && first < second, $"{before} {first} {second}");

        laggard.IsPaused = false;
        cluster.UntilSettled();
        Assert.True(laggard.Holds("first9"));
        Assert.True(laggard.Holds("second9"));
    }

    // A restarted follower learns that its whole log is committed, and starts applying it from disk. Meanwhile the
    // leader sends a snapshot, because it has already trimmed the entries that the follower needs next.
    [Fact]
    public void Entries_waiting_to_be_applied_are_skipped_if_a_snapshot_has_replaced_the_log()
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 9);
        cluster.UntilLed();
        WriteSome(cluster, "first");
        var laggard = cluster.Follower;
        var held = laggard.Member.Core.LastIndex;
        laggard.Stop();
        WriteSome(cluster, "second");
        WriteSome(cluster, "third");
        laggard.Start();
        laggard.IsPaused = true;
        var core = laggard.Member.Core;
        Assert.True(core.Status().Applied < held);
        laggard.Member.PumpBackground(100);
        RunNode(cluster, laggard, until: () => core.Commit == held);
        UntilSnapshotIsInstalled(cluster, laggard);

        // The lagging member has installed the snapshot, but its old committed entries are still waiting to be applied.
        Assert.True(core.Status().Applied < held);
        laggard.IsPaused = false;
        cluster.UntilSettled();

        Assert.True(laggard.Holds("first9"));
        Assert.True(laggard.Holds("third9"));
    }

    // The lagging member is configured to keep only one snapshot. It receives a second one before its apply loop has
    // loaded the first.
    [Fact]
    public void Snapshot_waiting_to_be_loaded_is_not_deleted_when_a_newer_one_arrives()
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 9);
        cluster.UntilLed();
        var laggard = cluster.Follower;
        laggard.Stop();
        WriteSome(cluster, "first");
        WriteSome(cluster, "second");
        laggard.Options = laggard.KeepingNoEntries(snapshotCount: 9, snapshotsKept: 1);
        laggard.Start();
        laggard.IsPaused = true;
        laggard.Member.PumpBackground(100);
        RunNode(cluster, laggard, until: () => laggard.Member.BackgroundHasWork);

        // Write until the leader trims its log past the snapshot that has just arrived, so that it must send another.
        WriteSome(cluster, "third");
        WriteSome(cluster, "fourth");
        UntilSnapshotIsInstalled(cluster, laggard);
        UntilSnapshotIsInstalled(cluster, laggard);
        laggard.IsPaused = false;
        cluster.UntilSettled();

        Assert.True(laggard.Holds("first9"));
        Assert.True(laggard.Holds("fourth9"));
    }

    // Writes ten keys. First it lets time pass, so that the leader stops retaining log entries for any member that is
    // not responding.
    private static void WriteSome(TestCluster cluster, string prefix)
    {
        cluster.Tick(110);
        for (var key = 0; key < 10; key++)
        {
            cluster.Write(cluster.Leader, $"{prefix}{key}");
        }
    }

    // Runs a member's node loop and log writer, but not its background loop.
    private static void RunNode(
        TestCluster cluster, TestNode node, Func<bool>? until = null, int ticks = int.MaxValue)
    {
        for (var tick = 0; tick < ticks && until?.Invoke() != true; tick++)
        {
            Assert.True(ticks < int.MaxValue || tick < 3000, $"not so; {cluster}");
            cluster.Tick();
            node.Member.PumpNode(16);
            node.RunDisk();
            cluster.Network.Run();
        }
    }

    // Runs everything except the member's apply loop.
    private static void UntilSnapshotIsInstalled(TestCluster cluster, TestNode node)
    {
        var core = node.Member.Core;
        var first = core.First;
        for (var tick = 0; core.First == first || core.Status().Persisted != core.LastIndex; tick++)
        {
            Assert.True(tick < 3000, $"no snapshot came; {cluster}");
            cluster.Tick();
            node.Member.PumpNode(16);
            node.Member.PumpBackground(16);
            node.RunDisk();
            node.Member.PumpNode(16);
            cluster.Network.Run();
        }
    }

    private static void RunBackgroundUntilNodeHasWork(TestNode node)
    {
        node.Member.PumpNode(16);
        for (var step = 0; !node.Member.NodeHasWork; step++)
        {
            Assert.True(step < 100, "no snapshot came");
            node.Member.PumpBackground(1);
        }
    }
}
