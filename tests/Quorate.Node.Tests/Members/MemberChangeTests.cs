using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>Tests adding, updating and removing members in a test cluster.</summary>
public sealed class MemberChangeTests
{
    [Fact]
    public void Follower_forwards_a_change_to_its_leader()
    {
        using var cluster = TestCluster.OfList(3);
        cluster.UntilLed();
        var asked = cluster.Follower;
        var leaving = cluster.Others(asked).First(node => !node.Leads);

        var told = asked.Change(new MemberChange.Remove(leaving.Member.Self));
        cluster.Until(() => told.IsTold);

        Assert.Equal(OutcomeKind.Done, told.Outcome.Kind);
        Assert.Equal(leaving.Member.Self, told.Outcome.Member);
        cluster.Until(() => leaving.Member.Status().NodeState == NodeState.Removed);
        Assert.Equal(2, asked.Member.Status().Members.Count);
        Assert.Equal(1, told.Times);
    }

    [Fact]
    public void New_member_id_is_taken_from_the_log_if_the_response_of_the_leader_is_lost()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var asked = cluster.Follower;
        var newcomer = cluster.Add(4);
        newcomer.StartUnconfigured();
        cluster.Tick(5);

        var told = asked.Change(new MemberChange.Add("n4", [newcomer.Url], StaysLearner: true));
        var dials = cluster.Network.Dials;
        while (cluster.Network.Dials == dials)
        {
            asked.Pump(16);
            cluster.Network.Run();
            leader.Pump(16);
        }

        // Let the leader finish probing the new node's address. Then cut the network for the loop iteration in which
        // the leader proposes the change, so that its response to the follower is lost.
        cluster.Network.Run();
        cluster.Network.IsCut = true;
        leader.Member.PumpNode(1);
        Assert.True(leader.Member.Core.IsChanging);
        cluster.Network.IsCut = false;
        cluster.Until(() => told.IsTold);

        Assert.Equal(OutcomeKind.Done, told.Outcome.Kind);
        var added = Assert.Single(leader.Member.Status().Members, member => member.Name == "n4");
        Assert.Equal(added.Id, told.Outcome.Member);
    }

    [Fact]
    public void Puts_and_a_member_removal_all_succeed_when_forwarded_concurrently()
    {
        using var cluster = TestCluster.OfList(3);
        cluster.UntilLed();
        var asked = cluster.Follower;
        var leaving = cluster.Others(asked).First(node => !node.Leads);

        // The member removal and both puts are in flight at the same time. The leader keeps membership changes and puts
        // in separate queues.
        var put = asked.Put("a");
        asked.Member.PumpNode(1);
        var told = asked.Change(new MemberChange.Remove(leaving.Member.Self));
        asked.Member.PumpNode(1);
        var later = asked.Put("b");
        cluster.Until(() => told.IsTold && put.IsTold && later.IsTold);

        Assert.Equal(OutcomeKind.Done, told.Outcome.Kind);
        Assert.Equal(OutcomeKind.Done, put.Outcome.Kind);
        Assert.Equal(OutcomeKind.Done, later.Outcome.Kind);
    }

    [Fact]
    public void Isolated_leader_rejects_a_member_update_even_if_it_would_change_nothing()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var self = leader.Member.Status().Find(leader.Member.Self)!;
        var asIs = new MemberChange.Update(self.Id, self.PeerUrls);
        Assert.Equal(self.Id, cluster.Change(leader, asIs).Member);

        // Isolate the leader by pausing its followers. Without a quorum, the leader cannot confirm that its member list
        // is current. It must therefore reject the update, even though the update matches that list.
        foreach (var other in cluster.Others(leader))
        {
            other.IsPaused = true;
        }

        var told = leader.Change(asIs, deadlineTicks: 300);
        cluster.Until(() => told.IsTold);

        Assert.Equal((OutcomeKind.NotDone, ChangeRefusal.NoLeader), (told.Outcome.Kind, told.Outcome.Refused));
    }

    [Fact]
    public void Repeated_member_add_is_rejected_while_the_first_is_uncommitted()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var newcomer = cluster.Add(4);
        newcomer.StartUnconfigured();
        cluster.Tick(5);
        foreach (var other in cluster.Others(leader).Where(node => node != newcomer))
        {
            other.IsPaused = true;
        }

        var first = leader.Change(new MemberChange.Add("n4", [newcomer.Url], StaysLearner: true));
        cluster.Tick(20);
        var second = leader.Change(new MemberChange.Add("n4", [newcomer.Url], StaysLearner: true), deadlineTicks: 50);
        cluster.Tick(30);

        Assert.True(leader.Member.Core.IsChanging);
        Assert.False(first.IsTold);
        Assert.False(second.IsTold);
        Assert.Equal(0, newcomer.Steps);
        cluster.Until(() => second.IsTold);
        Assert.Equal(ChangeRefusal.ChangeUnderWay, second.Outcome.Refused);
    }

    [Fact]
    public void New_node_does_not_join_while_the_configuration_that_adds_it_is_uncommitted()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var newcomer = cluster.Add(4);
        var announced = leader.Change(new MemberChange.Announce([newcomer.Url], StaysLearner: true));
        cluster.Until(() => announced.IsTold);

        foreach (var other in cluster.Others(leader).Where(node => node != newcomer))
        {
            other.IsPaused = true;
        }

        newcomer.StartUnconfigured();
        cluster.Until(() => leader.Member.Core.IsChanging, ticksMax: 400);
        cluster.Tick(50);

        Assert.True(leader.Member.Core.IsChanging);
        Assert.Equal(0, newcomer.Steps);
    }

    [Fact]
    public void Shutdown_does_not_complete_a_request_twice()
    {
        using var cluster = TestCluster.OfList(1);
        var leader = cluster.UntilLed();
        var change = leader.Change(new MemberChange.Remove(leader.Member.Self));
        var put = leader.Put("a");
        leader.Member.PumpNode(1);

        leader.Stop();

        Assert.Equal(ChangeRefusal.LastVoter, change.Outcome.Refused);
        Assert.Equal(1, change.Times);
        Assert.Equal(OutcomeKind.Unknown, put.Outcome.Kind);
        Assert.Equal(1, put.Times);
    }

    [Fact]
    public void Shutdown_rejects_a_read_that_is_pending_on_a_new_leader()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilElected();
        var read = new ToldRead();
        leader.Member.ReadIndex(deadlineTicks: 100, read);
        leader.Member.PumpNode(1);
        Assert.Equal(0, read.Times);

        leader.Stop();

        Assert.Equal(1, read.Times);
        Assert.Equal(RefusalReason.ShuttingDown, read.Refused);
    }
}
