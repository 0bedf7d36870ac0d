namespace Quorate.Server;

/// <summary>
/// Pauses background threads while urgent work is in progress. The pauses add up to at most 10% of elapsed time.
/// Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="pauseMax">The longest pause.</param>
internal sealed class PriorityGate(TimeProvider time, TimeSpan pauseMax)
{
    private const int RunToPauseRatio = 9;

    private readonly object _idle = new();
    private int _urgent;
    private int _paused;
    private long _nextPauseAt;

    /// <summary>Marks the start of urgent work. Call <see cref="Exit"/> when it ends.</summary>
    public void Enter() => Interlocked.Increment(ref _urgent);

    /// <summary>Marks the end of urgent work.</summary>
    public void Exit()
    {
        if (Interlocked.Decrement(ref _urgent) == 0 && Volatile.Read(ref _paused) > 0)
        {
            lock (_idle)
            {
                Monitor.PulseAll(_idle);
            }
        }
    }

    /// <summary>Blocks until no urgent work is left or the pause is over. Returns whether it blocked.</summary>
    public bool PauseIfBusy()
    {
        if (Volatile.Read(ref _urgent) == 0 || time.GetTimestamp() < Volatile.Read(ref _nextPauseAt))
        {
            return false;
        }

        lock (_idle)
        {
            var start = time.GetTimestamp();
            Interlocked.Increment(ref _paused);
            if (Volatile.Read(ref _urgent) > 0)
            {
                Monitor.Wait(_idle, pauseMax);
            }

            Interlocked.Decrement(ref _paused);
            var end = time.GetTimestamp();
            Volatile.Write(ref _nextPauseAt, end + (RunToPauseRatio * (end - start)));
            return true;
        }
    }
}
