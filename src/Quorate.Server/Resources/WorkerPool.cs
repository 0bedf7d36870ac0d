using System.Runtime.CompilerServices;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// A bounded set of threads for work that is too slow for the .NET thread pool. Work starts in the order in which it
/// was queued. Threads start on demand and exit when idle. Thread-safe.
/// </summary>
/// <param name="name">The name of its threads.</param>
/// <param name="threadsMax">How many items may run at once.</param>
internal sealed class WorkerPool(string name, int threadsMax)
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);

    [ThreadStatic]
    private static WorkerPool? _current;

    // The queue, which is also the lock. It needs no limit, because each item belongs to a request or connection, and
    // those are limited.
    private readonly LinkedList<Action> _queue = [];
    private int _threads;
    private int _idle;

    /// <summary>The pool that the calling thread belongs to, if any.</summary>
    public static WorkerPool? Current => _current;

    /// <summary>
    /// Whether <see cref="ReadPacing.Yield"/> has an effect on this pool's threads. Reads call that method to give up
    /// the CPU, so that they do not delay lease renewals.
    /// </summary>
    public bool IsPaced { get; init; }

    /// <summary>Queues work, which must not throw, and returns its place in the queue.</summary>
    public LinkedListNode<Action> Queue(Action work)
    {
        lock (_queue)
        {
            if (_queue.Count >= _idle && _threads < threadsMax)
            {
                new Thread(Run) { Name = name, IsBackground = true }.UnsafeStart();
                _threads++;
            }

            Monitor.Pulse(_queue);
            return _queue.AddLast(work);
        }
    }

    /// <summary>Removes work from the queue; false if it has started.</summary>
    public bool TryRemove(LinkedListNode<Action> place)
    {
        lock (_queue)
        {
            var isQueued = place.List is not null;
            place.List?.Remove(place);
            return isQueued;
        }
    }

    /// <summary>Removes work from the queue. If it is queued several times, only the first is removed.</summary>
    public void RemoveOne(Action work)
    {
        lock (_queue)
        {
            _queue.Remove(work);
        }
    }

    private void Run()
    {
        _current = this;
        SegmentFile.WaitForRepairsOnThisThread();
        while (TryRunNext())
        {
        }
    }

    // This is a separate method so that an idle thread's stack holds no reference to a finished request.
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
