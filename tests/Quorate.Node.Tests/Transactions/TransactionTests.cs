using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests.Transactions;

/// <summary>
/// Request deduplication and the revisions that transactions pin, on complete members in virtual time.
/// </summary>
public sealed class TransactionTests
{
    private static readonly byte[] Key = "n"u8.ToArray();

    private static readonly byte[] AddOne = CommandCodec.ToBytes(
        new CommitCommand { Adjusts = [new Adjustment(Key, 1)] }, new CommandHead(Session: 1, Request: 1));

    [Fact]
    public void Commit_whose_leader_dies_before_responding_is_applied_once_under_the_next_leader()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = UntilReady(cluster);
        var lost = leader.Propose(AddOne);
        leader.Member.PumpNode(1);
        cluster.Network.Run();
        leader.IsPaused = true;
        cluster.Tick();
        leader.Stop();
        Assert.Equal(OutcomeKind.Unknown, lost.Outcome.Kind);
        cluster.UntilLed();

        Assert.True(Apply(cluster, cluster.Follower, AddOne).IsReplayed);
        AssertAddedOnce(cluster);
    }

    [Fact]
    public void Retried_commit_is_applied_once_even_at_a_member_that_caught_up_from_a_snapshot()
    {
        using var cluster = TestCluster.OfList(3, snapshotCount: 5);
        var leader = UntilReady(cluster);
        var laggard = cluster.Follower;
        laggard.Stop();
        var first = Apply(cluster, leader, AddOne);
        cluster.Tick(110);
        Enumerable.Range(0, 30).ToList().ForEach(key => cluster.Write(leader, $"k{key}"));
        laggard.Start();
        var installed = laggard.Member.Watches.NextSnapshot;
        cluster.Until(() => installed.IsCompleted);
        cluster.UntilSettled().Stop();
        cluster.UntilLed();

        var again = Apply(cluster, laggard, AddOne);

        Assert.Equal((true, first.Revision), (again.IsReplayed, again.Revision));
        AssertAddedOnce(cluster);
    }

    [Fact]
    public void Request_id_deduplicates_retries_until_its_retention_period_ends()
    {
        using var cluster = TestCluster.OfList(1);
        var node = UntilReady(cluster);
        Apply(cluster, node, AddOne);

        cluster.Tick(TransactionLimits.RequestIdMs / 10);
        Assert.True(Apply(cluster, node, AddOne).IsReplayed);
        cluster.Tick(1200);
        Assert.False(Apply(cluster, node, AddOne).IsReplayed);
    }

    [Fact]
    public void Revision_pin_of_an_abandoned_transaction_expires_on_time_despite_a_leader_change()
    {
        using var cluster = TestCluster.OfList(3);
        var leader = UntilReady(cluster);
        var witness = cluster.Follower.Member;
        var askedAt = witness.Now;
        Apply(cluster, leader, CommandCodec.ToBytes(new ClaimCommand(1, Revision.None, 10_000, "", [])));
        cluster.Tick(300);

        leader.Stop();
        cluster.Until(() => witness.Status().Claims.OldestPin is null);

        Assert.InRange(witness.Now - askedAt, 1000, 1025);
    }

    [Fact]
    public void Conflict_report_limits_its_details_but_counts_every_conflict()
    {
        var book = new ConflictBook();
        for (var i = 0; i < 1500; i++)
        {
            var key = Encoding.ASCII.GetBytes($"{i}/{new string('x', 1000)}");
            book.Count(new Conflict(new KeySpan(key), key, IsDeleted: false, Revision.Empty, new Revision(2)), $"{i}");
        }

        var report = book.Report();

        Assert.Equal((1500, 1001, 100), (report.Conflicts, report.Prefixes.Count, report.Recent.Count));
        Assert.Equal((0, 500), (report.Prefixes[0].Key.Length, report.Prefixes[0].Value));
        Assert.Equal(("1499", 256), (report.Recent[0].Label, report.Recent[0].Conflict.Key.Length));
    }

    private static TestNode UntilReady(TestCluster cluster)
    {
        cluster.Until(() => cluster.Running.All(node => node.Member.Machine.FeatureLevel == FeatureLevels.Latest));
        return cluster.UntilSettled();
    }

    private static ApplyResult Apply(TestCluster cluster, TestNode node, byte[] command)
    {
        var told = node.Propose(command);
        cluster.Until(() => told.IsTold);
        Assert.Equal((OutcomeKind.Done, ApplyError.None), (told.Outcome.Kind, told.Outcome.Result.Error));
        return told.Outcome.Result;
    }

    private static void AssertAddedOnce(TestCluster cluster)
    {
        cluster.UntilSettled();
        Assert.All(cluster.Running, node =>
        {
            using var view = node.Member.OpenView();
            Assert.True(view.TryGet(Key, out var counter));
            Assert.Equal("0000000000000001", Convert.ToHexString(counter.Value.Span));
        });
    }
}
