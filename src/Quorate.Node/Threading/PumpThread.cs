namespace Quorate.Node;

/// <summary>A thread that waits for a signal and then calls a work function until no work is left.</summary>
/// <remarks>The signal is never disposed: peers and disks may set it until the process ends.</remarks>
internal sealed class PumpThread
{
    private const int UnitsPerCall = 16;
    private readonly AutoResetEvent _signal = new(initialState: true);
    private readonly Func<int, int> _pump;
    private readonly Action<Exception> _failed;
    private readonly Thread _thread;
    private volatile bool _stopping;
    private bool _signalled;

    public PumpThread(string name, Func<int, int> pump, Action<Exception> failed)
    {
        _pump = pump;
        _failed = failed;
        _thread = new Thread(Run) { Name = name, IsBackground = true };
    }

    public void Start() => _thread.Start();

    /// <summary>Wakes the thread. Thread-safe; it makes a system call only if the thread may be asleep.</summary>
    public void Signal()
    {
        if (!Interlocked.Exchange(ref _signalled, true))
        {
            _signal.Set();
        }
    }

    /// <summary>Stops the thread after the current call of its work function, and waits for it.</summary>
    public void Stop()
    {
        _stopping = true;
        _signal.Set();
        if (_thread.IsAlive && Environment.CurrentManagedThreadId != _thread.ManagedThreadId)
        {
            _thread.Join();
        }
    }

    private void Run()
    {
        try
        {
            while (!_stopping)
            {
                // Clear the flag before doing the work, so that work posted from now on signals again.
                Interlocked.Exchange(ref _signalled, false);
                if (_pump(UnitsPerCall) == 0)
                {
                    _signal.WaitOne();
                }
            }
        }
        catch (Exception fault)
        {
            // Any exception that reaches this point stops the node with an error message.
            _failed(fault);
        }
    }
}
