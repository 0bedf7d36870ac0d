using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>A node detects its removal, without false positives.</summary>
public sealed class RemovalTests
{
    [Fact]
    public void New_member_does_not_mistake_earlier_configurations_for_its_removal()
    {
        using var cluster = TestCluster.OfList(1, takesSteps: false);
        var leader = cluster.UntilLed();
        foreach (var key in Enumerable.Range(1, 5))
        {
            // Write more than fits in one append message, so that the new member receives an earlier configuration
            // before the entry that adds it.
            leader.Put(new string('k', 30_000) + key);
        }

        var newcomer = cluster.Add(2);
        newcomer.StartUnconfigured();
        cluster.Tick(5);
        var told = leader.Change(new MemberChange.Add("", [newcomer.Url], StaysLearner: true));
        cluster.Until(() => told.IsTold && newcomer.Steps > 0);
        newcomer.TakeStep();
        var core = newcomer.Member.Core;
        while (core.Commit < LogIndex.Zero.Next)
        {
            leader.Member.Tick();
            leader.Pump(16);
            cluster.Network.Run();
            newcomer.Pump(16);
        }

        leader.Stop();
        cluster.Tick(20);

        Assert.False(core.CommittedConfig.Config.Voters.IsEmpty);
        Assert.False(core.Config.Config.Contains(newcomer.Member.Self));
        Assert.Equal(NodeState.Member, newcomer.Member.Status().NodeState);
        Assert.Equal(ChangeRefusal.NoLeader, AskedWithoutLeader(cluster, newcomer).Refused);
        Assert.Equal(RefusalReason.NoLeader, PutRefused(cluster, newcomer));
    }

    [Fact]
    public void Removing_a_member_deletes_the_attributes_that_it_published()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var leaving = cluster.Follower;
        cluster.Until(() => leader.Member.Status().Published.Members.Count == 3);

        cluster.MustChange(leader, new MemberChange.Remove(leaving.Member.Self));
        cluster.UntilSettled();

        var published = leader.Member.Status().Published;
        Assert.Equal(2, published.Members.Count);
        Assert.Null(published.Find(leaving.Member.Self.Value));
    }

    [Theory]
    [InlineData(5000)]
    [InlineData(1)]
    public void Removed_node_still_reports_its_removal_after_a_snapshot_replaces_the_log(int snapshotCount)
    {
        using var cluster = TestCluster.OfList(3);
        foreach (var node in Enumerable.Range(1, 3).Select(id => cluster[id]))
        {
            node.Stop();
            node.Options = node.KeepingNoEntries(snapshotCount);
            node.Start();
        }

        var leader = cluster.UntilLed();
        var leaving = cluster.Follower;
        var told = leader.Change(new MemberChange.Remove(leaving.Member.Self));
        cluster.Until(() => told.IsTold && leaving.Member.Status().NodeState == NodeState.Removed);
        cluster.Tick(20);

        // Check the setup: if snapshotCount is small, a snapshot has replaced every configuration entry that listed the
        // removed member.
        Assert.Equal(snapshotCount > 100, IsNamedByItsLog(leaving.Member));
        AssertKnowsThatItIsRemoved(cluster, leaving);
        leaving.Stop();
        leaving.Start();
        cluster.Tick(3);
        AssertKnowsThatItIsRemoved(cluster, leaving);
    }

    // The offline member never receives the entry that removes it, so its own log still lists it as a voter.
    [Fact]
    public void Member_that_was_removed_while_offline_learns_of_it_and_does_not_campaign()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var (away, id) = (cluster.Follower, cluster.Follower.Member.Self);
        away.Stop();
        cluster.MustChange(leader, new MemberChange.Remove(id));
        cluster.Until(() => !leader.Member.Core.IsChanging);

        var lines = new TestLog(LogLevel.Trace);
        away.Loggers = lines;
        away.Start(away.Url);
        cluster.Tick(1000);

        AssertKnowsThatItIsRemoved(cluster, away);
        Assert.DoesNotContain(lines.Lines, line => line.Contains("starting an election", StringComparison.Ordinal));
        var told = Assert.Single(
            lines.LinesFrom(LogLevel.Warning),
            line => line.Contains("was removed from its cluster and", StringComparison.Ordinal));
        Assert.Contains("`quorate reset --data-dir data`", told, StringComparison.Ordinal);
        Assert.Contains(
            $"`quorate member add {away.Name} --peer-urls {away.Url} --cluster-id {away.Host.Status.ClusterId:x32}`",
            told, StringComparison.Ordinal);
    }

    // A removed leader will never learn whether its last writes commit, so it reports their outcome as unknown.
    [Fact]
    public void Removed_leader_responds_to_all_pending_writes_without_waiting_for_a_timeout()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var puts = new List<ToldPut>();
        cluster.PumpUnits = 1;
        cluster.Pumped = () =>
        {
            if (leader.Leads && leader.Member.Core.IsChanging)
            {
                puts.Add(leader.Put($"k{puts.Count}"));
            }
        };

        cluster.MustChange(leader, new MemberChange.Remove(leader.Member.Self));
        cluster.Until(() => leader.Member.Status().NodeState == NodeState.Removed);
        cluster.Tick(2);

        Assert.All(puts, put => Assert.Equal(1, put.Times));
        Assert.Contains(puts, put => put.Outcome.IsDone);
        Assert.Contains(puts, put => put.Outcome.Kind == OutcomeKind.Unknown);
    }

    private static bool IsNamedByItsLog(Member member)
    {
        var core = member.Core;
        var isNamed = false;
        for (var index = core.First.Previous; index <= core.Last.Index; index = index.Next)
        {
            isNamed |= core.ConfigAt(index).Config.Contains(member.Self);
        }

        return isNamed;
    }

    private static void AssertKnowsThatItIsRemoved(TestCluster cluster, TestNode node)
    {
        Assert.Equal(NodeState.Removed, node.Member.Status().NodeState);
        Assert.Equal(ChangeRefusal.Removed, AskedWithoutLeader(cluster, node).Refused);
        Assert.Equal(RefusalReason.Removed, PutRefused(cluster, node));
        var read = new ToldRead();
        node.Member.ReadIndex(deadlineTicks: 100, read);
        cluster.Until(() => read.Times > 0);
        Assert.Equal(RefusalReason.Removed, read.Refused);
    }

    private static RefusalReason? PutRefused(TestCluster cluster, TestNode asked)
    {
        var put = asked.Put("a");
        cluster.Until(() => put.IsTold);
        return put.Outcome.Refused;
    }

    private static ChangeOutcome AskedWithoutLeader(TestCluster cluster, TestNode asked)
    {
        var told = asked.Change(new MemberChange.Announce(["http://n9:2380"], StaysLearner: true), deadlineTicks: 50);
        cluster.Until(() => told.IsTold);
        return told.Outcome;
    }
}
