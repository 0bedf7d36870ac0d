namespace Quorate.Node;

/// <summary>
/// Turns monotonic time into ticks. While a member is idle, the ticks before its next deadline wake no thread: they are
/// delivered together when the deadline arrives, or just before any earlier input. Thread-safe.
/// </summary>
/// <param name="interval">The length of a tick.</param>
/// <param name="ticksMax">The most ticks to deliver after a process pause.</param>
/// <param name="time">The clock.</param>
/// <param name="tick">Delivers one tick and wakes the node loop.</param>
/// <param name="addIdleTicks">Delivers ticks without waking the node loop.</param>
/// <param name="wake">Interrupts the sleep of the thread that calls <see cref="Run"/>.</param>
internal sealed class Ticker(
    TimeSpan interval, int ticksMax, TimeProvider time, Action tick, Action<int> addIdleTicks, Action wake)
{
    private readonly Lock _gate = new();
    private readonly long _startedAt = time.GetTimestamp();
    private long _delivered;
    private long _sleepsUntil;

    // How many of the next ticks need not wake the node loop. Reading 0 here keeps a busy member away from the lock.
    private int _idleTicks;

    /// <summary>The idle ticks that have passed but are not delivered yet.</summary>
    public int Undelivered
    {
        get
        {
            if (Volatile.Read(ref _idleTicks) == 0)
            {
                return 0;
            }

            lock (_gate)
            {
                return (int)Math.Min(Passed, _idleTicks);
            }
        }
    }

    private long Passed => (time.GetElapsedTime(_startedAt).Ticks / interval.Ticks) - _delivered;

    /// <summary>Delivers the ticks that are due, and returns how long to sleep before the next call.</summary>
    public TimeSpan Run()
    {
        long due;
        lock (_gate)
        {
            if (Passed <= _idleTicks)
            {
                _sleepsUntil = _delivered + _idleTicks + 1;
                var left = (_sleepsUntil * interval) - time.GetElapsedTime(_startedAt);
                return TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling(left.TotalMilliseconds)));
            }

            DeliverIdleTicks();
            due = Passed;
            _delivered += due;
        }

        for (var i = 0; i < Math.Min(due, ticksMax); i++)
        {
            tick();
        }

        return TimeSpan.Zero;
    }

    /// <summary>
    /// Delivers the idle ticks that have passed. Call it before handling an input, so that the timeouts which the input
    /// starts do not include earlier time.
    /// </summary>
    public void CatchUp()
    {
        if (Volatile.Read(ref _idleTicks) > 0)
        {
            lock (_gate)
            {
                DeliverIdleTicks();
            }
        }
    }

    /// <summary>Sets how many of the next ticks may be delivered late. Only the node loop's thread calls it.</summary>
    public void Plan(int idleTicks)
    {
        if (idleTicks == 0 && Volatile.Read(ref _idleTicks) == 0)
        {
            return;
        }

        // If the ticker's thread would sleep past the new deadline, wake it. Clearing _sleepsUntil wakes it only once.
        bool oversleeps;
        lock (_gate)
        {
            _idleTicks = idleTicks;
            oversleeps = _sleepsUntil > _delivered + idleTicks + 1;
            if (oversleeps)
            {
                _sleepsUntil = 0;
            }
        }

        if (oversleeps)
        {
            wake();
        }
    }

    private void DeliverIdleTicks()
    {
        var count = (int)Math.Min(Passed, _idleTicks);
        if (count > 0)
        {
            addIdleTicks(count);
            _delivered += count;
            Volatile.Write(ref _idleTicks, _idleTicks - count);
        }
    }
}
