using System.Diagnostics;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Starts one client's work items in order on the thread pool. This whole queue takes only one entry in the pool's
/// queue, so a client with thousands of items cannot crowd out other clients. It delays them by only a millisecond, or
/// by the duration of one item if that is longer.
/// </summary>
/// <param name="isPaused">No item starts while this is true. Call <see cref="Resume"/> when it changes.</param>
/// <param name="isForReads">Runs on <see cref="ThreadScheduler.Reads"/> instead of the thread pool.</param>
internal sealed class WorkQueue(Func<bool>? isPaused = null, bool isForReads = false) : IThreadPoolWorkItem
{
    // The most items to run before giving up the thread. A time limit alone is not enough, because a short item may
    // queue a lot of further work.
    private const int PiecesPerTurn = 16;

    private readonly Lock _gate = new();
    private readonly LinkedList<Action> _pieces = [];
    private bool _isQueued;

    /// <summary>Whether the queue is empty. The result may be slightly stale.</summary>
    public bool IsEmpty => _pieces.Count == 0;

    /// <summary>Queues an item, which must not throw. It never runs within this call.</summary>
    /// <returns>A handle for <see cref="Remove"/>.</returns>
    public LinkedListNode<Action> Add(Action piece)
    {
        lock (_gate)
        {
            var place = _pieces.AddLast(piece);
            QueueNext();
            return place;
        }
    }

    /// <summary>Removes an item, unless it has started.</summary>
    public void Remove(LinkedListNode<Action>? place)
    {
        lock (_gate)
        {
            place?.List?.Remove(place);
        }
    }

    /// <summary>Schedules the queue again if it is no longer paused.</summary>
    public void Resume()
    {
        lock (_gate)
        {
            QueueNext();
        }
    }

    /// <inheritdoc/>
    void IThreadPoolWorkItem.Execute()
    {
        var since = Stopwatch.GetTimestamp();
        for (var done = 0; done < PiecesPerTurn && Take(isFirst: done == 0) is { } piece; done++)
        {
            piece();
            if (Burst.IsSliceOver(since))
            {
                return;
            }
        }
    }

    private bool MayGoOn => _pieces.Count > 0 && isPaused?.Invoke() != true;

    // Dequeues the next item. That item may run for a long time, so the queue is scheduled again to let another thread
    // run the remaining items.
    private Action? Take(bool isFirst)
    {
        lock (_gate)
        {
            _isQueued &= !isFirst;
            if (!MayGoOn)
            {
                return null;
            }

            var piece = _pieces.First!.Value;
            _pieces.RemoveFirst();
            QueueNext();
            return piece;
        }
    }

    private void QueueNext()
    {
        if (!_isQueued && MayGoOn)
        {
            _isQueued = true;
            if (isForReads)
            {
                ThreadScheduler.Reads.Queue(((IThreadPoolWorkItem)this).Execute);
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }
}
