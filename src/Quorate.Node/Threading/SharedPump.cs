namespace Quorate.Node;

/// <summary>
/// A pump that whoever has work for it may run: the thread that signals an idle one does the work itself, which saves
/// two changes of thread a request. What comes while somebody is inside is taken along. A thread of its own does what
/// takes longer, and what comes from threads that must not run it.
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

    /// <param name="name">Of its thread.</param>
    /// <param name="pump">Does up to so many units, and says how many it did.</param>
    /// <param name="failed">Hears of an exception of the pump, which is not pumped any more then.</param>
    public SharedPump(string name, Func<int, int> pump, Action<Exception> failed)
    {
        _pump = pump;
        _failed = failed;
        _thread = new PumpThread(name, TryPump, failed);
    }

    public void Start() => _thread.Start();

    /// <summary>There may be something to do. Any thread.</summary>
    /// <param name="mayPumpHere">The calling thread holds no lock that the pump takes, and may do some of it.</param>
    public void Signal(bool mayPumpHere)
    {
        if (TryTellWhoIsInside())
        {
            return;
        }

        if (!mayPumpHere)
        {
            _thread.Signal();
        }
        else if (Burst.IsOpen)
        {
            Burst.Defer(this);
        }
        else
        {
            Execute();
        }
    }

    /// <summary>Does some of the work on this thread, and leaves the rest to the pump's own.</summary>
    public void Execute()
    {
        if (TryPumpHere() > 0)
        {
            _thread.Signal();
        }
    }

    /// <summary>Waits for whoever is inside. Nobody pumps any more.</summary>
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
            // As at the top of the thread: whatever came here ends the node, with a message.
            _failed(fault);
            return 0;
        }
    }

    // How much was done; 0 when nothing is left, or when another thread is inside, which then looks again.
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

            if (TryTellWhoIsInside())
            {
                return false;
            }
        }
    }

    private bool TryTellWhoIsInside() => Interlocked.CompareExchange(ref _state, BusyAndSignalled, Busy) != Idle;

    // False when somebody has signalled since the last look: the caller looks again.
    private bool TryLeave()
    {
        if (Interlocked.CompareExchange(ref _state, Idle, Busy) == Busy)
        {
            TellLeft();
            return true;
        }

        Interlocked.Exchange(ref _state, Busy);
        return false;
    }

    private void Leave()
    {
        Interlocked.Exchange(ref _state, Idle);
        TellLeft();
    }

    private void TellLeft()
    {
        if (_stopping)
        {
            _left.Set();
        }
    }
}
