using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Deletes a follower's log at the worst time: only it and the leader hold the latest acknowledged writes, and the
/// leader crashes before it has replicated them again. If the follower then voted or campaigned as if it had held
/// nothing, those writes would be lost. Sometimes a hard state slot is lost too, and the member must not start until it
/// is restored.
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
            After(random.Between(2_000_000L, 5_000_000L), LeaveBehind);
        }
    }

    /// <summary>
    /// Restores the member's hard state slot, if it was lost, when fault injection ends. The member cannot start
    /// without it.
    /// </summary>
    public void End() => _victim?.FindSlot();

    private void LeaveBehind()
    {
        if (FindLeader() is not { } leader || !cluster.Atlas.IsWhole)
        {
            After(cluster.Plan.ElectionTimeoutUs, LeaveBehind);
            return;
        }

        var followers = cluster.Nodes.Where(node => node != leader).ToArray();
        random.Shuffle(followers);
        var (victim, laggard) = (followers[0], followers[1]);
        cluster.Network.SetCuts((from, to) => from == laggard.Host || to == laggard.Host);
        After(random.Between(100_000L, 3_000_000L), () => LoseLog(leader, victim));
    }

    private void LoseLog(SimNode leader, SimNode victim)
    {
        var withSlot = cluster.Plan.Has(FaultKind.SlotLost) && random.Chance(0.3);
        if (cluster.Atlas.TryHarm(victim) && victim.TryLoseLog(withSlot))
        {
            _victim = victim;
            var isHalfBack = random.Chance(0.7);
            victim.Start();
            cluster.Events.After(isHalfBack ? random.Below(100_000) : 0, () => leader.Kill(withPower: true));
        }

        After(random.Below(100_000), () => cluster.Network.SetCuts((_, _) => false));
        After(RestUs, () =>
        {
            End();
            LeaveBehind();
        });
    }

    private SimNode? FindLeader() =>
        cluster.Nodes.Find(node => node is { IsUp: true } && node.Member!.Core.Role.Role == RaftRole.Leader);

    private void After(long delayUs, Action step) => cluster.Events.After(delayUs, () =>
    {
        if (cluster.IsFaulty)
        {
            step();
        }
    });
}
