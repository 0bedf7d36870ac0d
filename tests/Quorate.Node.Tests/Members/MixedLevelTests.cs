using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// Tests feature level upgrades when some members simulate the next release, which supports one more level.
/// </summary>
public sealed class MixedLevelTests
{
    private static readonly StateMachineOptions Next = new() { FeatureLevel = FeatureLevels.Latest + 1 };

    [Fact]
    public void Cluster_feature_level_does_not_rise_while_a_member_runs_an_older_build()
    {
        using var cluster = Mixed(3);
        var next = cluster[3];
        cluster.Write(next, "before");

        cluster.Tick(500);
        var added = next.Propose(OfTheNextLevel());
        cluster.Until(() => added.IsTold);

        Assert.Equal((OutcomeKind.NotDone, RefusalReason.FeatureLevel), (added.Outcome.Kind, added.Outcome.Refused));
        Assert.All(cluster.Running, node => Assert.Equal(FeatureLevels.Latest, node.Member.Machine.FeatureLevel));
        cluster.Write(cluster.Leader, "after");
        Assert.True(next.Holds("before") && next.Holds("after"));
    }

    [Fact]
    public void Cluster_feature_level_rises_automatically_once_the_last_member_is_upgraded()
    {
        using var cluster = Mixed();
        var written = new List<string>();
        foreach (var id in new[] { 2, 3, 1 })
        {
            Write(cluster, written, $"before {id} stops");
            cluster[id].Stop();
            cluster.UntilLed();
            Write(cluster, written, $"while {id} is down");
            cluster.Tick(300);
            Assert.All(cluster.Running, node => Assert.Equal(FeatureLevels.Latest, node.Member.Machine.FeatureLevel));

            cluster[id].Build = Next;
            cluster[id].Start();
            cluster.UntilLed();
        }

        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.FeatureLevel == Next.FeatureLevel));
        Write(cluster, written, "after the rise");
        cluster.UntilSettled();
        Assert.All(cluster.Running, node => Assert.All(written, key => Assert.True(node.Holds(key), key)));
        Assert.Single(cluster.Running.Select(node => node.Member.Machine.Hash).Distinct());
    }

    [Fact]
    public void Held_upgrade_is_rolled_back_in_place_and_then_repeated_and_finalized()
    {
        using var cluster = Mixed();
        var (written, level) = (new List<string>(), FeatureLevels.Latest);

        Roll(Next, (int)level, (level, "held"), 1, 2, 3);
        Roll(new StateMachineOptions(), limit: null, (level, "finalized"), 1, 2, 3);
        Roll(Next, (int)level, (level, "held"), 1, 2, 3);
        Roll(Next, limit: null, (level, "held"), 1, 2);
        Roll(Next, limit: null, (level + 1, "finalized"), 3);

        Assert.All(cluster.Running, node => Assert.All(written, key => Assert.True(node.Holds(key), key)));
        Assert.Single(cluster.Running.Select(node => node.Member.Machine.Hash).Distinct());

        void Roll(StateMachineOptions build, int? limit, (uint, string) expected, params int[] ids)
        {
            foreach (var id in ids)
            {
                Restart(cluster, cluster[id], build, limit);
                Write(cluster, written, $"key {written.Count}");
            }

            cluster.UntilSettled();
            Assert.All(cluster.Running, node => Assert.Equal(expected, UpgradeOf(node)));
        }
    }

    [Fact]
    public void One_follower_holds_the_level_even_while_it_is_down()
    {
        using var cluster = Mixed(1, 2);

        Restart(cluster, cluster[3], Next, (int)FeatureLevels.Latest);
        Assert.False(cluster[3].Leads);
        Assert.Equal([cluster[3].Member.Self], cluster.Leader.Member.Figures().Upgrade!.HeldBy);

        cluster[3].Stop();
        cluster.Tick(500);
        Assert.Equal((FeatureLevels.Latest, "pending"), UpgradeOf(cluster.Leader));
    }

    [Fact]
    public void Leader_holds_the_level_by_its_own_setting()
    {
        using var cluster = TestCluster.OfList(1);
        var node = cluster.UntilLed();
        node.Stop();
        (node.Build, node.FeatureLevelMax) = (Next, (int)FeatureLevels.Latest);

        node.Start();
        cluster.Tick(500);

        Assert.Equal((FeatureLevels.Latest, "held"), UpgradeOf(node));
    }

    [Fact]
    public void Member_whose_limit_is_below_the_cluster_level_still_takes_part()
    {
        using var cluster = Mixed(1, 2, 3);
        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.FeatureLevel == Next.FeatureLevel));

        Restart(cluster, cluster[3], Next, limit: 3);
        cluster.Write(cluster[3], "after");

        Assert.Equal((Next.FeatureLevel, "held"), UpgradeOf(cluster[3]));
    }

    [Fact]
    public void Offline_member_blocks_the_level_upgrade()
    {
        using var cluster = Mixed(1, 2);
        cluster[3].Stop();
        cluster.UntilLed();

        cluster.Tick(500);
        Assert.All(cluster.Running, node => Assert.Equal(FeatureLevels.Latest, node.Member.Machine.FeatureLevel));

        cluster[3].Build = Next;
        cluster[3].Start();
        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.FeatureLevel == Next.FeatureLevel));
    }

    [Fact]
    public void Older_build_is_rejected_after_the_level_rises_and_rejoins_when_upgraded()
    {
        using var cluster = Mixed(1, 2, 3);
        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.FeatureLevel == Next.FeatureLevel));
        var old = cluster[3];
        old.Stop();
        cluster.Write(cluster.UntilLed(), "meanwhile");
        old.Build = new StateMachineOptions();
        old.Start();

        // The node's own log holds the committed level upgrade, so the old build fails when it replays the log.
        var refused = Assert.Throws<UnknownCommandException>(() => cluster.Tick(50));

        Assert.Contains(
            "moving to feature level 10, but this node supports only level 9",
            refused.Message, StringComparison.Ordinal);
        old.Stop();
        old.Build = Next;
        old.Start();
        cluster.Until(() => old.Holds("meanwhile"));
    }

    [Fact]
    public void Adding_a_node_that_lacks_the_cluster_feature_level_is_rejected_until_the_node_is_upgraded()
    {
        using var cluster = Mixed(1, 2, 3);
        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.FeatureLevel == Next.FeatureLevel));
        var old = cluster.Add(4);
        old.StartUnconfigured();

        var refused = cluster.Change(cluster.Leader, new MemberChange.Add("n4", [old.Url], StaysLearner: false));

        Assert.Equal(ChangeRefusal.OlderFeatures, refused.Refused);
        Assert.Contains("supports feature level 9", refused.Words, StringComparison.Ordinal);
        Assert.Contains("uses level 10", refused.Words, StringComparison.Ordinal);
        Assert.Equal(NodeState.Unconfigured, old.Member.NodeState);

        old.Stop();
        old.Build = Next;
        old.StartUnconfigured();
        cluster.MustChange(cluster.Leader, new MemberChange.Add("n4", [old.Url], StaysLearner: false));
        cluster.Until(() => old.Member.Machine.FeatureLevel == Next.FeatureLevel);
    }

    [Fact]
    public void Empty_node_adopts_the_lower_feature_level_of_the_cluster_that_it_joins()
    {
        using var cluster = TestCluster.OfList(1);
        var ours = cluster.UntilLed();
        var lone = cluster.Add(2, new StartMember("n2", [TestCluster.UrlOf(2)]));
        lone.Build = Next;
        lone.Start();
        cluster.Until(() => lone.Member.Machine.FeatureLevel == Next.FeatureLevel);
        Assert.Equal(NodeState.Alone, lone.Member.NodeState);

        cluster.MustChange(ours, new MemberChange.Add("n2", [lone.Url], StaysLearner: false));
        cluster.Until(() => lone.Member.Status().ClusterId == ours.Member.Status().ClusterId);
        cluster.UntilSettled();

        Assert.All([ours, lone], node => Assert.Equal(FeatureLevels.Latest, node.Member.Machine.FeatureLevel));
    }

    private static (uint Level, string State) UpgradeOf(TestNode node) =>
        node.Member.Figures().Upgrade is { } upgrade ? (upgrade.Level, upgrade.State) : default;

    private static void Restart(TestCluster cluster, TestNode node, StateMachineOptions build, int? limit)
    {
        node.Stop();
        cluster.UntilLed();
        (node.Build, node.FeatureLevelMax) = (build, limit);
        node.Start();
        cluster.Tick(300);
    }

    // Starts members 1 to 3. Those listed in "next" simulate a newer build that supports one more feature level.
    private static TestCluster Mixed(params int[] next)
    {
        var cluster = new TestCluster();
        var ids = Enumerable.Range(1, 3);
        StartMember[] list = [.. ids.Select(id => new StartMember($"n{id}", [TestCluster.UrlOf(id)]))];
        for (var id = 1; id <= 3; id++)
        {
            var node = cluster.Add(id, list);
            node.Build = next.Contains(id) ? Next : node.Build;
            node.Start();
        }

        cluster.UntilLed();
        return cluster;
    }

    // Encodes a command whose kind is unknown at this build's feature level.
    private static byte[] OfTheNextLevel()
    {
        var bytes = CommandCodec.ToBytes(new FeatureLevelCommand(1));
        bytes[1] = 200;
        return bytes;
    }

    private static void Write(TestCluster cluster, List<string> written, string key)
    {
        cluster.Write(cluster.Leader, key);
        written.Add(key);
    }
}
