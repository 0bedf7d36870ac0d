using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Starts second processes on copies of the directories of leaders and followers, beside all other faults. The original
/// may be paused when its copy starts. Later the member's address may move to the copy, and the original may be killed.
/// A copy that a peer accepts looks like a moved member, which is outside the guarantee, so it is killed at once.
/// </summary>
internal sealed class DirectoryCopies(SimCluster cluster, SimRandom random) : IDisposable
{
    private const long StepUsMax = 4_000_000;
    private readonly List<CopiedMachine> _copies = [];

    public void Begin()
    {
        if (!cluster.Plan.Has(FaultKind.DirectoryCopied) || cluster.Plan is { Voters: 1 } or { Spares: > 0 })
        {
            return;
        }

        cluster.Network.Observer ??= new CopyChecker(cluster.Table);
        cluster.Network.AcceptsWhilePaused = random.Chance(0.5);
        for (var left = cluster.Plan.Voters; left > 0; left--)
        {
            cluster.AfterIfFaulty(random.Between(0, cluster.Plan.FaultUs - (3 * StepUsMax)), MakeCopy);
        }
    }

    /// <summary>Stops the copies, which returns the addresses to the originals.</summary>
    public void End() => _copies.ForEach(static copy => copy.Stop(isTold: true));

    public void Dispose() => _copies.ForEach(static copy => copy.Dispose());

    private static bool Leads(SimNode node) => node.IsUp && node.Member!.Core.Role.Role == RaftRole.Leader;

    private void MakeCopy()
    {
        var leader = random.Chance(0.5) ? cluster.Nodes.Find(Leads) : null;
        if ((leader ?? random.Pick(cluster.Nodes)) is not { IsUp: true, IsDamaged: false } node)
        {
            return;
        }

        cluster.Table.Count(Leads(node) ? FaultKind.LeaderCopied : FaultKind.DirectoryCopied);
        var url = random.Chance(0.7) ? node.Url : "http://copy:2380";
        var copy = new CopiedMachine(cluster, node, random.Fork($"copy {_copies.Count}"), url);
        copy.Accepted = () => copy.Stop(isTold: true);
        _copies.Add(copy);
        cluster.AfterIfFaulty(DrawStep(), () => Start(copy));
    }

    private void Start(CopiedMachine copy)
    {
        if (cluster.Plan.Has(FaultKind.Pause) && random.Chance(0.3))
        {
            cluster.Table.Count(FaultKind.OriginalPaused);
            copy.Original.Pause(DrawStep());
        }
        else if (cluster.Plan.Has(FaultKind.Kill) && random.Chance(0.3))
        {
            copy.Original.Kill(withPower: true);
        }

        copy.Run();
        if (random.Chance(0.5))
        {
            cluster.AfterIfFaulty(DrawStep(), () => MoveAddress(copy));
        }
    }

    private void MoveAddress(CopiedMachine copy)
    {
        if (!copy.Process.IsAlive)
        {
            return;
        }

        cluster.Table.Count(FaultKind.AddressMovedToCopy);
        copy.TakeAddress();
        if (cluster.Plan.Has(FaultKind.Kill))
        {
            copy.Original.Kill(withPower: true);
        }

        cluster.AfterIfFaulty(DrawStep(), () => copy.Stop(isTold: true));
    }

    private long DrawStep() => random.Between(0, StepUsMax);
}
