using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// Damage to a member's files must cause no data loss, as long as the member is still running or can be restored from
/// its peers.
/// </summary>
public sealed class DamageTests
{
    [Fact]
    public void Leader_replaces_its_damaged_snapshot_when_a_lagging_follower_needs_it()
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 5);
        var leader = cluster.UntilLed();
        var laggard = cluster.Follower;
        laggard.Stop();
        WriteSome(cluster, 30);
        var snapshots = Rot.FilesOf(leader, "snapshots", ".snap");
        Array.ForEach(snapshots, path => Rot.FlipMiddle(leader.Files, path));

        laggard.Start();
        cluster.UntilSettled();

        Assert.True(laggard.Holds("k29"));
        Assert.True(leader.Leads);
        var damage = leader.Member.Status().Damage;
        Assert.Equal(new DamageReport(1, snapshots[^1] + ".damaged"), damage);
        Assert.True(leader.Files.FileExists(damage!.Latest));
    }

    // The restart clears the entries from memory, so the leader must read them from disk.
    [Fact]
    public void Lagging_follower_gets_a_snapshot_if_a_log_entry_it_needs_is_damaged_on_the_leader()
    {
        using var cluster = TestCluster.OfList(3);
        cluster.UntilLed();
        var laggard = cluster.Follower;
        laggard.Stop();
        WriteSome(cluster, 10);
        foreach (var node in cluster.Others(laggard).ToArray())
        {
            node.Stop();
            node.Start();
        }

        var leader = cluster.UntilLed();
        var segment = Rot.FilesOf(leader, "wal", ".wal")[0];
        Assert.True(Rot.FlipText(leader.Files, segment, "k5"u8));

        laggard.Start();
        cluster.UntilSettled();

        Assert.True(laggard.Holds("k5"));
        Assert.True(leader.Leads);
        Assert.Equal(new DamageReport(1, segment), leader.Member.Status().Damage);
    }

    // If the damaged segment stayed in the log, the next startup would read it and fail.
    [Fact]
    public void Damaged_wal_segment_is_set_aside_once_a_snapshot_covers_its_entries()
    {
        using var cluster = TestCluster.OfList(3);
        cluster.UntilLed();
        var laggard = cluster.Follower;
        laggard.Stop();
        WriteSome(cluster, 10);
        foreach (var node in cluster.Others(laggard).ToArray())
        {
            node.Stop();
            node.Start();
        }

        var leader = cluster.UntilLed();
        var segment = Rot.FilesOf(leader, "wal", ".wal")[0];
        Rot.FlipText(leader.Files, segment, "k5"u8);
        laggard.Start();
        cluster.UntilSettled();

        for (var key = 0; leader.Files.FileExists(segment); key++)
        {
            Assert.True(key < 1000, "the damaged segment stays");
            cluster.Write(leader, $"later{key}");
        }

        Assert.True(leader.Files.FileExists(segment + ".damaged"));
        leader.Stop();
        leader.Start();
        cluster.UntilSettled();
        Assert.True(leader.Holds("k5"));
    }

    [Theory]
    [InlineData("snapshots", ".snap")]
    [InlineData("wal", ".wal")]
    public void Member_with_damaged_files_at_startup_is_restored_from_the_leader(
        string folder, string extension)
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 5);
        cluster.UntilLed();

        // Write enough to trim the start of the log.
        WriteSome(cluster, 600);
        var hurt = cluster.Follower;
        hurt.Stop();
        var files = Rot.FilesOf(hurt, folder, extension);
        Array.ForEach(files, path => Rot.FlipText(hurt.Files, path, "k"u8));

        hurt.Start();
        Assert.False(hurt.Member.IsRestored);
        cluster.UntilSettled();

        Assert.True(hurt.Member.IsRestored);
        Assert.True(hurt.Holds("k599"));
        Assert.Equal(1, hurt.Member.Status().Damage!.Files);
        Assert.All(files, path => Assert.True(hurt.Files.FileExists(path)));

        // The repaired member counts toward the quorum again, so the other follower is not needed.
        cluster.Others(hurt).First(node => !node.Leads).Stop();
        cluster.Write(cluster.UntilLed(), "after");
        hurt.Stop();
        hurt.Start();
        cluster.UntilSettled();
        Assert.True(hurt.Holds("after"));
        Assert.Null(hurt.Member.Status().Damage);
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("peers")]
    public void Flipped_byte_in_the_identity_or_peers_file_is_reported_as_damage_and_loses_no_data(string name)
    {
        using var cluster = TestCluster.OfList(3);
        cluster.Write(cluster.UntilLed(), "before");
        var hurt = cluster.Follower;
        hurt.Stop();
        Assert.True(Rot.FlipFirst(hurt.Files, $"{TestNode.Path}/{name}", "Q"u8));

        hurt.Start();
        cluster.UntilSettled();

        Assert.Equal(1, hurt.Member.Status().Damage!.Files);
        cluster.Others(hurt).First(node => !node.Leads).Stop();
        cluster.Write(cluster.UntilLed(), "after");
        hurt.Stop();
        hurt.Start();
        cluster.UntilSettled();
        Assert.True(hurt.Holds("before") && hurt.Holds("after"));
        Assert.Null(hurt.Member.Status().Damage);
    }

    [Theory]
    [InlineData(".snap.")]
    [InlineData(".seg")]
    public void Received_snapshot_that_was_stored_incorrectly_is_requested_again(string file)
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 5);
        cluster.UntilLed();
        var laggard = cluster.Follower;
        laggard.Stop();
        WriteSome(cluster, 100);
        var disk = new FullDisk { Forgets = file };
        laggard.Seen = disk.Over;

        laggard.Start();
        cluster.UntilSettled();

        Assert.Null(disk.Forgets);
        Assert.True(laggard.Holds("k99"));
        Assert.Equal(1, laggard.Member.Status().Damage!.Files);
    }

    // A brief outage of shared storage must not make all members discard their logs.
    [Theory]
    [InlineData(".wal")]
    [InlineData(".snap")]
    public void Member_discards_nothing_if_its_files_are_unreadable_at_startup(string extension)
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 5);
        cluster.UntilLed();
        WriteSome(cluster, 600);
        var hurt = cluster.Follower;
        hurt.Stop();
        var disk = new FullDisk { Unreadable = extension };
        hurt.Seen = disk.Over;

        Assert.True(Assert.Throws<DamageException>(() => hurt.Start()).MayPass);

        disk.Unreadable = null;
        hurt.Start();
        Assert.True(hurt.Member.Core.LastIndex.Value > 600);
        Assert.Null(hurt.Member.Status().Damage);
    }

    [Fact]
    public void Committed_entry_survives_if_one_of_its_two_replicas_is_damaged_while_the_other_is_offline()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var (hurt, behind) = (cluster.Follower, cluster.Others(leader).Last(node => node != cluster.Follower));
        behind.Stop();
        cluster.Write(leader, "k1");
        leader.Stop();
        hurt.Stop();
        Array.ForEach(Rot.FilesOf(hurt, "wal", ".wal"), path => Rot.FlipText(hurt.Files, path, "n1"u8));

        hurt.Start();
        behind.Start();
        cluster.Tick(1000);
        Assert.False(hurt.Leads || behind.Leads);

        leader.Start();
        cluster.UntilSettled();
        Assert.All(cluster.Running, node => Assert.True(node.Holds("k1")));
    }

    [Fact]
    public void Lone_member_loses_no_data_when_its_newest_snapshot_is_damaged()
    {
        using var cluster = TestCluster.OfList(1, snapshotCount: 100);
        var node = cluster.UntilLed();
        node.Stop();
        node.Options = node.KeepingNoEntries(snapshotCount: 100);
        node.Start();
        cluster.UntilLed();
        WriteSome(cluster, 1500);
        Assert.True(node.Member.Core.First > LogIndex.Zero.Next);
        node.Stop();
        Rot.FlipMiddle(node.Files, Rot.FilesOf(node, "snapshots", ".snap")[^1]);

        node.Start();
        cluster.UntilSettled();

        Assert.True(node.Holds("k0") && node.Holds("k1499"));
        Assert.Equal(1, node.Member.Status().Damage!.Files);
    }

    [Fact]
    public void Lone_member_with_a_damaged_log_fails_to_start_and_leaves_its_files_in_place()
    {
        using var cluster = TestCluster.OfList(1);
        var node = cluster.UntilLed();
        WriteSome(cluster, 3);
        node.Stop();
        var segment = Rot.FilesOf(node, "wal", ".wal")[0];
        Rot.FlipText(node.Files, segment, "k1"u8);

        Assert.Equal(segment, Assert.Throws<DamageException>(() => node.Start()).Path);

        Assert.DoesNotContain(
            node.Files.List(TestNode.Path), name => name.Contains("damage", StringComparison.Ordinal));
    }

    [Fact]
    public void Members_set_nothing_aside_while_no_peer_has_intact_data()
    {
        using var cluster = TestCluster.OfList(3);
        cluster.Write(cluster.UntilLed(), "precious");
        WriteSome(cluster, 3);
        cluster.UntilSettled();
        var nodes = cluster.Running.ToList();
        nodes.ForEach(static node => node.Stop());
        nodes.ForEach(static node => FlipAndStart(node, "precious"u8));
        cluster.Tick(1000);
        Assert.All(nodes, static node => Assert.False(node.Member.IsRestored));

        // The operator puts the right files back on two members.
        foreach (var node in nodes[..2])
        {
            node.Stop();
            FlipAndStart(node, "qrecious"u8);
            cluster.Tick(300);
        }

        cluster.UntilSettled();
        Assert.All(nodes, static node => Assert.True(node.Holds("precious")));
        Assert.Equal(
            [false, false, true],
            nodes.Select(static node => node.Files.FileExists($"{TestNode.Path}/identity-before-damage-1")));

        static void FlipAndStart(TestNode node, ReadOnlySpan<byte> text)
        {
            Assert.True(Rot.FlipText(node.Files, Rot.FilesOf(node, "wal", ".wal")[0], text));
            node.Start();
        }
    }

    private static void WriteSome(TestCluster cluster, int count)
    {
        for (var key = 0; key < count; key++)
        {
            cluster.Write(cluster.UntilLed(), $"k{key}");
        }
    }
}
