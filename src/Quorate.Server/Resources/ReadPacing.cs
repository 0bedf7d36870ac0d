namespace Quorate.Server;

/// <summary>Keeps expensive reads from delaying lease renewals.</summary>
internal static class ReadPacing
{
    /// <summary>Tracks the lease renewals in progress, so that expensive reads can pause briefly for them.</summary>
    public static PriorityGate Renewals { get; } = new(TimeProvider.System, TimeSpan.FromMilliseconds(2));

    /// <summary>
    /// Yields the CPU, so that an expensive read does not delay lease renewals. Reads call this every 32 KiB. Without
    /// it, on a busy machine, a renewal would wait out a read's time slice each time it moves to another thread.
    /// </summary>
    public static void Yield()
    {
        if (WorkerPool.Current is { IsPaced: true } && !Renewals.PauseIfBusy())
        {
            Thread.Yield();
        }
    }
}
