namespace Quorate.Simulator;

/// <summary>
/// Upgrades the machines to the next feature level one by one, with occasional rollbacks. Once that level is active, a
/// machine that starts the old build must be rejected, and is then upgraded again.
/// </summary>
internal sealed class Upgrader(SimCluster cluster, SimRandom random)
{
    private const long PollUs = 1000;

    // The delays between upgrade steps are divided by this number. An upgrade to a real feature level is fast, so that
    // most of the run exercises the new features. An upgrade to the test-only level is not sped up.
    private int Speed => cluster.Checker.Features.IsNextMadeUp ? 1 : 8;

    private bool IsAsked => cluster.Plan.Has(FaultKind.MachineUpgraded);

    /// <summary>
    /// Whether the simulator may leave a machine partitioned. False while an upgrade has yet to raise the cluster's
    /// feature level, because raising it requires every member to be reachable.
    /// </summary>
    public bool MayLeaveBehind => !IsAsked || cluster.Checker.Features.HasRisen;

    /// <summary>
    /// Schedules the first upgrade step at a random time. The upgrade may still be unfinished when fault injection
    /// ends.
    /// </summary>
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

    /// <summary>Upgrades the machine if this run includes an upgrade and the machine still has the old build.</summary>
    public void Finish(SimNode node)
    {
        if (IsAsked && !node.IsNextBuild)
        {
            Upgrade(node);
        }
    }

    /// <summary>
    /// Whether all these machines run at the next feature level. Always true in a run without an upgrade.
    /// </summary>
    public bool IsInForce(IReadOnlyList<SimNode> core) => !IsAsked
        || core.All(node => node.IsUp && node.Member!.Machine.FeatureLevel > cluster.Checker.Features.OldLevel);

    /// <summary>
    /// After an upgrade to the test-only feature level, checks the state that this level adds: each machine's
    /// <c>NextLevelTable</c> must match the committed log. Does nothing in other runs.
    /// </summary>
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

    // Tests that peers reject a machine whose build is too old for the cluster's feature level. The machine must be
    // rolled back before it learns of the new level, so this method does that as soon as the level rises.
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
