using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Replaces the disk of the leader or a follower with an older copy, while only those two hold the latest acknowledged
/// writes. The other of the two is then killed. If the restarted member's vote counted, a node without those writes
/// could become leader. The member gets its original disk back at the end.
/// </summary>
internal sealed class Restorer(SimCluster cluster, SimRandom random)
{
    // How long to wait for the rollback to be detected. After that, the witness is killed anyway.
    private const long NoticedUs = 10_000_000;
    private const long RestUs = 10_000_000;
    private SimNode? _back;

    /// <summary>Schedules the disk rollback, if this seed enables the <c>DirectoryWentBack</c> fault.</summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.DirectoryWentBack))
        {
            cluster.AfterIfFaulty(random.Between(2_000_000L, 10_000_000L), MakeCopy);
        }
    }

    /// <summary>Restores the original disk when the faults end.</summary>
    public void End()
    {
        if (_back is { IsBack: true })
        {
            _back.ComeRight();
        }
    }

    private void MakeCopy()
    {
        if (FindLeader() is not { } leader)
        {
            cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, MakeCopy);
            return;
        }

        var followers = cluster.Nodes.Where(node => node != leader).ToArray();
        random.Shuffle(followers);
        var (victim, witness) = random.Chance(0.5) ? (leader, followers[0]) : (followers[0], leader);
        var laggard = followers[1];
        var copy = victim.Disk.Copy();
        cluster.AfterIfFaulty(random.Between(500_000L, 5_000_000L), () => LeaveBehind(laggard));
        cluster.AfterIfFaulty(random.Between(6_000_000L, 8_000_000L), () => GoBack(victim, witness, copy));
    }

    private void LeaveBehind(SimNode laggard) =>
        cluster.Network.SetCuts((from, to) => from == laggard.Host || to == laggard.Host);

    private void GoBack(SimNode victim, SimNode witness, SimDisk copy)
    {
        _back = victim;
        victim.GoBack(copy);
        WaitUntilNoticed(victim, witness, cluster.Events.Now + NoticedUs);
    }

    private void WaitUntilNoticed(SimNode victim, SimNode witness, long untilUs)
    {
        if (victim is { IsUp: true, Member.NodeState: NodeState.WentBack } || cluster.Events.Now >= untilUs)
        {
            witness.Kill(withPower: true);
            cluster.Network.SetCuts((_, _) => false);
            cluster.AfterIfFaulty(RestUs, End);
        }
        else
        {
            cluster.AfterIfFaulty(cluster.Plan.ElectionTimeoutUs, () => WaitUntilNoticed(victim, witness, untilUs));
        }
    }

    private SimNode? FindLeader() =>
        cluster.Nodes.Find(node => node is { IsUp: true } && node.Member!.Core.Role.Role == RaftRole.Leader);
}
