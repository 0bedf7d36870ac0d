namespace Quorate.Node;

/// <summary>
/// Runs a loop's work function (its "pump") on one thread at a time. If the pump is idle, the thread that signals new
/// work runs it inline, which saves two thread switches per request. That thread does only a few units of work, even if
/// more keep arriving. A dedicated thread does the rest, or all of the work if the signaling thread must not run the
/// pump.
/// </summary>
internal sealed class SharedPump : IThreadPoolWorkItem
{
    private const int UnitsPerSignal = 4;
    private const int Idle = 0;
    private const int Busy = 1;
    private const int BusyAndSignalled = 2;
    private readonly Func<int, int> _pump;
    private readonly Action<Exception> _failed;
    private readonly PumpThread _thread;
    private readonly AutoResetEvent _left = new(initialState: false);
    private volatile bool _stopping;
    private int _state;

    /// <param name="name">The name of the dedicated thread.</param>
    /// <param name="pump">Does up to the given number of work units, and returns how many it did.</param>
    /// <param name="failed">Receives an exception from the pump, which then no longer runs.</param>
    public SharedPump(string name, Func<int, int> pump, Action<Exception> failed)
    {
        _pump = pump;
        _failed = failed;
        _thread = new PumpThread(name, TryPump, failed);
    }

    public void Start() => _thread.Start();

    /// <summary>Signals that there may be work. Thread-safe.</summary>
    /// <param name="mayPumpHere">
    /// Whether the calling thread may run the pump inline. It must hold no lock that the pump takes.
    /// </param>
    public void Signal(bool mayPumpHere)
    {
        if (TrySignalRunningThread())
        {
            return;
        }

        if (!mayPumpHere)
        {
            _thread.Signal();
        }
        else if (Burst.IsOpen)
        {
            // This thread is handling a socket read or an fsync. One run at the end serves all the work that it posts.
            Burst.Defer(this);
        }
        else
        {
            Execute();
        }
    }

    /// <summary>Does some work on this thread, and leaves the rest to the dedicated thread.</summary>
    public void Execute()
    {
        if (TryPumpHere() > 0)
        {
            _thread.Signal();
        }
    }

    /// <summary>Waits for the thread that is running the work function, and prevents further runs.</summary>
    public void Stop()
    {
        _thread.Stop();
        _stopping = true;
        while (Interlocked.CompareExchange(ref _state, Busy, Idle) != Idle)
        {
            _left.WaitOne();
        }
    }

    private int TryPumpHere()
    {
        try
        {
            return TryPump(UnitsPerSignal);
        }
        catch (Exception fault)
        {
            // As on the dedicated thread, any exception stops the node with an error message.
            _failed(fault);
            return 0;
        }
    }

    // Does up to max units of work. Returns the number done if it stopped at that limit, so that work may remain.
    // Returns 0 if no work is left, or if another thread is already working and will pick up the rest.
    private int TryPump(int max)
    {
        if (!TryEnter())
        {
            return 0;
        }

        using var nonBlocking = BlockingReads.ForbidIfStrict();
        var done = 0;
        try
        {
            while (done < max)
            {
                var some = _pump(max - done);
                done += some;
                if (some == 0 && TryLeave())
                {
                    return 0;
                }
            }
        }
        catch
        {
            Leave();
            throw;
        }

        Leave();
        return done;
    }

    private bool TryEnter()
    {
        while (true)
        {
            if (Interlocked.CompareExchange(ref _state, Busy, Idle) == Idle)
            {
                return true;
            }

            if (TrySignalRunningThread())
            {
                return false;
            }
        }
    }

    private bool TrySignalRunningThread() =>
        Interlocked.CompareExchange(ref _state, BusyAndSignalled, Busy) != Idle;

    // Marks the pump as idle. If a signal arrived while it was busy, clears the signal and returns false instead; the
    // caller must then look for more work.
    private bool TryLeave()
    {
        if (Interlocked.CompareExchange(ref _state, Idle, Busy) == Busy)
        {
            SignalExit();
            return true;
        }

        Interlocked.Exchange(ref _state, Busy);
        return false;
    }

    private void Leave()
    {
        Interlocked.Exchange(ref _state, Idle);
        SignalExit();
    }

    private void SignalExit()
    {
        if (_stopping)
        {
            _left.Set();
        }
    }
}
