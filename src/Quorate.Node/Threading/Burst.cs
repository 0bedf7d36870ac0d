using System.Diagnostics;

namespace Quorate.Node;

/// <summary>
/// A burst is the scope in which one thread handles one I/O event: a socket read or a finished fsync. Deferred work
/// runs at the end of the scope, on the same thread and with no lock held. This batches work without waking another
/// thread. All requests from one socket read share one node loop iteration, and all responses to one client share one
/// socket write.
/// </summary>
/// <remarks>
/// Only short work may start in a burst, because its thread may serve all sockets. A burst never spans an await.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly ref struct Burst : IDisposable
{
    [ThreadStatic]
    private static Deferred? _ofThread;

    // The work deferred during this burst; null if the burst is nested in another one.
    private readonly Deferred? _own;

    private Burst(Deferred own)
    {
        _own = own;
        own.IsOpen = true;
    }

    /// <summary>Whether this thread is in a burst.</summary>
    public static bool IsOpen => _ofThread is { IsOpen: true };

    /// <summary>
    /// Whether more than a millisecond has passed since a <c>Stopwatch</c> timestamp. Work that has run for that long
    /// must continue on the thread pool.
    /// </summary>
    public static bool IsSliceOver(long since) => Stopwatch.GetTimestamp() - since > Stopwatch.Frequency / 1000;

    /// <summary>Starts a burst, unless this thread is already in one.</summary>
    public static Burst Begin()
    {
        if (IsOpen)
        {
            return default;
        }

        var deferred = _ofThread ??= new Deferred();
        return new Burst(deferred);
    }

    /// <summary>
    /// Runs short work at the end of this thread's burst, or on the thread pool if there is no burst.
    /// </summary>
    public static void Defer(IThreadPoolWorkItem work)
    {
        if (_ofThread is { IsOpen: true } deferred)
        {
            deferred.Enqueue(work);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
        }
    }

    /// <summary>
    /// Removes the node loop's next iteration from the deferred work and returns it; null if none was deferred. The
    /// caller becomes responsible for running it.
    /// </summary>
    internal IThreadPoolWorkItem? TakeTurn()
    {
        IThreadPoolWorkItem? turn = null;
        for (var left = _own?.Count ?? 0; left > 0; left--)
        {
            var work = _own!.Dequeue();
            if (turn is null && work is SharedPump)
            {
                turn = work;
            }
            else
            {
                _own.Enqueue(work);
            }
        }

        return turn;
    }

    /// <summary>Runs the deferred work in order, including any work that it defers in turn.</summary>
    public void Dispose()
    {
        try
        {
            while (_own is not null && _own.TryDequeue(out var work))
            {
                work.Execute();
            }
        }
        finally
        {
            _own?.IsOpen = false;
        }
    }

    private sealed class Deferred : Queue<IThreadPoolWorkItem>
    {
        public bool IsOpen { get; set; }
    }
}
