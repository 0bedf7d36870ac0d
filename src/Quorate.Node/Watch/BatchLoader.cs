using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Reads the values of watch events from disk, so that the watch delivery loop never has to. Watchers are served
/// round-robin, a few events at a time, so that one watcher's large batch does not hold up the others. Each watcher's
/// oldest batch is loaded first. Any number of threads may call <see cref="Pump"/>.
/// </summary>
/// <param name="loaded">Called on the reading thread with each batch that is complete or has failed.</param>
internal sealed class BatchLoader(Action<PendingBatch> loaded)
{
    private const int EventsPerTurn = 4;

    private readonly Lock _gate = new();
    private readonly Queue<Watcher> _turns = new();
    private readonly Dictionary<Watcher, PriorityQueue<(PendingBatch, ReadView), long>> _batches = [];

    // The number of references to each read view beyond the first. Each queued batch adds one.
    private readonly Dictionary<ReadView, int> _sharers = [];
    private bool _isClosed;

    /// <summary>Called when there is a batch to load.</summary>
    public Action? Signal { get; set; }

    /// <summary>
    /// Queues a batch of watch events whose values must be read from disk. The view stays open until they are read.
    /// </summary>
    public void Add(PendingBatch batch, ReadView view)
    {
        lock (_gate)
        {
            _sharers[view] = _sharers.GetValueOrDefault(view) + 1;
            Enqueue(batch, view);
        }

        Signal?.Invoke();
    }

    /// <summary>Releases one reference to a view, and disposes the view if that was the last.</summary>
    public void Release(ReadView view)
    {
        lock (_gate)
        {
            if (_sharers.Remove(view, out var sharers))
            {
                if (sharers > 1)
                {
                    _sharers[view] = sharers - 1;
                }

                return;
            }
        }

        view.Dispose();
    }

    /// <summary>
    /// Runs up to <paramref name="max"/> steps, each of which loads the values of a few events for one watcher. Returns
    /// the number of steps that ran.
    /// </summary>
    public int Pump(int max)
    {
        var done = 0;
        for (; done < max; done++)
        {
            if (Dequeue() is not { } next)
            {
                break;
            }

            var (batch, view) = next;
            var isRequeued = false;
            try
            {
                if (batch.Watcher.IsActive)
                {
                    var hasMore = batch.Load(EventsPerTurn);
                    isRequeued = hasMore && TryRequeue(batch, view);
                }
            }
            finally
            {
                if (!isRequeued)
                {
                    Release(view);
                }
            }

            if (!isRequeued)
            {
                loaded(batch);
            }
        }

        return done;
    }

    /// <summary>Drops all batches. None may be added afterwards.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        while (Dequeue() is { } dropped)
        {
            Release(dropped.View);
        }
    }

    private void Enqueue(PendingBatch batch, ReadView view)
    {
        if (!_batches.TryGetValue(batch.Watcher, out var batches))
        {
            _batches[batch.Watcher] = batches = new();
            _turns.Enqueue(batch.Watcher);
        }

        batches.Enqueue((batch, view), batch.Next);
    }

    private (PendingBatch Batch, ReadView View)? Dequeue()
    {
        lock (_gate)
        {
            if (!_turns.TryDequeue(out var watcher))
            {
                return null;
            }

            var batches = _batches[watcher];
            if (batches.Count > 1)
            {
                _turns.Enqueue(watcher);
            }
            else
            {
                _batches.Remove(watcher);
            }

            return batches.Dequeue();
        }
    }

    private bool TryRequeue(PendingBatch batch, ReadView view)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                Enqueue(batch, view);
            }

            return !_isClosed;
        }
    }
}
