namespace Quorate.Node;

/// <summary>
/// Runs a node in production, with one thread for each of its loops and one for ticks. If a loop fails, the node stops
/// and the process should exit with the error from <see cref="Failed"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class HostRunner : IAsyncDisposable
{
    private const int WatchReaders = 4;

    private readonly NodeHost _host;
    private readonly Ticker _ticker;
    private readonly SharedPump _node;
    private readonly PumpThread _apply;
    private readonly PumpThread _background;
    private readonly PumpThread _steps;
    private readonly PumpThread _watches;
    private readonly Thread _tickThread;
    private readonly AutoResetEvent _tickSignal = new(initialState: false);
    private readonly TaskCompletionSource _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _stopGate = new();
    private volatile bool _isStopping;
    private int _disposed;
    private bool _failed;

    // The threads that read values from disk for watchers. The watch thread owns the list, and starts them on demand.
    private readonly List<PumpThread> _watchReaders = [];

    // Whether the node loop has committed a small batch of entries that it should apply on its own thread. Only the
    // thread that runs the node loop accesses this field.
    private bool _isApplyDue;

    private HostRunner(NodeHost host, MemberOptions options, TimeProvider time)
    {
        _host = host;
        _ticker = new Ticker(
            options.TickInterval, options.ElectionTicks, time, host.Tick, host.AddIdleTicks, () => _tickSignal.Set());
        _node = new SharedPump("quorate-node", _ => Turn(), Fail);
        _apply = new PumpThread("quorate-apply", host.PumpApply, Fail);
        _background = new PumpThread("quorate-background", host.PumpBackground, Fail);
        _steps = new PumpThread("quorate-host", host.PumpHost, Fail);
        _watches = new PumpThread("quorate-watch", PumpWatches, Fail);
        _tickThread = new Thread(RunTicker) { Name = "quorate-tick", IsBackground = true };
    }

    /// <summary>
    /// Faults with <see cref="NodeFailedException"/> if a loop or an identity change fails. Otherwise it never
    /// completes.
    /// </summary>
    public Task Failed => _failure.Task;

    /// <summary>Starts the threads.</summary>
    public static HostRunner Start(NodeHost host, MemberOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(host);
        var runner = new HostRunner(host, options, time);
        host.OnSignals(new HostSignals(
            runner._node.Signal, runner._apply.Signal, runner._background.Signal, runner._steps.Signal,
            runner._watches.Signal)
        {
            BriefApply = () => runner._isApplyDue = true,
            WatchReads = runner.SignalWatchReaders,
            Ticker = runner._ticker,
        });
        runner._node.Start();
        runner._apply.Start();
        runner._background.Start();
        runner._steps.Start();
        runner._watches.Start();
        runner._tickThread.Start();
        return runner;
    }

    /// <summary>Stops the loops, completes the remaining waiters and closes the files.</summary>
    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            Stop();
            _host.Dispose();
            _tickSignal.Dispose();
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>Stops the loops, completes the remaining waiters and rejects new ones. The files stay open.</summary>
    internal void Stop()
    {
        lock (_stopGate)
        {
            if (_isStopping)
            {
                return;
            }

            _isStopping = true;
            _tickSignal.Set();
            _tickThread.Join();
            _steps.Stop();
            _node.Stop();
            _apply.Stop();
            _background.Stop();
            _watches.Stop();
            _watchReaders.ForEach(static reader => reader.Stop());
            _host.Stop();
        }
    }

    private int PumpWatches(int max)
    {
        using var _ = BlockingReads.ForbidIfStrict();
        return _host.PumpWatches(max);
    }

    private int ReadForWatchers(int max)
    {
        SegmentFile.WaitForRepairsOnThisThread();
        return _host.PumpWatchReads(max);
    }

    private void SignalWatchReaders()
    {
        while (_watchReaders.Count < WatchReaders)
        {
            _watchReaders.Add(new PumpThread("quorate-history", ReadForWatchers, Fail));
            _watchReaders[^1].Start();
        }

        _watchReaders.ForEach(static reader => reader.Signal());
    }

    // Runs one iteration of the node loop. If that commits a small batch, this thread also applies the batch, after the
    // iteration's messages have been sent.
    private int Turn()
    {
        _ticker.CatchUp();
        var turns = _host.PumpNode(1);
        _ticker.Plan(_host.Member.IdleTicks);
        if (_isApplyDue)
        {
            _isApplyDue = false;
            if (_host.PumpBriefApply())
            {
                _apply.Signal();
            }
        }

        return turns;
    }

    private void RunTicker()
    {
        try
        {
            while (!_isStopping)
            {
                var sleep = _ticker.Run();
                if (sleep > TimeSpan.Zero)
                {
                    _tickSignal.WaitOne(sleep);
                }
            }
        }
        catch (Exception fault)
        {
            Fail(fault);
        }
    }

    private void Fail(Exception fault)
    {
        var cause = fault is NodeFailedException failed ? failed : new NodeFailedException(fault);
        if (Interlocked.Exchange(ref _failed, true))
        {
            return;
        }

        // Log before faulting the task, because the process may then exit immediately.
        _host.Fail(cause.InnerException ?? cause);
        _failure.TrySetException(cause);
    }
}
