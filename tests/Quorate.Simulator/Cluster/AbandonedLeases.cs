using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Checks that leases expire promptly once the clients stop, even while the leader changes every two seconds, and when
/// members restart in the middle of a lease.
/// </summary>
internal sealed class AbandonedLeases(SimCluster cluster, SimRandom random) : IProposalWaiter
{
    private const long LeaderUs = 2_000_000;

    // The id of an extra lease whose age this check knows exactly. No client uses this id.
    private const long ProbeId = 1L << 40;
    private const long ProbeSeconds = 8;
    private const long RestartAfterUs = 5_000_000;

    // How much a leadership transfer or a restart may delay lease expiry. A transfer takes a round trip or two. A
    // restart costs one lease checkpoint interval, plus the time to reconnect.
    private const long TransferCostUs = 100_000;
    private const long RestartCostUs = 1_500_000;

    // Added to the longest TTL to get the timeout for all leases to expire. This timeout matters only if there is no
    // leader. With a leader, Checker.LeaseTimes reports an overdue lease sooner.
    private const long LateSeconds = 4;
    private const double SlowestClock = 0.95;
    private bool _movesLeaders;
    private long _disturbedUs;

    /// <summary>Checks that, once the faults have ended, every lease that is not renewed expires.</summary>
    public void RequireEnd(IReadOnlyList<SimNode> core)
    {
        var model = cluster.History.Model;
        if (model.Leases.Count == 0)
        {
            return;
        }

        cluster.Checker.LeaseTimes.BeginCalm();
        if (LeaderOf(core) is { } leader)
        {
            var grant = CommandCodec.ToBytes(new LeaseGrantCommand(ProbeId, ProbeSeconds));
            leader.Enter(leader.Process!, () => leader.Member!.Propose(grant, cluster.Plan.ElectionTicks, this));
        }

        _movesLeaders = random.Chance(0.5);
        MoveLeader(core);
        if (random.Chance(0.5))
        {
            RunChecked(RestartAfterUs);
            Restart(cluster.MembersAmong(core));
        }

        var seconds = model.Leases.Select(static lease => lease.TimeToLive).Append(ProbeSeconds).Max() + LateSeconds;
        cluster.RunUntil(
            () =>
            {
                cluster.Checker.LeaseTimes.DemandPrompt(_disturbedUs);
                return model.Leases.Count == 0;
            },
            (long)(seconds * 1_000_000 / SlowestClock), "expiry of leases without clients");
        _movesLeaders = false;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => cluster.Trace($"the last lease is granted: {outcome}");

    private static SimNode? LeaderOf(IReadOnlyList<SimNode> core) =>
        core.FirstOrDefault(static node => node.Member?.Core.Role.Role == RaftRole.Leader);

    private void RunChecked(long us)
    {
        for (var until = cluster.Events.Now + us; cluster.Events.Now < until; cluster.RunFor(cluster.TickUs))
        {
            cluster.Checker.LeaseTimes.DemandPrompt(_disturbedUs);
        }
    }

    private void Restart(IReadOnlyList<SimNode> members)
    {
        _disturbedUs += RestartCostUs;
        foreach (var node in members.Where(_ => random.Chance(0.7)).ToList())
        {
            node.Kill(withPower: true);
            node.Start();
        }
    }

    private void MoveLeader(IReadOnlyList<SimNode> core) => cluster.Events.After(LeaderUs, () =>
    {
        if (_movesLeaders)
        {
            if (LeaderOf(core) is { } leader)
            {
                cluster.Table.Count(FaultKind.LeaderOfTwoSeconds);
                _disturbedUs += TransferCostUs;
                leader.Enter(leader.Process!, () => leader.Member!.TransferLeadership(NodeId.None, static _ => { }));
            }

            MoveLeader(core);
        }
    });
}
