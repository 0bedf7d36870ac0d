using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Store;

namespace Quorate.Node.Tests.Checks;

/// <summary>Tests compaction when old versions of overwritten keys fill a member's memory.</summary>
public sealed class EarlyCompactionTests
{
    [Fact]
    public void Node_rejects_puts_instead_of_compacting_repeatedly_if_a_retention_policy_fills_its_memory()
    {
        using var cluster = new TestCluster();
        StartMember[] list = [new("n1", [TestCluster.UrlOf(1)])];
        var node = cluster.Add(1, list);
        (node.MemoryLimitBytes, node.Build) = (3 << 20, new() { ChunkBytes = 8192, RetiredNodesMax = 16 });
        node.Options = new()
        {
            Name = node.Name, DataDirectory = TestNode.Path, InitialCluster = list, SegmentBytes = 64 << 10,
            History = new HistoryKept(TimeSpan.FromHours(1)), HasDefaultHistory = true, SnapshotCount = 10,
        };
        node.Start();
        cluster.Tick(300);
        StoreSteps.Run(cluster, StoreSteps.KeepAllHistory(seconds: 250));
        var put = new PutCommand(new byte[4000], default);

        Assert.Contains(ApplyError.NoSpace, Enumerable.Range(0, 300).Select(_ => cluster.Apply(put).Error));
        cluster.Tick(3000);

        Assert.InRange(node.Host.Status.Revision.Value - node.Host.Status.CompactRevision.Value, 3, 30);
        StoreSteps.Run(cluster, StoreSteps.KeepAllHistory(seconds: 0));
        cluster.Tick(500);
        StoreSteps.Run(cluster, put);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Low_memory_compacts_early_unless_retention_is_set_explicitly(bool isSetOnLeader, bool isSetOnFollower)
    {
        using var cluster = new TestCluster();
        StartMember[] list = [new("n1", [TestCluster.UrlOf(1)]), new("n2", [TestCluster.UrlOf(2)])];
        var (leader, follower) = (cluster.Add(1, list), cluster.Add(2, list));
        follower.MemoryLimitBytes = 3 << 20;
        Start(leader, isSetOnLeader);
        Start(follower, isSetOnFollower);
        cluster.UntilLed().Member.TransferLeadership(leader.Member.Self, static _ => { });
        cluster.Until(() => leader.Leads);
        cluster.Tick(200);

        var errors = Enumerable.Range(0, 300)
            .Select(_ => cluster.Apply(new PutCommand(new byte[4000], default)).Error).ToList();

        var (isSet, status) = (isSetOnLeader || isSetOnFollower, leader.Host.Status);
        Assert.Equal(isSet, errors.Contains(ApplyError.NoSpace));
        Assert.Equal(isSet, status.CompactRevision == Revision.NeverCompacted);
        Assert.InRange(status.Revision.Value - status.CompactRevision.Value, 10, 300);

        void Start(TestNode node, bool isSet)
        {
            node.Build = new StateMachineOptions { ChunkBytes = 8192, RetiredNodesMax = 16 };
            node.Options = new()
            {
                Name = node.Name, DataDirectory = TestNode.Path, InitialCluster = list, SegmentBytes = 64 << 10,
                History = new HistoryKept(TimeSpan.FromHours(1)), HasDefaultHistory = !isSet, SnapshotCount = 10,
            };
            node.Start();
        }
    }
}
