using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Raft;

namespace Quorate.Node.Tests.Checks;

/// <summary>A diverged member is detected within a minute, taken out of service, reported and repaired.</summary>
public sealed class CorruptionTests
{
    private const int Minute = 6000;
    private static readonly Alarm OfNobody = new(0, AlarmKind.Corrupt);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Member_whose_data_differs_from_its_peers_stops_serving_until_it_is_repaired(bool leads)
    {
        using var cluster = WithKeys(3);
        var victim = leads ? cluster.Leader : cluster.Follower;
        var (other, watches) = (cluster.Others(victim).First(), victim.Host.Watches);
        var alarm = new Alarm(victim.Member.Self.Value, AlarmKind.Corrupt);

        Spoil(cluster, victim, "fresh");
        cluster.Until(() => victim.Host.Status.IsCorrupt, Minute);

        Assert.Contains("key-value hash", victim.Host.Status.Corruption, StringComparison.Ordinal);
        Assert.Equal([alarm], victim.Host.Status.Alarms);
        Assert.Throws<MemberRestartingException>(victim.Host.OpenView);
        Assert.True(watches.Ended.IsCancellationRequested);
        var refused = victim.Put("refused");
        cluster.Until(() => other.Host.Status.Alarms.Contains(alarm));
        Assert.Equal(OutcomeKind.NotDone, refused.Outcome.Kind);
        Assert.False(other.Host.Status.IsCorrupt);
        cluster.Write(other, "meanwhile");
        UntilRepaired(cluster, victim);
        Assert.True(victim.Holds("meanwhile"));
        Assert.Equal(1, victim.Host.Status.Damage?.Files);
        Assert.All(cluster.Others(victim), static node => Assert.Equal(0, node.Steps));
    }

    [Fact]
    public void Put_with_IgnoreValue_exposes_a_corrupt_value_in_memory_within_two_seconds()
    {
        using var cluster = WithKeys(3);
        var victim = cluster.Follower;
        Spoil(cluster, victim, "fresh");

        cluster.Leader.Propose(
            CommandCodec.ToBytes(new PutCommand("fresh"u8.ToArray(), default) { IgnoreValue = true }));
        cluster.Until(() => victim.Host.Status.IsCorrupt, 200);

        Assert.Contains("state hash", victim.Host.Status.Corruption, StringComparison.Ordinal);
        UntilRepaired(cluster, victim);
    }

    [Fact]
    public void Memory_corruption_that_was_saved_in_a_snapshot_is_repaired_after_a_restart()
    {
        using var cluster = WithKeys(3);
        var victim = cluster.Follower;
        cluster.Write(victim, "fresh");
        MemoryRot.Strike(victim.Member.OpenView(), "fresh", inHeader: true);
        WriteSome(cluster);

        victim.Stop();
        victim.Start();

        UntilRepaired(cluster, victim);
    }

    [Fact]
    public void Corrupt_member_postpones_its_repair_until_the_other_members_have_a_quorum_without_it()
    {
        using var cluster = WithKeys(3);
        var (victim, away) = (cluster.Leader, cluster.Follower);
        Spoil(cluster, victim, "fresh");
        cluster.Until(() => victim.Host.Status.IsCorrupt, Minute);

        away.Stop();
        cluster.Tick(2000);

        Assert.Equal(0, victim.Steps);
        away.Start();
        UntilRepaired(cluster, victim);
    }

    [Fact]
    public void Writes_are_blocked_until_the_alarm_is_disarmed_if_no_majority_agrees_on_the_hash()
    {
        using var cluster = WithKeys(3);
        var away = cluster.Follower;
        away.Stop();
        var (leader, victim) = (cluster.Leader, cluster.Follower);

        Spoil(cluster, victim, "fresh");
        cluster.Until(() => leader.Host.Status.IsCorrupt, Minute);

        var put = leader.Put("stopped");
        cluster.Until(() => put.IsTold);
        Assert.Equal(ApplyError.Corrupt, put.Outcome.Result.Error);
        Assert.Equal([OfNobody], victim.Host.Status.Alarms);
        away.Start();
        cluster.Until(() => leader.Host.Status.Alarms.Count == 2, Minute);
        cluster.Tick(500);
        Assert.Equal(0, victim.Steps);
        leader.Propose(CommandCodec.ToBytes(new AlarmCommand(OfNobody, IsRaised: false)));
        UntilRepaired(cluster, victim);
    }

    [Fact]
    public void Lone_member_detects_memory_corruption_and_a_restart_repairs_it()
    {
        using var cluster = WithKeys(1);
        var node = cluster.Leader;
        cluster.Write(node, "fresh");
        cluster.Tick(1100);

        MemoryRot.Strike(node.Member.OpenView(), "fresh");
        cluster.Until(() => node.Host.Status.IsCorrupt, Minute);
        cluster.Tick(500);

        Assert.Equal(0, node.Steps);
        node.Stop();
        node.Start();
        AssertRight(cluster.UntilSettled());
    }

    [Fact]
    public void Corrupt_member_is_not_taken_for_an_empty_node_that_another_cluster_may_add()
    {
        using var cluster = WithKeys(1);
        var node = cluster.Leader;
        cluster.Write(node, "fresh");
        cluster.Tick(1100);
        MemoryRot.Strike(node.Member.OpenView(), "fresh");
        cluster.Until(() => node.Host.Status.IsCorrupt, Minute);
        var other = cluster.Add(2, new StartMember("n2", [TestCluster.UrlOf(2)]));
        other.Start();
        cluster.Until(() => other.Leads && !other.Member.Core.IsChanging);
        cluster.Tick(100);

        var added = cluster.Change(other, new MemberChange.Add("", [node.Url], StaysLearner: false));
        cluster.Tick(500);
        node.Stop();
        node.Start();
        cluster.Tick(500);

        Assert.True(node.Holds("fresh"));
        Assert.Equal(ChangeRefusal.HasData, added.Refused);
    }

    [Fact]
    public void Corrupt_member_writes_no_snapshot_and_does_not_campaign()
    {
        using var cluster = WithKeys(1);
        var node = cluster.Leader;
        cluster.Write(node, "fresh");
        cluster.Tick(1100);
        MemoryRot.Strike(node.Member.OpenView(), "fresh");
        cluster.Until(() => node.Host.Status.IsCorrupt, Minute);
        var snapshots = Rot.FilesOf(node, "snapshots", ".snap");
        TransferRefusal? told = null;

        // Damage the newest snapshot file. A member that is not corrupt would respond by writing a new snapshot.
        Assert.True(Rot.FlipFirst(node.Files, snapshots[^1], "QRMSTATE"u8));
        node.Member.ForceElection(answer => told = answer);
        cluster.Tick(Minute);

        Assert.Equal(snapshots.SkipLast(1), Rot.FilesOf(node, "snapshots", ".snap"));
        Assert.Equal(TransferRefusal.NotAVoter, told);
    }

    [Fact]
    public void Member_stays_out_of_service_if_it_is_corrupt_again_after_three_repairs()
    {
        using var cluster = WithKeys(3);
        var victim = cluster.Follower;
        foreach (var key in new[] { "fresh", "second", "third" })
        {
            Spoil(cluster, victim, key);
            UntilRepaired(cluster, victim);
        }

        Spoil(cluster, victim, "fourth");
        cluster.Tick(2000);

        Assert.Equal((3, true), (victim.Steps, victim.Host.Status.IsCorrupt));
    }

    [Theory]
    [InlineData("snapshots", ".snap")]
    [InlineData("snapshots", ".seg")]
    [InlineData("wal", ".wal")]
    public void Flipped_byte_in_a_file_that_nobody_reads_is_found_within_a_minute(string folder, string extension)
    {
        using var cluster = WithKeys(3);
        var victim = cluster.Follower;
        cluster.Write(cluster.Leader, "fresh");
        cluster.Tick(200);
        var text = Encoding.ASCII.GetBytes(extension switch { ".wal" => "fresh", ".seg" => "key-1", _ => "QRMSTATE" });
        var file = Rot.FilesOf(victim, folder, extension).Last(path => Rot.FlipFirst(victim.Files, path, text));

        cluster.Until(() => victim.Host.Status.Damage is not null, Minute);
        cluster.Tick(100);

        Assert.StartsWith(file, victim.Host.Status.Damage!.Latest, StringComparison.Ordinal);
        Assert.Contains(
            $"{victim.Member.Raft.Applied.Value:x16}-", Rot.FilesOf(victim, "snapshots", ".snap")[^1],
            StringComparison.Ordinal);
    }

    private static TestCluster WithKeys(int members)
    {
        var cluster = TestCluster.OfList(members, snapshotCount: 5);
        cluster.UntilLed();
        WriteSome(cluster);
        cluster.Tick(200);
        return cluster;
    }

    private static void WriteSome(TestCluster cluster)
    {
        for (var i = 0; i < 20; i++)
        {
            cluster.Write(cluster.Leader, $"key-{i}");
        }
    }

    // Writes a key and corrupts it in the victim's memory before the periodic hash check sees it. The victim then has
    // no correct hash of its own to compare with, so only a comparison with its peers can detect the corruption.
    private static void Spoil(TestCluster cluster, TestNode victim, string key)
    {
        cluster.Write(victim, key);
        MemoryRot.Strike(victim.Member.OpenView(), key);
    }

    private static void UntilRepaired(TestCluster cluster, TestNode victim)
    {
        var before = victim.StepsTaken;
        cluster.Until(() => victim.StepsTaken > before, Minute);
        cluster.Until(() => cluster.Running.All(static node => node.Host.Status.Alarms.Count == 0));
        cluster.UntilSettled();
        Assert.All(cluster.Running, AssertRight);
    }

    private static void AssertRight(TestNode node)
    {
        using var view = node.Host.OpenView();
        Assert.True(view.TryGet("fresh"u8, out var found));
        Assert.Equal("value"u8, found.Value.Span);
    }
}
