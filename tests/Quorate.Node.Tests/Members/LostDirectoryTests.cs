using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// A member that lost its data directory restarts with its old flags. It rejoins under a new id after a <c>member
/// replace</c>.
/// </summary>
public sealed class LostDirectoryTests
{
    [Fact]
    public void Member_that_lost_its_data_directory_rejoins_after_a_member_replace()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        cluster.Write(leader, "kept");
        var lost = cluster.Follower;
        var old = lost.Member.Self;
        lost.Stop();
        lost.LoseDisk();

        lost.Start();
        cluster.Tick(300);

        var status = lost.Member.Status();
        Assert.Equal((NodeState.FirstStart, old), (status.NodeState, lost.Member.Self));
        Assert.Contains(status.Away, away => away is { Refused: RefusedBecause.OtherDirectory, IsByPeer: true });

        cluster.MustChange(leader, new MemberChange.Replace(old, "", [lost.Url]));
        cluster.Until(() => leader.Member.Raft is { IsChanging: false } raft
            && !raft.Config.Contains(old) && raft.Config.IsVoter(lost.Member.Self));
        cluster.UntilSettled();

        Assert.NotEqual(old, lost.Member.Self);
        Assert.Equal(["n1", "n2", "n3"], leader.Member.Status().Members.Select(member => member.Name).Order());
        Assert.True(lost.Holds("kept"));
    }

    [Fact]
    public void Bootstrapping_node_starts_no_election_while_a_reset_of_its_identity_is_pending()
    {
        using var cluster = new TestCluster { TakesSteps = false };
        StartMember[] list = [new("n1", [TestCluster.UrlOf(1)]), new("n2", [TestCluster.UrlOf(2)])];
        var (first, second) = (cluster.Add(1, list), cluster.Add(2, list));
        first.Start();
        cluster.Tick(5);
        var told = new Told();
        first.Host.BecomeUnconfigured(told);
        cluster.Tick();

        second.Start();
        cluster.Tick(500);

        Assert.True(first.HasStep);
        Assert.False(first.Leads || second.Leads);
        Assert.Equal(new Term(1), first.Member.Raft.HardState.Term);
    }

    [Fact]
    public void Status_reports_a_stopped_peer_as_unreachable_without_a_rejection_reason()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        Assert.Empty(leader.Member.Status().Away);
        var gone = cluster.Follower;

        gone.Stop();
        cluster.Tick(50);

        var status = leader.Member.Status();
        var id = status.Members.Single(member => member.Name == gone.Name).Id;
        Assert.Equal([new PeerAway(id, Refused: null, IsByPeer: false)], status.Away);
    }
}
