using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Deletes a follower's log while only that follower and the leader hold the latest acknowledged writes. The leader
/// then crashes before it can replicate them again. If the follower now voted or campaigned as if its log had always
/// been empty, those writes would be lost. Sometimes the follower also loses the newer of the two slots on disk that
/// store its term and vote. It must then not start with an empty log until that slot is restored. Sometimes it loses
/// only the newest files of its log, so that the rest looks like a complete log.
/// </summary>
internal sealed class LogLoss(SimCluster cluster, SimRandom random)
{
    private const long RestUs = 10_000_000;
    private SimNode? _victim;

    /// <summary>Starts the scenario, if the seed enables it.</summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.LogLost))
        {
            cluster.AfterIfFaulty(random.Between(2_000_000L, 5_000_000L), LeaveBehind);
        }
    }

    /// <summary>
    /// Called when fault injection ends. If the scenario destroyed the follower's newest record of its term and vote,
    /// this restores that record so that the follower can start again.
    /// </summary>
    public void End() => _victim?.FindSlot();

    private void LeaveBehind()
    {
        if (FindLeader() is not { } leader || !cluster.Atlas.IsWhole)
        {
            cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, LeaveBehind);
            return;
        }

        var followers = cluster.Nodes.Where(node => node != leader).ToArray();
        random.Shuffle(followers);
        var (victim, laggard) = (followers[0], followers[1]);
        cluster.Network.SetCuts((from, to) => from == laggard.Host || to == laggard.Host);
        cluster.AfterIfFaulty(random.Between(100_000L, 3_000_000L), () => LoseLog(leader, victim));
    }

    private void LoseLog(SimNode leader, SimNode victim)
    {
        if (cluster.Atlas.TryHarm(victim) && TryDamage(victim))
        {
            _victim = victim;
            var isHalfBack = random.Chance(0.7);
            victim.Start();
            cluster.Events.After(isHalfBack ? random.Below(100_000) : 0, () => leader.Kill(withPower: true));
        }

        cluster.AfterIfFaulty(random.Below(100_000), () => cluster.Network.SetCuts((_, _) => false));
        cluster.AfterIfFaulty(RestUs, () =>
        {
            End();
            LeaveBehind();
        });
    }

    private bool TryDamage(SimNode victim)
    {
        var withSlot = cluster.Plan.Has(FaultKind.SlotLost) && random.Chance(0.3);
        if (!withSlot && random.Chance(0.3))
        {
            return victim.TryDeleteNewestSegment(withLater: random.Chance(0.5));
        }

        return victim.TryLoseLog(withSlot);
    }

    private SimNode? FindLeader() =>
        cluster.Nodes.Find(node => node is { IsUp: true } && node.Member!.Core.Role.Role == RaftRole.Leader);
}
