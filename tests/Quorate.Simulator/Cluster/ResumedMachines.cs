namespace Quorate.Simulator;

/// <summary>
/// Freezes a member's process, restarts the member under the same address, and later resumes the frozen process for a
/// while. That must not disturb a member that stays connected. If the member restarts meanwhile, a peer may choose the
/// frozen process, and the member must then return after one more restart.
/// </summary>
internal sealed class ResumedMachines(SimCluster cluster, SimRandom random) : IDisposable
{
    // How long the cluster is left alone to reconnect.
    private const long RestUs = 3_000_000;
    private readonly List<CopiedMachine> _frozen = [];

    /// <summary>The member that has restarted while its frozen process ran, until that is resolved.</summary>
    public SimNode? MayBeRejected { get; private set; }

    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.MachineResumed))
        {
            cluster.Network.Observer ??= new CopyChecker(cluster.Table);
            cluster.AfterIfFaulty(RestUs, Freeze);
        }
    }

    public void End()
    {
        if (cluster.Plan.Has(FaultKind.MachineResumed))
        {
            StopFrozen();
            cluster.RunFor(RestUs);
            RestartIfRejected();
        }
    }

    public void Dispose() => _frozen.ForEach(static frozen => frozen.Dispose());

    private void Freeze()
    {
        if (!cluster.Nodes.TrueForAll(static node => node.IsUp))
        {
            cluster.AfterIfFaulty(RestUs, Freeze);
            return;
        }

        var node = random.Pick(cluster.Nodes);
        var frozen = new CopiedMachine(cluster, node, random.Fork($"frozen {_frozen.Count}"), node.Url);
        _frozen.Add(frozen);
        Restart(node);
        cluster.AfterIfFaulty(RestUs + random.Between(0, RestUs), () => Resume(frozen));
    }

    private void Resume(CopiedMachine frozen)
    {
        cluster.Table.Count(FaultKind.MachineResumed);

        // The peers disagree if the frozen process reaches some while the member is down, and the others later.
        var lateUrl = random.Pick(cluster.Nodes).Url;
        var reachedAtUs = cluster.Events.Now + random.Between(0L, 5_000_000L);
        frozen.CanReach = url => url != lateUrl || cluster.Events.Now >= reachedAtUs;
        frozen.Run();
        if (random.Chance(0.5))
        {
            MayBeRejected = frozen.Original;
            Restart(frozen.Original);
        }

        cluster.AfterIfFaulty(random.Between(2_000_000L, 8_000_000L), () =>
        {
            StopFrozen();
            cluster.AfterIfFaulty(RestUs, RestartIfRejected);
            cluster.AfterIfFaulty(2 * RestUs, Freeze);
        });
    }

    private void Restart(SimNode node)
    {
        node.Kill(withPower: true);
        cluster.Events.After(random.Between(0L, 2 * cluster.Plan.ElectionTimeoutUs), node.Start);
    }

    private void StopFrozen() => _frozen.LastOrDefault()?.Stop(isTold: random.Chance(0.5));

    // This is the operator's part.
    private void RestartIfRejected()
    {
        if (MayBeRejected is { IsUp: true, Member.HasLeft: true } node)
        {
            Restart(node);
        }

        MayBeRejected = null;
    }
}
