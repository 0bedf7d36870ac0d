using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <content>Reads from the node's disk store, and faults injected during specific store phases.</content>
internal sealed partial class SimNode
{
    private const double MigrationChance = 0.25;
    private const long RepairRestartPauseUs = 5_000_000;

    // Which of the node's loops is running now. Null during startup, and while the simulator runs a client or the disk
    // that holds the WAL.
    private Pump? _runningPump;
    private bool _isStarting;
    private bool _isMigrating;
    private bool? _crashKeepsPower;
    private long _diskErrorsBefore;
    private long _nextRepairRestartUs;

    /// <summary>
    /// Whether a disk call has failed since the process started, or any of the node's files was ever corrupted.
    /// </summary>
    public bool HasMetDiskError => _isDamaged || DiskFaults.Errors > _diskErrorsBefore;

    /// <summary>
    /// Reads the state as a client would. Returns false if the state is not loaded or a storage error occurs.
    /// </summary>
    public bool TryRead(Action<ReadView> read)
    {
        using var view = Member!.OpenView();
        return TryRead(view.Root, () => read(view));
    }

    /// <summary>Like the other overload, but reads a version of the state that the caller keeps alive.</summary>
    public bool TryRead(StoreRoot root, Action read)
    {
        if (root.IsUnloaded)
        {
            return false;
        }

        try
        {
            read();
            return true;
        }
        catch (StorageException fault)
        {
            ReadFailed(fault);
            return false;
        }
    }

    /// <summary>Checks that a failed read was caused by an I/O error or a corrupted file.</summary>
    public void ReadFailed(Exception fault)
    {
        if (!DiskFaults.HasCaused(fault) && !(fault is DamageException damage && HasRotted(damage.Path)))
        {
            throw new CheckerException("Availability", $"node {Number} cannot read from a healthy disk: {fault}");
        }

        _cluster.Table.Count(FaultKind.ValueUnreadable);
    }

    /// <summary>Runs a checker's reads with fault and crash injection turned off.</summary>
    public T Inspect<T>(Func<T> read)
    {
        var life = Process!;
        life.IsInspected = true;
        try
        {
            return read();
        }
        finally
        {
            life.IsInspected = false;
        }
    }

    /// <summary>Crashes the process during its current file system call.</summary>
    public void CrashNow(bool withPower)
    {
        _crashKeepsPower = withPower;
        Process!.Doom(0);
        Process.Touch();
    }

    private void PrepareStore()
    {
        (_diskErrorsBefore, _crashKeepsPower, _runningPump) = (DiskFaults.Errors, null, null);
        if (_cluster.IsFaulty && _cluster.Plan.Has(FaultKind.WholeSnapshotStored) && !_isDamaged
            && _storeRandom.Chance(MigrationChance) && WholeSnapshots.TryConvert(Disk, StateOptions, _storeRandom))
        {
            _cluster.Table.Count(FaultKind.WholeSnapshotStored);
            _cluster.Trace(this, "has its checkpoints turned into whole snapshots");
        }
    }

    private void BeforeStoreCall(StoreCall call)
    {
        if (PhaseOf(call) is { } phase)
        {
            if (phase is StorePhase.Rewrite or StorePhase.Receive)
            {
                NoteCopiedRot();
            }

            _cluster.Traps.BeforeCall(this, phase);
        }
    }

    // Returns the store activity, such as a checkpoint or migration, that makes this disk call. Returns null if no
    // crash should be injected at the call. Reads normally return null, because a crash before a read leaves the same
    // files as a crash before the next write. Reads during a snapshot install are the exception, because an install has
    // very few writes at which to crash.
    private StorePhase? PhaseOf(StoreCall call)
    {
        if (_isStarting)
        {
            _isMigrating |= call == StoreCall.Write;
            return _isMigrating && call != StoreCall.Read ? StorePhase.Migration : null;
        }

        if (_runningPump is not (Pump.Apply or Pump.Background))
        {
            return null;
        }

        var probe = new StoreProbe(Member!);
        return _runningPump == Pump.Apply ? (call != StoreCall.Read || probe.IsInstalling ? StorePhase.Install : null)
            : call == StoreCall.Read ? null
            : call == StoreCall.Delete ? StorePhase.Deletion
            : probe.IsReceiving ? StorePhase.Receive
            : probe.Checkpoint is not { } checkpoint ? null
            : checkpoint.ReplacedBytes > 0 ? StorePhase.Rewrite
            : StorePhase.Checkpoint;
    }

    private void CountStoreStates(Pump pump, Member member)
    {
        var probe = new StoreProbe(member);
        if (pump == Pump.Apply && member.Machine.Board.Current.IsUnloaded)
        {
            _cluster.Table.Count(FaultKind.StateUnloaded);
        }
        else if (pump == Pump.Apply && probe.IsThrottling)
        {
            _cluster.Table.Count(FaultKind.ApplyThrottled);
        }
        else if (pump == Pump.Background && probe.IsSendLimited)
        {
            _cluster.Table.Count(FaultKind.SnapshotSendLimited);
        }
        else if (pump == Pump.Background && probe.Store.Segments.Damaged is [{ Values: [{ Copy: not null }, ..] }, ..])
        {
            _cluster.Table.Count(FaultKind.DamageRepaired);
            MaybeRestartAfterRepair();
        }
    }

    // A repair is not durable at once: a fetched value, or the leader's state, has yet to reach a checkpoint.
    private void MaybeRestartAfterRepair()
    {
        if (Now < _nextRepairRestartUs)
        {
            return;
        }

        _nextRepairRestartUs = Now + RepairRestartPauseUs;
        Later(_storeRandom.Below(50_000), () => _cluster.Events.After(0, () =>
        {
            if (_cluster.IsFaulty && _cluster.Plan.Has(FaultKind.Kill) && _storeRandom.Chance(0.5))
            {
                Kill(withPower: !_cluster.Plan.Has(FaultKind.PowerFailure));
                Start();
            }
        }));
    }
}
