namespace Quorate.Node.Tests.Members;

public sealed class LostForwardTests
{
    [Fact]
    public void Put_forwarded_to_a_dead_leader_gets_an_unknown_outcome_soon_after_the_election()
    {
        using var cluster = TestCluster.OfList(3);
        var (leader, asked) = (cluster.UntilLed(), cluster.Follower);
        cluster.Write(asked, "before");
        var term = asked.Member.Core.Last.Term;
        leader.IsPaused = true;
        var put = asked.Put("lost");

        cluster.Until(() => asked.Member.Core.Last.Term > term);
        Assert.False(put.IsTold);
        cluster.Tick(asked.KeepingNoEntries(snapshotCount: 1).HeartbeatTicks + 1);

        Assert.Equal(OutcomeKind.Unknown, put.Outcome.Kind);
    }
}
