using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// Threads that may wait for the disk. They start on demand and exit when idle. Only the read itself runs here: its
/// caller continues on the thread pool.
/// </summary>
/// <param name="threadsMax">How many reads may wait for the disk at once.</param>
/// <param name="isForScans">Whether its reads are long, and so must let lease renewals go first.</param>
internal sealed class DiskThreads(int threadsMax, bool isForScans)
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);

    [ThreadStatic]
    private static bool _isScanning;

    // Bounded by the limits on requests: each item is a request, and is removed if that is cancelled. Also the lock.
    private readonly LinkedList<Action> _queue = [];
    private int _threads;
    private int _idle;

    /// <summary>Whether the caller runs on a thread for scans.</summary>
    public static bool IsScanning => _isScanning;

    /// <summary>Runs a read. It can be cancelled only until it starts, so it never outlives the task.</summary>
    public async Task<T> RunAsync<T>(Func<T> read, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var place = Add(() =>
        {
            try
            {
                done.SetResult(read());
            }
            catch (Exception fault)
            {
                done.SetException(fault);
            }
        });
        using var cancellation = cancellationToken.Register(() =>
        {
            if (TryRemove(place))
            {
                done.SetCanceled(cancellationToken);
            }
        });
        return await done.Task;
    }

    private LinkedListNode<Action> Add(Action work)
    {
        lock (_queue)
        {
            if (_queue.Count >= _idle && _threads < threadsMax)
            {
                new Thread(Run) { Name = isForScans ? "quorate-scan" : "quorate-disk", IsBackground = true }
                    .UnsafeStart();
                _threads++;
            }

            Monitor.Pulse(_queue);
            return _queue.AddLast(work);
        }
    }

    private bool TryRemove(LinkedListNode<Action> place)
    {
        lock (_queue)
        {
            var isQueued = place.List is not null;
            place.List?.Remove(place);
            return isQueued;
        }
    }

    private void Run()
    {
        _isScanning = isForScans;
        while (TryRunNext())
        {
        }
    }

    // A method of its own, so that an idle thread keeps no finished request alive.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryRunNext()
    {
        Action work;
        lock (_queue)
        {
            while (_queue.Count == 0)
            {
                _idle++;
                var wasWoken = Monitor.Wait(_queue, IdleTimeout);
                _idle--;
                if (!wasWoken && _queue.Count == 0)
                {
                    _threads--;
                    return false;
                }
            }

            work = _queue.First!.Value;
            _queue.RemoveFirst();
        }

        work();
        return true;
    }
}
