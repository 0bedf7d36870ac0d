namespace Quorate.Server;

/// <summary>Keeps expensive reads from delaying lease renewals.</summary>
internal static class ReadPacing
{
    /// <summary>Reads pause briefly while lease renewals are in progress.</summary>
    public static PriorityGate Renewals { get; } = new(TimeProvider.System, TimeSpan.FromMilliseconds(2));

    /// <summary>
    /// Yields the CPU to other threads; a read calls this after every 32 KiB. A lease renewal passes through several
    /// threads, and on a busy machine each of them would otherwise wait until a read's time slice ends.
    /// </summary>
    public static void Yield()
    {
        if (WorkerPool.Current is { IsPaced: true } && !Renewals.PauseIfBusy())
        {
            Thread.Yield();
        }
    }
}
