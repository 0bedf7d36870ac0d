using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Raft;

namespace Quorate.Node.Tests.Leases;

public sealed class RenewalBatchTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 4)]
    public void Renewals_share_one_log_entry_only_if_all_members_support_batching(int oldMembers, int entries)
    {
        using var cluster = new LeaseCluster(oldMembers: oldMembers);
        cluster.Grant(1, seconds: 10);
        cluster.Grant(2, seconds: 20);

        var renewals = Array.ConvertAll(
            [2L, 404, 1, 2], id => cluster.Propose(new LeaseRenewCommand(id), cluster.Nodes.Follower));
        cluster.Nodes.Until(() => renewals.All(static renewal => renewal.IsTold));

        var outcomes = Array.ConvertAll(renewals, static renewal => renewal.Outcome);
        Assert.Equal(entries, outcomes.DistinctBy(static outcome => outcome.At).Count());
        Assert.Equal([20, 0, 10, 20], outcomes.Select(static outcome => outcome.Result.Lease.TimeToLive));
        Assert.Equal(ApplyError.LeaseNotFound, outcomes[1].Result.Error);
        Assert.Equal([outcomes[2].Result.Lease, outcomes[3].Result.Lease], cluster.Leases.Leases);
    }

    [Fact]
    public void Uncommitted_renewal_blocks_neither_later_renewals_nor_their_completion_at_shutdown()
    {
        using var cluster = new LeaseCluster();
        cluster.Grant(1, seconds: 10);
        var leader = cluster.Leader;
        cluster.Nodes.Others(leader).ToList().ForEach(static node => node.IsPaused = true);
        var before = leader.Member.Core.Last.Index;

        ToldPut[] renewals = [Renew(), Renew(), Renew(), Renew()];
        cluster.Nodes.Tick(2);
        var appended = leader.Member.Core.Last.Index.Value - before.Value;
        Renew();
        var waiting = Renew();
        leader.Stop();

        Assert.InRange(appended, 3UL, 4UL);
        Assert.All(renewals, static renewal => Assert.Equal(OutcomeKind.Unknown, renewal.Outcome.Kind));
        Assert.Equal((1, RefusalReason.ShuttingDown), (waiting.Times, waiting.Outcome.Refused));

        ToldPut Renew()
        {
            var renewal = cluster.Propose(new LeaseRenewCommand(1));
            leader.Pump(max: 16);
            return renewal;
        }
    }
}
