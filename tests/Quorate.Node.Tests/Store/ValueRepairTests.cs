using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Store;

/// <summary>
/// Members repair damaged values from their peers. A single-member cluster loses only the damaged data.
/// </summary>
public sealed class ValueRepairTests
{
    private const int Keys = 40;

    private static PutCommand KeepValue => PutOf(3) with { Value = default, IgnoreValue = true };

    [Fact]
    public void Members_repair_each_other_when_each_holds_the_only_intact_copy_of_a_value()
    {
        using var cluster = Filled(3);
        var damaged = cluster.Running.ToDictionary(node => node, node => Segments(node)[0]);
        foreach (var node in cluster.Running)
        {
            Assert.All(cluster.Others(node), other => Damage(other, key: node.Number));
        }

        cluster.Until(() => damaged.All(one => !one.Key.Files.FileExists(one.Value)), Minute);

        Assert.All(cluster.Running, node => Assert.Equal(0, node.StepsTaken));
        Assert.All(damaged.Keys, node => AssertHasAll(Restart(node)));
    }

    [Fact]
    public void Copy_that_takes_several_timeouts_to_arrive_is_accepted()
    {
        const int valueBytes = 16_000, bytesPerTick = 60;
        using var cluster = Start(3);
        Run(cluster, PutOf(100, valueBytes));
        Fill(cluster, Keys);
        cluster.Tick(300);
        Damage(cluster.Follower, key: 100);
        cluster.Network.IsSlow = true;

        var write = cluster.Follower.Propose(CommandCodec.ToBytes(KeepValue with { Key = PutOf(100).Key }));
        for (var tick = 0; tick < (valueBytes / bytesPerTick) + 30; tick++)
        {
            cluster.Network.Trickle(bytesPerTick);
            cluster.Tick();
        }

        Assert.True(write.IsTold && write.Outcome.IsDone);
    }

    [Fact]
    public void Transaction_that_needs_a_damaged_value_blocks_later_entries_until_the_value_is_repaired()
    {
        using var cluster = Filled(3);
        var (leader, victim) = (cluster.Leader, cluster.Follower);
        Damage(victim, key: 3);
        victim.IsBackgroundPaused = true;
        var txn = new TxnCommand([], [new TxnOperation.Put(PutOf(51)), new TxnOperation.Put(KeepValue)], []);

        var writes = Array.ConvertAll<Command, ToldPut>(
            [PutOf(50), txn, PutOf(52)], command => victim.Propose(CommandCodec.ToBytes(command)));
        cluster.Tick(20);
        Assert.Equal([1, 0, 0], writes.Select(write => write.Times));
        Assert.False(victim.Holds("key51"));
        victim.IsBackgroundPaused = false;
        cluster.Tick(20);

        Assert.All(writes, write => Assert.True(write.Outcome.IsDone));
        Assert.Equal((leader.Member.Machine.Hash, 0), (victim.Member.Machine.Hash, victim.StepsTaken));
        AssertHasAll(victim);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Leader_repairs_an_unreadable_disk_block_and_can_still_send_a_snapshot(
        int block)
    {
        var disk = new FullDisk();
        using var cluster = Start(3, snapshotCount: 20);
        Array.ForEach([.. cluster.Running], node => Restart(node, disk));
        var (leader, laggard) = (cluster.UntilLed(), cluster.Follower);
        Restart(cluster.Others(leader).Single(node => node != laggard), new FullDisk());
        laggard.Stop();
        Fill(cluster, keys: 120);
        cluster.Tick(300);
        (disk.Unreadable, disk.BadBlock) = (Segments(leader).First(path => LengthOf(leader, path) > 8192), block);

        laggard.Seen = files => files;
        laggard.Start();
        cluster.UntilSettled();

        Assert.Equal((true, 0), (leader.Leads, leader.StepsTaken));
        Assert.NotNull(leader.Host.Status.Damage);
        AssertHasAll(laggard);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Repair_falls_back_to_a_snapshot_if_the_peers_have_compacted_the_needed_value(bool hasSpace)
    {
        using var cluster = Filled(3, snapshotCount: 20);
        Fill(cluster, keys: 120);
        Run(cluster, PutOf(200));
        cluster.Tick(300);
        var victim = cluster.Follower;
        var (old, disk) = (Segments(victim)[^1], new DiskRoom(FreeBytes: 1L << 40, TotalBytes: 1L << 40));
        victim.Room = hasSpace ? disk : disk with { FreeBytes = MemberOptions.UsualDiskReserveBytes + 1000 };
        Damage(victim, key: 200);
        victim.IsBackgroundPaused = true;
        Run(cluster, KeepValue with { Key = PutOf(200).Key });
        Run(cluster, new CompactCommand());

        victim.IsBackgroundPaused = false;
        cluster.Until(() => victim.StepsTaken > 0, Minute);
        cluster.Until(() => cluster.Running.All(node => node.Host.Status.Alarms.Count == 0));
        cluster.UntilSettled();

        Assert.Equal(ValueOf(200), Get(victim, 200));
        Assert.Equal(hasSpace, victim.Files.FileExists(old));
    }

    [Fact]
    public void Repair_needs_no_snapshot_if_the_peers_have_compacted_only_a_value_that_no_entry_needs()
    {
        using var cluster = Filled(3);
        var victim = cluster.Follower;
        victim.IsBackgroundPaused = true;
        Damage(victim, key: 3);
        Damage(victim, key: 4);
        Assert.Throws<DamageException>(() => Get(victim, 4));
        Run(cluster, PutOf(4));
        var overwrittenAt = cluster.Leader.Member.Machine.CurrentRevision.Value;
        Run(cluster, KeepValue);
        Run(cluster, new CompactCommand(overwrittenAt));
        cluster.Tick(20);
        Assert.True(((IHostedMember)victim.Host).IsApplyBlocked);

        // Apply stays paused at the entry that needs key 3, so that the health checks see the result of the repair.
        victim.IsApplyPaused = true;
        victim.IsBackgroundPaused = false;
        cluster.Tick(Minute);
        victim.IsApplyPaused = false;
        cluster.UntilSettled();

        Assert.Equal((cluster.Leader.Member.Machine.Hash, 0), (victim.Member.Machine.Hash, victim.StepsTaken));
        AssertHasAll(victim);
    }

    [Fact]
    public void Leader_that_needs_a_snapshot_hands_over_so_that_a_damaged_follower_can_get_one_first()
    {
        using var cluster = Filled(3, snapshotCount: 20);
        var (leader, laggard) = (cluster.Leader, cluster.Follower);
        var intact = cluster.Others(leader).Single(node => node != laggard);
        Damage(laggard, key: 3);
        BlockLeaderOnCompactedValue(cluster, laggard, intact);
        laggard.Start();
        Assert.Throws<DamageException>(() => Get(laggard, 3));
        leader.IsBackgroundPaused = false;

        cluster.Until(() => leader.StepsTaken > 0, Minute);
        cluster.Until(() => cluster.Running.All(node => node.Host.Status.Alarms.Count == 0));
        cluster.UntilSettled();
        Assert.All(cluster.Running, node => Assert.Equal(ValueOf(200), Get(node, 200)));
        AssertHasAll(laggard);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void Damaged_leader_hands_over_to_the_voter_that_has_caught_up(int laggardAt, int successorAt)
    {
        using var cluster = Filled(5, snapshotCount: 20);
        var leader = cluster.Leader;
        var followers = cluster.Others(leader).ToArray();
        var (laggard, successor) = (followers[laggardAt], followers[successorAt]);
        BlockLeaderOnCompactedValue(cluster, laggard, successor);
        Assert.True(((IHostedMember)leader.Host).IsApplyBlocked);
        Array.ForEach(followers[2..], static node => node.Stop());
        laggard.Start();
        cluster.Tick(300);
        leader.IsBackgroundPaused = false;

        cluster.Until(() => laggard.Holds("key200"), Minute);
        Assert.Same(successor, cluster.Leader);
    }

    [Fact]
    public void Repair_falls_back_to_a_snapshot_if_the_peers_run_an_older_release()
    {
        using var cluster = TestCluster.OfList(3);
        foreach (var node in cluster.Running.ToArray())
        {
            var level = node.Number == 1 ? FeatureLevels.Latest : ValueMessage.Level - 1;
            node.Build = new StateMachineOptions { SegmentBytes = SegmentBytes, FeatureLevel = level };
            Restart(node);
        }

        cluster.UntilLed();
        Fill(cluster, Keys);

        Damage(cluster[1], key: 3);
        cluster.Until(() => cluster[1].StepsTaken > 0, Minute);
        cluster.Until(() => cluster.Running.All(node => node.Host.Status.Alarms.Count == 0));
        cluster.UntilSettled();

        AssertHasAll(cluster[1]);
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(1, 4)]
    [InlineData(3, 3)]
    public void Txn_compare_is_correct_even_if_the_stored_value_is_damaged_on_every_member(int members, int operand)
    {
        using var cluster = Filled(members);
        Assert.All(cluster.Running, node => Damage(node, key: 3));
        var compare = new TxnCompare(PutOf(3).Key, default, CompareTarget.Value, CompareRelation.Equal)
        {
            Value = Encoding.ASCII.GetBytes(ValueOf(operand)),
        };

        Run(cluster, new TxnCommand([compare], [new TxnOperation.Put(PutOf(50, bytes: 1))], []));
        Array.ForEach([.. cluster.Running], node => Restart(node));
        cluster.Write(cluster.UntilLed(), "later");
        cluster.UntilSettled();

        Assert.All(cluster.Running, node => Assert.Equal((operand == 3, 0), (node.Holds("key50"), node.StepsTaken)));
        AssertHasAll(cluster.Leader, except: 3);
    }

    [Theory]
    [InlineData(0x10, false)]
    [InlineData(0xFF, true)]
    public void Single_node_with_a_damaged_file_index_and_a_damaged_value_loses_only_that_value(
        byte bits, bool isRunning)
    {
        using var cluster = Filled(1);
        var node = cluster.Leader;
        var path = Segments(node)[0];
        Damage(node, key: 3);
        using (var file = node.Files.Open(path, writable: true))
        {
            var last = new byte[1];
            file.Read(file.Length - 1, last);
            file.Write(file.Length - 1, [(byte)(last[0] ^ bits)]);
        }

        _ = isRunning ? node : Restart(node);
        cluster.Until(() => !node.Files.FileExists(path), Minute);

        AssertHasAll(Restart(node), except: 3);
    }

    [Fact]
    public void A_lone_member_discards_nothing_while_a_whole_file_is_unreadable()
    {
        using var cluster = Filled(1);
        var disk = new FullDisk();
        var node = Restart(cluster.Leader, disk);

        disk.Unreadable = Segments(node)[0];
        cluster.Tick(Minute);
        Assert.Throws<DamageException>(() => Get(node, 3));
        disk.Unreadable = null;

        AssertHasAll(Restart(node));
    }

    [Fact]
    public void A_damaged_segment_file_is_deleted_once_compaction_removes_the_damaged_value()
    {
        using var cluster = Filled(1);
        var node = cluster.Leader;
        var path = Segments(node)[0];
        Damage(node, key: 3);
        Assert.Throws<DamageException>(() => Get(node, 3));

        Run(cluster, PutOf(3));
        Run(cluster, new CompactCommand());
        cluster.Until(() => !node.Files.FileExists(path));

        AssertHasAll(node);
    }

    [Fact]
    [Trait("Tier", "Simulator")]
    public void A_repaired_value_is_saved_promptly_even_after_repeated_write_failures()
    {
        using var cluster = Filled(3);
        var disk = new FullDisk();
        var victim = Restart(cluster.Follower, disk);
        var path = Segments(victim)[0];
        Damage(victim, key: 3);

        for (var failures = 0; failures < 6; failures++)
        {
            disk.Forgets = ".seg";
            cluster.Until(() => disk.Forgets is null, 2 * Minute);
        }

        cluster.Until(() => !victim.Files.FileExists(path), 2 * Minute);
        AssertHasAll(Restart(victim));
    }

    [Fact]
    public void Value_is_repaired_from_the_unapplied_log_of_a_lagging_member_if_no_other_copy_is_intact()
    {
        using var cluster = Start(3, snapshotCount: 20);
        var laggard = cluster.Follower;
        Run(cluster, PutOf(200));
        var crashed = laggard.CopyDisk();
        laggard.Stop();
        Fill(cluster, keys: 120);
        cluster.Tick(300);

        // The put of key 200 must stay unapplied in the lagging member's log. Restarting the other members forces an
        // election. The new leader does not know how much of that log matches its own, so its heartbeats cannot mark
        // the put as committed there.
        Array.ForEach([.. cluster.Running], node => Damage(Restart(node), key: 200));

        laggard.PutDisk(crashed);
        laggard.Start();
        Assert.False(laggard.Holds("key200"));
        cluster.Until(() => laggard.Holds("key119"), Minute);

        Assert.Equal(ValueOf(200), Get(laggard, 200));
    }

    private static TestCluster Filled(int members, int snapshotCount = 100_000)
    {
        var cluster = Start(members, snapshotCount);
        Fill(cluster, Keys);
        cluster.Tick(300);
        return cluster;
    }

    // Stops the laggard until it needs a snapshot. Then blocks the leader's apply on a damaged value that the others
    // have compacted. The leader's background work stays paused.
    private static void BlockLeaderOnCompactedValue(TestCluster cluster, TestNode laggard, TestNode proposer)
    {
        var leader = cluster.Leader;
        laggard.Stop();
        Fill(cluster, keys: 120);
        Run(cluster, PutOf(200));
        Run(cluster, new CompactCommand());
        cluster.Tick(300);

        Damage(leader, key: 200);
        leader.IsBackgroundPaused = true;
        proposer.Propose(CommandCodec.ToBytes(KeepValue with { Key = PutOf(200).Key }));
        proposer.Propose(CommandCodec.ToBytes(new CompactCommand()));
        cluster.Tick(20);
    }

    private static TestNode Restart(TestNode node, FullDisk? disk = null)
    {
        node.Stop();
        node.Seen = disk is null ? node.Seen : disk.Over;
        node.Start();
        return node;
    }

    private static long LengthOf(TestNode node, string path)
    {
        using var file = node.Files.Open(path, writable: false);
        return file.Length;
    }

    private static void AssertHasAll(TestNode node, int? except = null)
    {
        Assert.All(
            Enumerable.Range(0, Keys).Where(key => key != except), key => Assert.Equal(ValueOf(key), Get(node, key)));
        if (except is { } lost)
        {
            Assert.Throws<DamageException>(() => Get(node, lost));
        }
    }
}
