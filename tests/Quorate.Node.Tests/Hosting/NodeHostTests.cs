using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Hosting;

/// <summary>
/// Tests changing a running node's cluster identity, such as from unconfigured to a single-node cluster, and the
/// results that callers get.
/// </summary>
public sealed class NodeHostTests
{
    [Fact]
    public void Unconfigured_node_becomes_a_single_node_cluster_with_the_requested_name()
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        node.StartUnconfigured();
        cluster.Tick(5);
        var before = node.Member;

        var told = BecomeAlone(node, "first");
        cluster.Until(() => told.IsTold);

        Assert.True(told.Outcome.IsDone, $"{told.Outcome}");
        Assert.NotSame(before, node.Member);
        Assert.Equal("first", node.Member.Status().Name);
        cluster.Until(() => node.Leads);
        cluster.Write(node, "key");
    }

    [Fact]
    public void Single_node_cluster_without_data_can_be_reset_to_unconfigured()
    {
        using var cluster = new TestCluster();
        var node = Lone(cluster);

        var told = BecomeNobodys(node);
        cluster.Until(() => told.IsTold);

        Assert.True(told.Outcome.IsDone, $"{told.Outcome}");
        Assert.Equal(NodeState.Unconfigured, node.Member.Status().NodeState);
    }

    [Fact]
    public void Asking_a_node_to_take_the_identity_that_it_already_has_succeeds_and_changes_nothing()
    {
        using var cluster = new TestCluster();
        var (alone, none) = (Lone(cluster), cluster.Add(2));
        none.StartUnconfigured();
        cluster.Tick(5);

        var (begun, left) = (BecomeAlone(alone, alone.Name), BecomeNobodys(none));

        Assert.True(begun.Outcome.IsDone && left.Outcome.IsDone);
        Assert.Equal((0, 0), (alone.Steps, none.Steps));
    }

    [Fact]
    public void Node_with_data_rejects_a_reset_to_unconfigured()
    {
        using var cluster = new TestCluster();
        var node = Lone(cluster);
        cluster.Write(node, "key");

        var told = BecomeNobodys(node);
        cluster.Until(() => told.IsTold);

        Assert.Equal(ChangeRefusal.HasData, told.Outcome.Refused);
        Assert.Contains("a new --data-dir and keep the old one", told.Outcome.Words, StringComparison.Ordinal);
        Assert.True(node.Holds("key"));
    }

    [Fact]
    public void Node_with_an_auth_role_but_no_keys_rejects_a_reset_to_unconfigured()
    {
        using var cluster = new TestCluster();
        var node = Lone(cluster);
        cluster.Until(() => node.Member.Machine.FeatureLevel == FeatureLevels.Latest);

        // Adds the role "app"; see docs/format/commands.md.
        var added = node.Propose([2, 28, 0, 8, 3, 0, 0, 0, .. "app"u8]);
        cluster.Until(() => added.IsTold);

        var told = BecomeNobodys(node);
        cluster.Until(() => told.IsTold);

        Assert.Equal(ChangeRefusal.HasData, told.Outcome.Refused);
        Assert.Equal(Revision.Empty, node.Member.Machine.CurrentRevision);
    }

    [Fact]
    public void Second_of_two_concurrent_identity_changes_is_rejected_as_busy()
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        node.StartUnconfigured();
        cluster.Tick(5);

        var (first, second) = (BecomeAlone(node, "first"), BecomeAlone(node, "second"));
        cluster.Until(() => first.IsTold && second.IsTold);

        Assert.True(first.Outcome.IsDone, $"{first.Outcome}");
        Assert.Equal(ChangeRefusal.Busy, second.Outcome.Refused);
        Assert.Equal((1, 1), (first.Times, second.Times));
        Assert.Equal("first", node.Member.Status().Name);
    }

    [Fact]
    public void Pending_identity_change_is_rejected_at_shutdown()
    {
        using var cluster = new TestCluster { TakesSteps = false };
        var node = cluster.Add(1);
        node.StartUnconfigured();
        cluster.Tick(5);
        var told = BecomeAlone(node, "first");
        cluster.Until(() => node.HasStep);

        node.Stop();

        Assert.Equal((1, ChangeRefusal.ShuttingDown), (told.Times, told.Outcome.Refused));
        node.Start();
        Assert.Equal(NodeState.Unconfigured, node.Member.Status().NodeState);
    }

    [Fact]
    public void Pending_requests_fail_with_ShuttingDown_when_the_node_changes_its_identity()
    {
        using var cluster = new TestCluster { TakesSteps = false };
        var node = cluster.Add(1);
        node.StartUnconfigured();
        cluster.Tick(5);
        BecomeAlone(node, "first");
        cluster.Until(() => node.HasStep);
        var read = new ToldRead();
        node.Member.ReadIndex(1000, read);
        var put = node.Put("key");

        node.TakeStep();

        Assert.Equal((1, RefusalReason.ShuttingDown), (read.Times, read.Refused));
        Assert.Equal((1, OutcomeKind.NotDone), (put.Times, put.Outcome.Kind));
    }

    [Fact]
    public void Identity_change_that_coincides_with_a_repair_is_told_to_retry()
    {
        using var cluster = new TestCluster { TakesSteps = false };
        var (node, _) = Watched(cluster);
        var told = BecomeAlone(node, "first");

        node.Member.RepairAllowed!("its hash differs");
        cluster.Until(() => told.IsTold);

        Assert.Equal(ChangeRefusal.Busy, told.Outcome.Refused);
    }

    [Fact]
    public void Request_during_an_identity_change_is_told_to_retry()
    {
        using var cluster = new TestCluster { TakesSteps = false };
        var (node, seen) = Watched(cluster);
        BecomeAlone(node, "first");
        cluster.Until(() => node.HasStep);
        Told? alone = null, none = null;
        seen.AtNextCall = () => (alone, none) = (BecomeAlone(node, "second"), BecomeNobodys(node));

        node.TakeStep();

        Assert.Equal((1, ChangeRefusal.Busy), (alone!.Times, alone.Outcome.Refused));
        Assert.Equal((1, ChangeRefusal.Busy), (none!.Times, none.Outcome.Refused));
    }

    [Fact]
    public void Status_shows_the_old_identity_while_an_identity_change_is_in_progress()
    {
        using var cluster = new TestCluster { TakesSteps = false };
        var (node, seen) = Watched(cluster);
        BecomeAlone(node, "first");
        cluster.Until(() => node.HasStep);
        node.TakeStep();
        cluster.Until(() => node.Leads);
        cluster.Tick(20);
        BecomeNobodys(node);
        cluster.Until(() => node.HasStep);
        var before = node.Host.Status.ClusterId;
        MemberStatus? during = null;
        seen.AtNextCall = () => during = node.Host.Status;

        node.TakeStep();

        Assert.Equal((before, "first"), (during!.ClusterId, during.Name));
    }

    [Fact]
    public void Node_rejects_further_identity_changes_after_one_has_failed()
    {
        using var cluster = new TestCluster { TakesSteps = false };
        var disk = new FailingDisk();
        var (node, _) = Asked(cluster, disk, "alone");
        disk.FailAfter(0);
        Assert.True(FailsToTakeStep(node));

        var told = BecomeAlone(node, "second");

        Assert.Equal((1, ChangeRefusal.Busy), (told.Times, told.Outcome.Refused));
        Assert.Equal(0, node.Host.PumpNode(1));
        node.Stop();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pending_identity_change_is_not_carried_out_after_an_fsync_failure(bool isHeard)
    {
        using var cluster = new TestCluster { TakesSteps = false };
        var (node, told) = Asked(cluster, new FailingDisk(), "alone");
        node.SyncFails();
        if (isHeard)
        {
            Assert.Throws<NodeFailedException>(() => node.Host.PumpNode(1));
            Assert.False(node.HasStep);
        }
        else
        {
            Assert.Throws<NodeFailedException>(node.TakeStep);
        }

        node.Stop();
        Assert.Equal(1, told!.Times);
        Assert.False(told.Outcome.IsDone);
        node.Start();
        Assert.Equal(NodeState.Unconfigured, node.Member.Status().NodeState);
    }

    [Fact]
    public async Task Waiting_for_a_leader_returns_false_on_a_stopped_node()
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        node.StartUnconfigured();
        var host = node.Host;
        node.Stop();

        Assert.False(await host.WaitForLeaderAsync(TimeSpan.FromMilliseconds(1), CancellationToken.None));
    }

    // An identity change is atomic: wherever the disk fails, a restart finds the old or the new identity.
    [Theory]
    [InlineData("alone")]
    [InlineData("none")]
    [InlineData("member")]
    public void Disk_failure_during_an_identity_change_leaves_either_the_old_or_the_new_identity(string becomes)
    {
        var left = new SortedSet<bool>();
        for (var calls = 0; ; calls++)
        {
            using var cluster = new TestCluster { TakesSteps = false };
            var disk = new FailingDisk();
            var (node, told) = Asked(cluster, disk, becomes);
            var before = node.Member.Status();
            disk.FailAfter(calls);

            if (!FailsToTakeStep(node))
            {
                Assert.True(calls > 5, $"only {calls} calls of the disk were found in the step");
                break;
            }

            Assert.True(told is null or { Times: 1, Outcome.Kind: OutcomeKind.Unknown });
            disk.Heal();
            node.Stop();
            node.Start();
            var after = node.Member.Status();
            var isNew = after.ClusterId != before.ClusterId;
            Assert.True(isNew || (after.NodeState == before.NodeState && node.Member.Self == before.Raft.Self));
            left.Add(isNew);
        }

        Assert.Contains(false, left);
    }

    private static (TestNode Node, Told? Told) Asked(TestCluster cluster, FailingDisk disk, string becomes)
    {
        var node = becomes == "none" ? cluster.Add(1, AloneOn(1)) : cluster.Add(1);
        node.Seen = disk.Over;
        if (becomes == "none")
        {
            StartAlone(cluster, node);
        }
        else
        {
            node.StartUnconfigured();
            cluster.Tick(5);
        }

        Told? told = null;
        switch (becomes)
        {
            case "alone":
                told = BecomeAlone(node, "first");
                break;
            case "none":
                told = BecomeNobodys(node);
                break;
            default:
                var other = cluster.Add(2, AloneOn(2));
                StartAlone(cluster, other);
                other.Change(new MemberChange.Add("", [node.Url], StaysLearner: true));
                break;
        }

        cluster.Until(() => node.HasStep);
        return (node, told);
    }

    private static (TestNode Node, FailingDisk Seen) Watched(TestCluster cluster)
    {
        var node = cluster.Add(1);
        var disk = new FailingDisk();
        node.Seen = disk.Over;
        node.StartUnconfigured();
        cluster.Tick(5);
        return (node, disk);
    }

    private static bool FailsToTakeStep(TestNode node)
    {
        try
        {
            node.TakeStep();
            return false;
        }
        catch (Exception fault) when (fault is StorageException or NodeFailedException)
        {
            return true;
        }
    }

    private static StartMember AloneOn(int number) => new($"n{number}", [TestCluster.UrlOf(number)]);

    private static TestNode Lone(TestCluster cluster)
    {
        var node = cluster.Add(1, AloneOn(1));
        StartAlone(cluster, node);
        return node;
    }

    private static void StartAlone(TestCluster cluster, TestNode node)
    {
        node.Start();
        cluster.Until(() => node.Leads);
        cluster.Tick(20);
    }

    private static Told BecomeAlone(TestNode node, string name)
    {
        var told = new Told();
        node.Host.BecomeClusterOfOne(name, [node.Url], told);
        return told;
    }

    private static Told BecomeNobodys(TestNode node)
    {
        var told = new Told();
        node.Host.BecomeUnconfigured(told);
        return told;
    }
}
