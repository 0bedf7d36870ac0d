namespace Quorate.Simulator;

/// <summary>
/// Gives the machines the build of the next feature level, one by one, and sometimes takes one back. Once that level is
/// in force a machine that starts with the old build must be refused, and then goes on with the new one.
/// </summary>
internal sealed class Upgrader(SimCluster cluster, SimRandom random)
{
    private const long PollUs = 1000;

    // The features of a real level need most of the run.
    private int Speed => cluster.Checker.Features.IsNextMadeUp ? 1 : 8;

    private bool IsAsked => cluster.Plan.Has(FaultKind.MachineUpgraded);

    /// <summary>
    /// Whether a machine may stay cut off: only when the level has risen, since a missing member holds that up.
    /// </summary>
    public bool MayLeaveBehind => !IsAsked || cluster.Checker.Features.HasRisen;

    /// <summary>Begins, now or so late that the healed quorum does the rest.</summary>
    public void Begin()
    {
        if (IsAsked)
        {
            cluster.Events.After(random.Between(1_000_000L, cluster.Plan.FaultUs / Speed), Step);
            if (cluster.Plan.Has(FaultKind.OldBuildStarted) && random.Chance(0.5))
            {
                cluster.Events.After(PollUs, RollBackWhenLevelRises);
            }
        }
    }

    /// <summary>Machines that still have the old build get the new one.</summary>
    public void Finish(SimNode node)
    {
        if (IsAsked && !node.IsNextBuild)
        {
            Upgrade(node);
        }
    }

    /// <summary>Whether the next level is in force on all of these.</summary>
    public bool IsInForce(IReadOnlyList<SimNode> core) => !IsAsked
        || core.All(node => node.IsUp && node.Member!.Machine.FeatureLevel > cluster.Checker.Features.OldLevel);

    /// <summary>The machines agree with the committed log on what the next level brought.</summary>
    public void DemandTally(IReadOnlyList<SimNode> core)
    {
        if (!IsAsked || !cluster.Checker.Features.IsNextMadeUp)
        {
            return;
        }

        foreach (var node in core)
        {
            using var view = node.Member!.OpenView();
            cluster.Checker.Features.DemandTally(node.Number, view, cluster.History.Model);
        }
    }

    private void Step()
    {
        if (!cluster.IsFaulty)
        {
            return;
        }

        var old = cluster.Nodes.FindAll(node => !node.IsNextBuild);
        var goesBack = cluster.Checker.Features.HasRisen ? old.Count == 0 : random.Chance(0.2);
        if (goesBack && cluster.Plan.Has(FaultKind.OldBuildStarted))
        {
            RollBack();
        }
        else if (old.Count > 0)
        {
            Upgrade(random.Pick(old));
        }

        // Short enough for a machine to be gone again before it has heard of anything.
        cluster.Events.After(random.Between(100_000L, 8_000_000L / Speed), Step);
    }

    // Only a machine that has not learned of the new level can start the old build and be rejected by its peers.
    private void RollBackWhenLevelRises()
    {
        if (cluster.IsFaulty && cluster.Checker.Features.HasRisen)
        {
            RollBack();
        }
        else if (cluster.IsFaulty)
        {
            cluster.Events.After(PollUs, RollBackWhenLevelRises);
        }
    }

    private void RollBack()
    {
        cluster.Table.Count(FaultKind.OldBuildStarted);
        random.Pick(cluster.Nodes).Install(isNextBuild: false);
    }

    private void Upgrade(SimNode node)
    {
        cluster.Table.Count(FaultKind.MachineUpgraded);
        node.Install(isNextBuild: true);
    }
}
