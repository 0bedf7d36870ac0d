using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Replaces a follower's disk with an older copy while only that follower and the leader hold the latest acknowledged
/// writes. The leader is then killed. If the restarted follower's vote counted, a node without those writes could
/// become leader. The follower gets its original disk back at the end.
/// </summary>
internal sealed class Restorer(SimCluster cluster, SimRandom random)
{
    // How long to wait for the follower's disk rollback to be detected. After that, the leader is killed anyway.
    private const long NoticedUs = 10_000_000;
    private const long RestUs = 10_000_000;
    private SimNode? _back;

    /// <summary>Schedules the disk rollback, if this seed enables the <c>DirectoryWentBack</c> fault.</summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.DirectoryWentBack))
        {
            After(random.Between(2_000_000L, 10_000_000L), MakeCopy);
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
            After(cluster.Plan.ElectionTimeoutUs, MakeCopy);
            return;
        }

        var followers = cluster.Nodes.Where(node => node != leader).ToArray();
        random.Shuffle(followers);
        var (victim, laggard) = (followers[0], followers[1]);
        var copy = victim.Disk.Copy();
        After(random.Between(500_000L, 5_000_000L), () => LeaveBehind(laggard));
        After(random.Between(6_000_000L, 8_000_000L), () => GoBack(victim, copy));
    }

    private void LeaveBehind(SimNode laggard) =>
        cluster.Network.SetCuts((from, to) => from == laggard.Host || to == laggard.Host);

    private void GoBack(SimNode victim, SimDisk copy)
    {
        _back = victim;
        victim.GoBack(copy);
        WaitUntilNoticed(victim, cluster.Events.Now + NoticedUs);
    }

    private void WaitUntilNoticed(SimNode victim, long untilUs)
    {
        if (victim is { IsUp: true, Member.NodeState: NodeState.WentBack } || cluster.Events.Now >= untilUs)
        {
            FindLeader()?.Kill(withPower: true);
            cluster.Network.SetCuts((_, _) => false);
            After(RestUs, End);
        }
        else
        {
            After(cluster.Plan.ElectionTimeoutUs, () => WaitUntilNoticed(victim, untilUs));
        }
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
