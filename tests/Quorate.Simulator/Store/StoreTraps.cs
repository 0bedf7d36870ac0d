namespace Quorate.Simulator;

/// <summary>
/// Injects kills, power failures and full disks during each <see cref="StorePhase"/>, which randomly timed faults would
/// rarely hit. Each phase has a trap: a random countdown of its file system calls, after which the fault occurs.
/// </summary>
internal sealed class StoreTraps(SimCluster cluster, SimRandom random, Workload workload)
{
    // One row for each StorePhase. The columns are the faults: kill, power failure and full disk.
    private static readonly FaultKind[][] Kinds =
    [
        [FaultKind.KillInCheckpoint, FaultKind.PowerFailureInCheckpoint, FaultKind.NoSpaceInCheckpoint],
        [FaultKind.KillInRewrite, FaultKind.PowerFailureInRewrite, FaultKind.NoSpaceInRewrite],
        [FaultKind.KillInDeletion, FaultKind.PowerFailureInDeletion, FaultKind.NoSpaceInDeletion],
        [FaultKind.KillInReceive, FaultKind.PowerFailureInReceive, FaultKind.NoSpaceInReceive],
        [FaultKind.KillInInstall, FaultKind.PowerFailureInInstall, FaultKind.NoSpaceInInstall],
        [FaultKind.KillInMigration, FaultKind.PowerFailureInMigration, FaultKind.NoSpaceInMigration],
    ];

    private readonly (long ArmedAtUs, int CallsLeft)[] _traps = new (long, int)[Kinds.Length];
    private Effect[] _effects = [];

    private enum Effect
    {
        Kill,
        PowerFailure,
        NoSpace,
    }

    /// <summary>Selects the faults that this seed enables, and starts each phase's countdown to a fault.</summary>
    public void Begin()
    {
        _effects = Array.FindAll(Enum.GetValues<Effect>(), IsInPlan);
        Array.ForEach(Enum.GetValues<StorePhase>(), Arm);
    }

    /// <summary>Called before a machine makes a file system call during a store phase.</summary>
    public void BeforeCall(SimNode node, StorePhase phase)
    {
        ref var trap = ref _traps[(int)phase];
        if (!cluster.IsFaulty || _effects.Length == 0 || cluster.Events.Now < trap.ArmedAtUs || trap.CallsLeft-- > 0)
        {
            return;
        }

        Arm(phase);
        var effect = random.Pick(_effects);
        var kind = Kinds[(int)phase][(int)effect];
        cluster.Table.Count(kind);
        cluster.Trace(node, FaultTable.NameOf(kind));
        if (effect == Effect.NoSpace)
        {
            node.DiskFaults.IsFull = true;
            cluster.Events.After(random.Below(2_000_000), () => node.DiskFaults.IsFull = false);
        }
        else
        {
            node.CrashNow(withPower: effect == Effect.Kill);
        }
    }

    private bool IsInPlan(Effect effect) => effect == Effect.NoSpace
        ? cluster.Plan.Has(FaultKind.NoSpace)
        : cluster.Plan.Has(FaultKind.CrashAtSeamCall)
            && (effect == Effect.Kill || cluster.Plan.Has(FaultKind.PowerFailure));

    private void Arm(StorePhase phase)
    {
        // The mean pause before this phase can get another fault, as a multiple of the workload's time between faults.
        // Rarer phases get shorter pauses.
        var rest = phase switch { StorePhase.Migration => 0, StorePhase.Receive or StorePhase.Install => 5, _ => 25 };
        var restUs = random.Exponential(rest * workload.FaultEvery * cluster.Plan.ElectionTimeoutUs);
        _traps[(int)phase] = (cluster.Events.Now + restUs, random.Below(2 << random.Below(6)));
    }
}

/// <summary>The file operations of the disk store during which a fault can be injected.</summary>
internal enum StorePhase
{
    Checkpoint,

    /// <summary>A checkpoint that replaces segment files in which much of the data is no longer needed.</summary>
    Rewrite,

    /// <summary>Deleting old checkpoints and the store's unused segment files.</summary>
    Deletion,
    Receive,
    Install,
    Migration,
}
