using System.Diagnostics;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// The work of one client for the thread pool, begun in order. It has one place in the pool's queue, so who
/// brings thousands of pieces at once holds up another client by a millisecond, or by one piece.
/// </summary>
/// <param name="isPaused">While this holds nothing is begun; <see cref="Resume"/> follows when it has ended.</param>
/// <param name="isForReads">Runs on <see cref="ThreadScheduler.Reads"/> instead of the thread pool.</param>
internal sealed class WorkQueue(Func<bool>? isPaused = null, bool isForReads = false) : IThreadPoolWorkItem
{
    // A short piece may leave much for the pool to do.
    private const int PiecesPerTurn = 16;

    private readonly Lock _gate = new();
    private readonly LinkedList<Action> _pieces = [];
    private bool _isQueued;

    /// <summary>Whether nothing waits, as of a moment ago.</summary>
    public bool IsEmpty => _pieces.Count == 0;

    /// <summary>Takes a piece, which must not throw. Never runs it within this call.</summary>
    /// <returns>Its place in the line.</returns>
    public LinkedListNode<Action> Add(Action piece)
    {
        lock (_gate)
        {
            var place = _pieces.AddLast(piece);
            QueueNext();
            return place;
        }
    }

    /// <summary>Takes a piece out, unless it has begun.</summary>
    public void Remove(LinkedListNode<Action>? place)
    {
        lock (_gate)
        {
            place?.List?.Remove(place);
        }
    }

    /// <summary>The pause may be over.</summary>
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

    // A piece may take long, so another thread can go on with the rest meanwhile.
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
