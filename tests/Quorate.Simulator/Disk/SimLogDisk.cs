using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// The log writer's disk. Each write completes after a virtual delay, during which the process may crash between its
/// system calls.
/// </summary>
internal sealed class SimLogDisk(
    SimProcess process, DiskFaults faults, ILogDiskListener listener, ISimLogDiskOwner owner) : ILogDisk, IDisposable
{
    private DiskWrite? _outstanding;

    public void Submit(DiskWrite write)
    {
        process.Touch();
        if (_outstanding is not null)
        {
            throw new SimulatorException("a second log write was submitted while one is outstanding");
        }

        _outstanding = write;
        owner.WriteBegins(write);
        owner.Later(DrawLatency(), TryComplete);
    }

    /// <summary>Completes the outstanding write when the member stops but its process keeps running.</summary>
    public void Dispose()
    {
        if (process.IsAlive)
        {
            Complete();
        }

        // Completing the write may have queued another one. Drop it, because a stopped log thread would not start it.
        _outstanding = null;
    }

    /// <summary>Simulates a kill in the middle of a write, when only some of its system calls may have run.</summary>
    public void CrashDuringWrite()
    {
        if (_outstanding is not { } write || !process.IsAlive)
        {
            return;
        }

        process.Doom(faults.Random.Below(6));
        try
        {
            DiskWrite.Run(write);
        }
        catch (SimulatedCrashException)
        {
            // This is the injected crash.
        }
        catch (StorageException)
        {
            // A disk error occurred before the injected crash. Ignore it, because the process is being killed anyway.
        }
    }

    private void TryComplete()
    {
        if (_outstanding is not null && faults.HungUntilUs > owner.Now)
        {
            faults.Count(FaultKind.DiskHang);
            owner.Later(faults.HungUntilUs - owner.Now, TryComplete);
            return;
        }

        Complete();
    }

    private void Complete()
    {
        if (_outstanding is not { } write)
        {
            return;
        }

        try
        {
            DiskWrite.Run(write);
        }
        catch (StorageException fault)
        {
            _outstanding = null;
            listener.Failed(write, fault);
            return;
        }

        _outstanding = null;
        if (!((SimFile)write.File).IsDurable(write.Offset, write.Bytes))
        {
            throw new CheckerException("Durability", $"{write} is called durable; the disk does not hold it");
        }

        owner.WriteIsDurable(write);
        listener.Written(write);
    }

    private long DrawLatency()
    {
        var latency = 1 + faults.Random.Exponential(faults.LatencyUs);
        if (faults.LatencyUs > 1000)
        {
            faults.Count(FaultKind.DiskLatency);
        }

        return faults.Strikes(faults.SpikeChance, FaultKind.DiskSpike) ? latency + faults.SpikeUs : latency;
    }
}

/// <summary>The log disk's callbacks to its node.</summary>
internal interface ISimLogDiskOwner
{
    long Now { get; }

    /// <summary>Runs an action after a delay, if the same process is still alive.</summary>
    void Later(long delayUs, Action action);

    /// <summary>Called when a write is submitted.</summary>
    void WriteBegins(DiskWrite write);

    /// <summary>Called when the disk has synced this write, before the node is notified.</summary>
    void WriteIsDurable(DiskWrite write);
}
