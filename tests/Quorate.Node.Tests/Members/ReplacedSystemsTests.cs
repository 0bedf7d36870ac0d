namespace Quorate.Node.Tests.Members;

/// <summary>
/// Checks that Quorate avoids membership bugs of the stores that it replaces, such as hraftd and raftdb. Bugs that
/// other tests already cover are left out.
/// </summary>
public sealed class ReplacedSystemsTests
{
    // Guards against a bug in EASC raft, a system that Quorate replaces. Its servers ran under one name but were added
    // under another. After the leader died, no server found its own name in the member list, so none was ever elected.
    [Fact]
    public void Nodes_renamed_when_they_joined_elect_a_new_leader_after_the_leader_stops()
    {
        using var cluster = TestCluster.OfList(1);
        var leader = cluster.UntilLed();
        foreach (var id in (int[])[2, 3])
        {
            var newcomer = cluster.Add(id);
            newcomer.StartUnconfigured();
            cluster.MustChange(leader, new MemberChange.Add($"{id}", [newcomer.Url], StaysLearner: false));
            cluster.Until(() => leader.Member.Raft.Config.Voters.Length == id);
        }

        cluster.UntilSettled();
        cluster.Write(leader, "a");
        leader.Stop();

        var heir = cluster.UntilLed();

        Assert.NotEqual(1, heir.Number);
        cluster.Until(() => heir.Holds("a"));
        Assert.Equal(["2", "3", "n1"], heir.Member.Status().Members.Select(member => member.Name).Order());
    }

    // In hraftd, two unauthenticated join requests could move a member to a dead port and evict the leader. The cluster
    // then never elected a leader again.
    [Fact]
    public void Adding_a_node_under_the_name_of_an_existing_member_leaves_that_member_unchanged()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var moved = cluster.Follower;
        var stray = cluster.Add(4);
        stray.StartUnconfigured();
        cluster.Tick(5);
        var before = leader.Member.Raft.Config;

        var toDeadPort = cluster.Change(leader, new MemberChange.Add(moved.Name, ["http://dead:1"], false));
        var inPlaceOfLeader = cluster.Change(leader, new MemberChange.Add(leader.Name, [stray.Url], false));

        Assert.Equal(ChangeRefusal.Unreachable, toDeadPort.Refused);
        Assert.Equal(ChangeRefusal.NameTaken, inPlaceOfLeader.Refused);
        Assert.True(leader.Leads);
        Assert.Equal(before, leader.Member.Raft.Config);
        Assert.Equal(0, stray.Steps);
        cluster.Write(moved, "a");
    }

    // Guards against bugs in two other systems. In raftdb, a rejoining member was removed and added again, which
    // briefly shrank the quorum. In Permazen, a new server counted toward the quorum before it had any data.
    [Fact]
    public void Adding_an_existing_member_or_a_node_that_never_catches_up_leaves_the_voters_unchanged()
    {
        using var cluster = TestCluster.OfList(3, takesSteps: false);
        var leader = cluster.UntilLed();
        var newest = leader.Member.Raft.ConfigIndex;
        var again = cluster.Change(leader, new MemberChange.Add(cluster.Follower.Name, [cluster.Follower.Url], false));

        Assert.True(again.IsDone);
        Assert.Equal(newest, leader.Member.Raft.ConfigIndex);

        // The new node stops before it catches up and becomes a voter, so the quorum is still two of three voters.
        var newcomer = cluster.Add(4);
        newcomer.StartUnconfigured();
        cluster.MustChange(leader, new MemberChange.Add("n4", [newcomer.Url], StaysLearner: false));
        newcomer.Stop();
        cluster.Others(leader).First(node => node != newcomer).Stop();
        cluster.Write(leader, "a");

        Assert.Equal(3, leader.Member.Raft.Config.Voters.Length);
    }
}
