namespace Quorate.Server;

/// <summary>Keeps expensive reads from delaying lease renewals.</summary>
internal static class ReadPacing
{
    /// <summary>Reads pause briefly while lease renewals are in progress.</summary>
    public static PriorityGate Renewals { get; } = new(TimeProvider.System, TimeSpan.FromMilliseconds(2));

    /// <summary>
    /// Lets other threads use the core; a read calls it after each 32 KiB. A renewal wakes several threads in turn, and
    /// on a busy machine each would otherwise wait for the end of a read's time slice.
    /// </summary>
    public static void Yield()
    {
        if (WorkerPool.Current is { IsPaced: true } && !Renewals.PauseIfBusy())
        {
            Thread.Yield();
        }
    }
}
