namespace Quorate.Node;

/// <summary>
/// Queues the watchers that need to catch up. It serves their owners (watch streams) round-robin, and likewise the
/// watchers within each owner. A blocked owner costs nothing, however many watchers it has.
/// </summary>
internal sealed class CatchUpQueue
{
    private readonly Queue<OwnerState> _owners = new();

    /// <summary>Adds a watcher to the end of its watch stream's queue.</summary>
    public void Enqueue(Watcher watcher)
    {
        watcher.QueueNode = watcher.OwnerState.Queue.AddLast(watcher);
        Schedule(watcher.OwnerState);
    }

    /// <summary>Removes a watcher if it is queued.</summary>
    public static void Remove(Watcher watcher)
    {
        watcher.QueueNode?.List!.Remove(watcher.QueueNode);
        watcher.QueueNode = null;
    }

    /// <summary>
    /// Called when a watch stream accepts events again, so that its watchers can continue to catch up.
    /// </summary>
    public void Unblock(OwnerState owner)
    {
        owner.IsBlocked = false;
        Schedule(owner);
    }

    /// <summary>
    /// Lets a watch stream's watchers continue to catch up, after the values they waited for have been read from disk.
    /// </summary>
    public void EndLoading(OwnerState owner)
    {
        owner.IsLoading = false;
        Schedule(owner);
    }

    /// <summary>
    /// Takes the next watcher whose stream is neither blocked nor waiting for the disk; null if there is none.
    /// </summary>
    public Watcher? Dequeue()
    {
        while (_owners.TryDequeue(out var owner))
        {
            owner.IsScheduled = false;
            if (owner is { IsBlocked: false, IsLoading: false, Queue.First.Value: var watcher })
            {
                Remove(watcher);
                Schedule(owner);
                return watcher;
            }
        }

        return null;
    }

    private void Schedule(OwnerState owner)
    {
        if (owner is { IsScheduled: false, IsBlocked: false, IsLoading: false, Queue.Count: > 0 })
        {
            owner.IsScheduled = true;
            _owners.Enqueue(owner);
        }
    }
}

/// <summary>
/// The state that <c>WatchHub</c> keeps for one watch stream (an <see cref="IWatchOwner"/>). Only the watch delivery
/// loop uses it, except where noted.
/// </summary>
internal sealed class OwnerState
{
    /// <summary>The number of watchers on this stream. Guarded by the <c>WatchHub</c> lock.</summary>
    public int Watchers { get; set; }

    /// <summary>
    /// The iteration of the watch delivery loop that will register this stream's newest watcher. A progress request for
    /// the whole stream is deferred until then. Guarded by the <c>WatchHub</c> lock.
    /// </summary>
    public long NewestWatcherStep { get; set; }

    /// <summary>How many of this stream's watchers need to catch up.</summary>
    public int Behind { get; set; }

    /// <summary>Whether delivery is paused because the owner (a watch stream) could not accept more events.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>
    /// Whether values are being read from disk for one of this stream's watchers. Its other lagging watchers wait
    /// meanwhile, which limits memory use.
    /// </summary>
    public bool IsLoading { get; set; }

    /// <summary>Whether this stream is currently queued in the <see cref="CatchUpQueue"/>.</summary>
    public bool IsScheduled { get; set; }

    /// <summary>This stream's watchers that are waiting to catch up.</summary>
    public LinkedList<Watcher> Queue { get; } = new();
}
