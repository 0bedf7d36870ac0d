namespace Quorate.Simulator;

/// <summary>
/// Upgrades the machines to the next feature level one by one, with occasional rollbacks. Once that level is active, a
/// machine that starts the old build must be rejected, and is then upgraded again.
/// </summary>
internal sealed class Upgrader(SimCluster cluster, SimRandom random)
{
    private const long PollUs = 1000;

    // Upgrade faster to a real feature level, so that most of the run exercises its features.
    private int Speed => cluster.Checker.Features.IsNextMadeUp ? 1 : 8;

    private bool IsAsked => cluster.Plan.Has(FaultKind.MachineUpgraded);

    /// <summary>
    /// Whether a machine may stay partitioned. The level must have risen first, because a missing member blocks that.
    /// </summary>
    public bool MayLeaveBehind => !IsAsked || cluster.Checker.Features.HasRisen;

    /// <summary>Starts the upgrade, either now or so late that it finishes after the faults end.</summary>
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

    /// <summary>Whether the next level is active on all these machines.</summary>
    public bool IsInForce(IReadOnlyList<SimNode> core) => !IsAsked
        || core.All(node => node.IsUp && node.Member!.Machine.FeatureLevel > cluster.Checker.Features.OldLevel);

    /// <summary>Checks the next level's table on each machine against the committed log.</summary>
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

        // The delay can be so short that a machine restarts again before it receives any message.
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
