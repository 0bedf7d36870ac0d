using System.Diagnostics;

namespace Quorate.Node;

/// <summary>
/// What one thread does because something has arrived: bytes from a socket, or the end of a sync. Work that is deferred
/// within it is done at its end, by the same thread and with no lock held. So all requests of one read share a turn of
/// the node loop, all answers to one client share a write, and nobody is woken for either.
/// </summary>
/// <remarks>
/// Rule: only brief work is begun in a burst, since its thread may serve all sockets. A burst never spans an await.
/// </remarks>
public readonly ref struct Burst : IDisposable
{
    [ThreadStatic]
    private static Deferred? _ofThread;

    // Null for a burst within another one.
    private readonly Deferred? _own;

    private Burst(Deferred own) => (_own, own.IsOpen) = (own, true);

    /// <summary>Whether this thread is within one.</summary>
    public static bool IsOpen => _ofThread is { IsOpen: true };

    /// <summary>Whether work that began at a timestamp has had its millisecond: the rest belongs in the pool.</summary>
    public static bool IsSliceOver(long since) => Stopwatch.GetTimestamp() - since > Stopwatch.Frequency / 1000;

    /// <summary>Begins one, unless this thread is within one.</summary>
    public static Burst Begin() => IsOpen ? default : new Burst(_ofThread ??= new Deferred());

    /// <summary>Has brief work done at the end of this thread's burst; without one, by the thread pool.</summary>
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

    /// <summary>Removes a deferred turn of the node loop from this burst. The caller must have it executed.</summary>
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

    /// <summary>Does what was deferred, in order, and what that defers.</summary>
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
