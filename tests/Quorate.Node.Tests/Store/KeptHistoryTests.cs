using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Store;

/// <summary>
/// Tests old versions that a retention policy protects from compaction. Each test keeps such a version of key 3.
/// </summary>
public sealed class KeptHistoryTests
{
    [Fact]
    public void A_damaged_historical_value_is_repaired_from_a_peer()
    {
        using var cluster = StartWithKeptVersion(members: 3);
        var node = cluster.Follower;
        var damaged = Segments(node)[0];

        Damage(node, key: 3);
        cluster.Until(() => !Segments(node).Contains(damaged), Minute);

        Assert.Contains(Segments(node), path => Rot.FlipFirst(node.Files, path, PutOf(3).Value.Span));
    }

    [Fact]
    public void Salvage_reports_a_damaged_historical_value_as_lost()
    {
        using var cluster = StartWithKeptVersion(members: 1);
        using var view = cluster.Leader.Host.OpenView();
        var losses = new SalvageLosses();

        losses.AddDamaged(new VersionId(Revision: 5, Sub: 0));
        losses.Resolve(view);

        Assert.Equal(42, Assert.Single(losses.Lost).SupersededAt);
    }

    [Fact]
    public void Retained_history_expires_on_an_idle_member()
    {
        using var cluster = new TestCluster { Clock = TestClock.Create() };
        var node = cluster.Add(1, new StartMember("n1", [TestCluster.UrlOf(1)]));
        node.Start();
        cluster.Tick(300);
        Run(cluster, KeepAllHistory(seconds: 60));
        Run(cluster, PutOf(3));
        var oneVersion = node.Host.Status.StateBytes;

        node.Propose(cluster.Stamped(PutOf(3)));
        Run(cluster, new CompactCommand());

        Assert.Equal(2 * oneVersion, node.Host.Status.StateBytes);
        cluster.Tick(10 * Minute);
        Assert.Equal(oneVersion, node.Host.Status.StateBytes);
    }

    private static TestCluster StartWithKeptVersion(int members)
    {
        var cluster = Start(members);
        Run(cluster, KeepAllHistory(seconds: 60));
        Fill(cluster, keys: 40);
        Run(cluster, PutOf(3) with { Value = default });
        Run(cluster, PutOf(40));
        Run(cluster, new CompactCommand());
        cluster.Tick(300);
        return cluster;
    }
}
