namespace Quorate.Node.Tests.Members;

/// <summary>
/// If a member is added before it starts and its peer URL is then changed, only a node at the new URL can become that
/// member.
/// </summary>
public sealed class AnnouncedAddressTests
{
    [Fact]
    public void Unstarted_member_whose_url_was_changed_can_join_only_from_the_new_url()
    {
        using var cluster = TestCluster.OfList(1);
        var leader = cluster.UntilLed();
        var stranger = cluster.Add(2);
        var announced = leader.Change(new MemberChange.Announce([stranger.Url], StaysLearner: true));
        cluster.Until(() => announced.IsTold);
        stranger.StartUnconfigured();
        stranger.IsPaused = true;
        leader.IsPaused = true;
        var dials = cluster.Network.Dials;
        while (cluster.Network.Dials == dials)
        {
            leader.Member.Tick();
            leader.Member.PumpNode(16);
        }

        // Change the member's URL while the leader is still asking the node at the old URL for its identity.
        var late = cluster.Add(3);
        var moved = leader.Change(new MemberChange.Update(announced.Outcome.Member, [late.Url]));
        for (var round = 0; !moved.IsTold; round++)
        {
            Assert.True(round < 100, "the address does not change");
            leader.Member.PumpNode(16);
            leader.RunDisk();
            leader.Member.PumpApply(16);
        }

        cluster.Network.Run();
        leader.IsPaused = false;
        stranger.IsPaused = false;
        cluster.Tick(300);
        Assert.True(leader.Member.Status().Find(announced.Outcome.Member)!.IsAnnounced);

        late.StartUnconfigured();
        cluster.Until(() => late.Member.Self == announced.Outcome.Member);
    }
}
