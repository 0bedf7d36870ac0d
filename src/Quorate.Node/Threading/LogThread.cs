using Quorate.Storage;

namespace Quorate.Node;

/// <summary>The thread that performs a process's WAL writes and fsyncs, one write at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LogThread : ILogDisk, IDisposable
{
    private readonly AutoResetEvent _signal = new(initialState: false);
    private readonly ILogDiskListener _listener;
    private readonly Thread _thread;
    private DiskWrite? _next;
    private volatile bool _stopping;

    /// <param name="listener">Notified of completed writes, on the log thread.</param>
    public LogThread(ILogDiskListener listener)
    {
        _listener = listener;
        _thread = new Thread(Run) { Name = "quorate-log", IsBackground = true };
        _thread.Start();
    }

    /// <inheritdoc/>
    public void Submit(DiskWrite write)
    {
        Volatile.Write(ref _next, write);
        _signal.Set();
    }

    /// <summary>Stops the thread after the write in progress.</summary>
    public void Dispose()
    {
        _stopping = true;
        _signal.Set();
        _thread.Join();
        _signal.Dispose();
    }

    private void Run()
    {
        while (!_stopping)
        {
            if (Interlocked.Exchange(ref _next, null) is { } write)
            {
                Run(write);
            }
            else
            {
                _signal.WaitOne();
            }
        }
    }

    private void Run(DiskWrite write)
    {
        try
        {
            DiskWrite.Run(write);
            using var burst = Burst.Begin();
            _listener.Written(write);
        }
        catch (Exception fault)
        {
            // A failed fsync is never simply retried, because the kernel may have dropped the dirty pages.
            _listener.Failed(write, fault);
        }
    }
}
