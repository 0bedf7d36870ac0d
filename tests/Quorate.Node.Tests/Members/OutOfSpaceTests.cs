using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// Tests that the cluster keeps working while one member's disk is full, and that the member recovers once it has free
/// space.
/// </summary>
public sealed class OutOfSpaceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Cluster_continues_while_a_member_has_a_full_disk_and_the_member_later_catches_up(bool isLeader)
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 50);
        var disks = GiveDisks(cluster);
        cluster.UntilLed();
        var full = isLeader ? cluster.Leader : cluster.Follower;
        var disk = disks[full.Number - 1];

        disk.IsFull = true;
        for (var key = 0; key < 400; key++)
        {
            var asked = cluster.Others(full).First();
            ToldPut put;
            do
            {
                put = asked.Put($"k{key}");
                cluster.Until(() => put.IsTold);
            }
            while (!put.Outcome.IsDone);
        }

        Assert.True(full.Member.Status().NoSpace);
        Assert.False(full.Leads);
        Assert.Equal(RefusalReason.NoSpace, OutcomeAt(cluster, full).Refused);

        disk.IsFull = false;
        cluster.UntilSettled();
        Assert.True(full.Holds("k399"));
    }

    [Fact]
    public void Requests_on_a_member_with_a_full_disk_fail_promptly()
    {
        using var cluster = TestCluster.OfList(3);
        var disks = GiveDisks(cluster);
        cluster.UntilLed();
        var full = cluster.Follower;
        disks[full.Number - 1].IsFull = true;
        ToldPut put;
        for (var key = 0; ; key++)
        {
            put = full.Put($"k{key}", deadlineTicks: 100_000);
            cluster.Tick(5);
            if (!put.IsTold)
            {
                break;
            }
        }

        var read = new ToldRead();
        full.Member.ReadIndex(deadlineTicks: 100_000, read);
        cluster.Tick(150);

        Assert.Equal(OutcomeKind.Unknown, put.Outcome.Kind);
        Assert.Equal((1, RefusalReason.NoSpace), (read.Times, read.Refused));
    }

    [Fact]
    public void Snapshot_that_failed_on_a_full_disk_is_retried_even_if_the_node_is_idle()
    {
        using var cluster = TestCluster.OfList(1, snapshotCount: 20);
        var disk = GiveDisks(cluster)[0];
        var node = cluster.UntilLed();
        while (node.Member.Core.LastIndex.Value < 18)
        {
            cluster.Write(node, "before");
        }

        disk.IsFull = true;
        for (var i = 0; i < 5; i++)
        {
            cluster.Write(node, "without room");
        }

        cluster.Tick(500);
        Assert.Empty(Rot.FilesOf(node, "snapshots", ".snap"));

        disk.IsFull = false;
        cluster.Until(() => Rot.FilesOf(node, "snapshots", ".snap").Length == 1);
    }

    // A failure to write the peers file must not be fatal, or the member could not start while its disk is full.
    [Fact]
    public void Member_starts_on_a_full_disk_and_writes_its_peers_file_once_there_is_space()
    {
        using var cluster = TestCluster.OfList(2);
        cluster.UntilLed();
        var disk = new FullDisk { IsFull = true };
        var full = cluster[1];
        full.Stop();
        full.Files.Delete($"{TestNode.Path}/peers");
        full.Seen = disk.Over;

        full.Start();
        cluster.UntilLed();
        Assert.False(full.Files.FileExists($"{TestNode.Path}/peers"));

        disk.IsFull = false;
        cluster.Until(() => full.Files.FileExists($"{TestNode.Path}/peers"));
    }

    private static FullDisk[] GiveDisks(TestCluster cluster)
    {
        var disks = new FullDisk[cluster.Running.Count()];
        foreach (var node in cluster.Running.ToArray())
        {
            var disk = disks[node.Number - 1] = new FullDisk();
            node.Stop();
            node.Seen = disk.Over;
            node.Start();
        }

        return disks;
    }

    private static ProposeOutcome OutcomeAt(TestCluster cluster, TestNode node)
    {
        var told = node.Put("there");
        cluster.Until(() => told.IsTold);
        return told.Outcome;
    }
}
