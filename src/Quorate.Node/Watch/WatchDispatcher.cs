using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Tracks each watcher's position and delivers its events. Only the delivery loop of <c>WatchHub</c> uses this class,
/// and it does not hold the hub's lock meanwhile.
/// </summary>
/// <remarks>
/// A watcher is in one of three places, and each step does a bounded amount of work for all three:
/// <list type="number">
/// <item>The synced group, if it is up to date. New changes are read once for the whole group.</item>
/// <item>The catch-up queue. Its events are read separately: from the log while many of the log's changes match the
/// watcher, and then through the key index.</item>
/// <item>The shared scan, if its range has too many keys to read through the key index. One pass over the log serves
/// all such watchers. A watcher that needs a revision which the pass has already read waits for the next pass.</item>
/// </list>
/// A step never waits for the disk. Events that need a disk read become a <see cref="PendingBatch"/>. Their watcher
/// counts as unsynced until the batch is delivered, but it stays in its group unless too much is pending.
/// </remarks>
/// <param name="batchBytesMax">The largest batch of events, unless a single revision is larger.</param>
/// <param name="remove">Removes a watcher from the hub after the dispatcher has cancelled it.</param>
/// <param name="loader">Reads values from disk.</param>
internal sealed class WatchDispatcher(int batchBytesMax, Action<Watcher> remove, BatchLoader loader)
{
    // The most revisions in one batch, as in etcd.
    private const int BatchRevisionsMax = 1000;

    // The most read views that are kept open so that watchers can still read compacted history. Above this limit, the
    // oldest view is released even if a lagging watcher needs it, but not if the up-to-date watchers do.
    private const int RetainedViewsMax = 64;

    // The number of pending batches is limited, because each may keep a read view open.
    private const int PendingBatchesMax = 64;

    private readonly EventCollector _collector = new(batchBytesMax);
    private readonly WatcherGroup _synced = new();
    private readonly CatchUpQueue _queue = new();
    private readonly LinkedList<Watcher> _behind = new();
    private WatcherGroup _scan = new();
    private WatcherGroup _nextScan = new();

    /// <summary>Compacted history that watchers may still read.</summary>
    public RetainedHistory History { get; } = new(loader.Release);

    /// <summary>The next revision to deliver to the synced (up-to-date) watchers.</summary>
    public long Next => _synced.Next;

    /// <summary>How many watchers are not synced.</summary>
    public int BehindCount => _behind.Count;

    /// <summary>
    /// Starts delivery to a new watcher. <paramref name="addedAt"/> is the store's revision when it was created.
    /// </summary>
    public void Add(Watcher watcher, long addedAt)
    {
        // An empty group needs no earlier revision, so it can skip ahead.
        if (_synced.Watchers.Count == 0)
        {
            _synced.Next = Math.Max(_synced.Next, addedAt + 1);
        }

        // Without a start revision, a watch begins after its creation. OldestAllowed is the compact revision of its
        // keys at that time.
        watcher.Next = watcher.Query.From > 0 ? watcher.Query.From : addedAt + 1;
        if (watcher.Next < watcher.OldestAllowed)
        {
            CancelCompacted(watcher, new Revision(watcher.OldestAllowed));
            return;
        }

        AssignToGroupOrQueue(watcher);
    }

    /// <summary>Removes a watcher from its group or the catch-up queue, and drops its pending events.</summary>
    public void Remove(Watcher watcher)
    {
        watcher.Index?.Remove(watcher);
        CatchUpQueue.Remove(watcher);
        watcher.Pending = null;
        SetBehind(watcher, isBehind: false);
    }

    /// <summary>
    /// Called when the values for a batch of events have been read from disk. Delivers the ready batches of the batch's
    /// watcher, in order.
    /// </summary>
    public void OnLoaded(PendingBatch loaded)
    {
        var watcher = loaded.Watcher;
        loaded.IsReady = true;

        // A stream's catch-up reads are limited, so the end of this one may let another of its watchers continue.
        if (loaded.IsCatchUp)
        {
            _queue.EndLoading(watcher.OwnerState);
        }

        while (watcher.Pending is [{ IsReady: true } batch, ..] pending)
        {
            pending.RemoveAt(0);
            watcher.Failure = batch.Failure;
            var isDelivered = watcher.IsActive && TryDeliver(watcher, batch.Events, batch.Next);
            if (!isDelivered)
            {
                Remove(watcher);
                RequeueOrCancel(watcher);
                return;
            }

            batch.AfterDelivery.ForEach(static action => action());
        }

        if (watcher.Pending is [])
        {
            watcher.Pending = null;

            // A watcher without an index belongs to no group, because it was waiting for these batches.
            if (watcher.Index is null)
            {
                AssignToGroupOrQueue(watcher);
            }
            else if (watcher.Index == _synced.Watchers)
            {
                SetBehind(watcher, isBehind: false);
            }
        }
    }

    /// <summary>Resumes delivery to the watchers of a stream (their owner) that can accept events again.</summary>
    public void Resume(OwnerState owner) => _queue.Unblock(owner);

    /// <summary>Does a bounded amount of event delivery. Returns false if there was nothing to do.</summary>
    public bool Step(ReadView latest)
    {
        var worked = StepSynced(latest);
        worked |= StepQueue(latest);
        return StepScan(latest) || worked;
    }

    /// <summary>
    /// Releases the compacted history that was kept for watchers, once none needs it. Lagging watchers can keep it only
    /// for a grace period.
    /// </summary>
    public void TrimHistory(long now) => History.Trim((view, expiresAt) =>
        _synced.Next <= view.CompactRevision.Value
        || (now < expiresAt && History.Count <= RetainedViewsMax && _behind.Any(watcher =>
            PositionOf(watcher) >= watcher.Query.HistoryStartIn(view)
            && PositionOf(watcher) <= watcher.Query.FloorIn(view))));

    private long PositionOf(Watcher watcher)
    {
        if (watcher.Pending is [var oldest, ..])
        {
            return oldest.Events[0].Revision;
        }

        var isInScan = watcher.Index == _scan.Watchers;
        return isInScan ? Math.Max(watcher.Next, _scan.Next) : watcher.Next;
    }

    private bool StepSynced(ReadView latest)
    {
        var last = latest.Revision.Value;
        if (_synced.Watchers.Count == 0 || _synced.Next > last)
        {
            _synced.Next = Math.Max(_synced.Next, last + 1);
            return false;
        }

        if (!TryAdvance(_synced, latest, last))
        {
            // After a snapshot install, the revision that the up-to-date watchers need next is already compacted.
            // Handle each watcher separately, because one that starts at a future revision may have missed nothing.
            var missed = _synced.Next;
            _synced.Next = last + 1;
            ReassignWatchers(_synced, missed);
        }

        return true;
    }

    private bool StepQueue(ReadView latest)
    {
        var budget = _collector.WorkMax;
        while (budget > 0 && _queue.Dequeue() is { } watcher)
        {
            budget--;
            CatchUp(watcher, latest, ref budget);
        }

        return budget < _collector.WorkMax;
    }

    private bool StepScan(ReadView latest)
    {
        if (_scan.Watchers.Count == 0)
        {
            if (_nextScan.Watchers.Count == 0)
            {
                return false;
            }

            (_scan, _nextScan) = (_nextScan, _scan);
        }

        // The shared scan ends when its history is compacted, or when it reaches the up-to-date watchers.
        var hasAdvanced = TryAdvance(_scan, latest, last: _synced.Next - 1);
        if (!hasAdvanced || _scan.Next == _synced.Next)
        {
            ReassignWatchers(_scan, _scan.Next);
        }

        return true;
    }

    // Reads the next changes for a group of watchers. Returns false if the group's next revision has been compacted.
    private bool TryAdvance(WatcherGroup group, ReadView latest, long last)
    {
        if (History.Find(latest, group.Next) is not { } history)
        {
            return false;
        }

        var (view, oldest) = history;
        List<Watcher> recipients = [];
        using var changes = ChangeReader.OfLog(view, group.Next, oldest);
        group.Next = _collector.Collect(changes, Math.Min(last, view.Revision.Value), group.Watchers, recipients);
        foreach (var watcher in recipients)
        {
            // A watcher leaves the group if too many of its events are pending, or if they cannot be delivered.
            // OnLoaded assigns the former again once its pending events are delivered.
            if (TryDefer(watcher, view, group.Next))
            {
                if (IsBacklogged(watcher))
                {
                    group.Watchers.Remove(watcher);
                }
            }
            else if (!TryDeliver(watcher, watcher.TakeCollected(), group.Next))
            {
                group.Watchers.Remove(watcher);
                RequeueOrCancel(watcher);
            }
        }

        return true;
    }

    // Queues a watcher's collected events if they must wait for a disk read or for earlier events. Returns false if
    // they can be delivered at once.
    private bool TryDefer(Watcher watcher, ReadView view, long next)
    {
        var needsDiskRead = watcher.CollectedDiskReads > 0;
        var mustWait = needsDiskRead || watcher.Pending is not null;
        if (!mustWait || watcher.Collected is not { Count: > 0 })
        {
            return false;
        }

        var batch = new PendingBatch(watcher, watcher.TakeCollected()!, next) { IsReady = !needsDiskRead };
        watcher.Pending ??= [];
        watcher.Pending.Add(batch);
        watcher.Next = next;
        SetBehind(watcher, isBehind: true);
        if (needsDiskRead)
        {
            watcher.OwnerState.IsLoading |= batch.IsCatchUp;
            loader.Add(batch, view);
        }

        return true;
    }

    private bool IsBacklogged(Watcher watcher) => watcher.HasOverflowed || watcher.Pending!.Count >= PendingBatchesMax
        || watcher.Pending.Sum(static batch => batch.Bytes) >= batchBytesMax;

    private void ReassignWatchers(WatcherGroup group, long position)
    {
        foreach (var watcher in group.Watchers.TakeAll())
        {
            watcher.Next = Math.Max(watcher.Next, position);
            AssignToGroupOrQueue(watcher);
        }
    }

    // Reads and delivers the next events of one watcher from the catch-up queue, then decides where it goes next.
    private void CatchUp(Watcher watcher, ReadView latest, ref int budget)
    {
        // If the revision is compacted only for other keys, the watcher cannot join a scan, which needs all of them.
        var intact = History.Find(latest, watcher.Next);
        var history = intact ?? History.Find(latest, watcher.Next, watcher.Query);
        if (history is null)
        {
            CancelCompacted(watcher, new Revision(watcher.Query.FloorIn(latest)));
            return;
        }

        var (view, oldest) = history.Value;
        oldest = Math.Max(oldest, watcher.OldestAllowed);
        var hasGaps = intact is null;
        watcher.IsSparse |= hasGaps;
        using var changes = OpenChanges(watcher, view, oldest, hasGaps, ref budget);
        if (changes is null)
        {
            JoinScan(watcher);
            return;
        }

        var next = _collector.Collect(changes, Math.Min(_synced.Next - 1, view.Revision.Value), watcher, ref budget);
        var isDeferred = TryDefer(watcher, view, next);
        var isDelivered = !isDeferred && TryDeliver(watcher, watcher.TakeCollected(), next);
        if (isDeferred || isDelivered)
        {
            watcher.Next = next;
            AssignToGroupOrQueue(watcher);
        }
        else
        {
            RequeueOrCancel(watcher);
        }
    }

    // Returns null if the watcher should join the shared scan instead.
    private ChangeReader? OpenChanges(Watcher watcher, ReadView view, long oldest, bool hasGaps, ref int budget)
    {
        // A watcher is sparse if most changes are outside its key range, so that the key index is the cheaper way. The
        // history has gaps if other keys are compacted further, which rules out the shared scan.
        if (!watcher.IsSparse)
        {
            return ChangeReader.OfLog(view, watcher.Next, oldest);
        }

        if (ReadThroughIndex(watcher, view, ref budget) is { } indexed)
        {
            return indexed;
        }

        return hasGaps ? ChangeReader.OfLogWithGaps(view, watcher.Next, oldest) : null;
    }

    private ChangeReader? ReadThroughIndex(Watcher watcher, ReadView view, ref int budget)
    {
        // Skip the key index if a watcher of the same range is already in a shared log scan. That watcher is there
        // because the range has too many keys to read through the index.
        var query = watcher.Query;
        if (_scan.Watchers.Contains(query) || _nextScan.Watchers.Contains(query))
        {
            return null;
        }

        var left = _collector.WorkMax;
        var changes = ChangeReader.OfRange(view, query.Key.Span, query.RangeEnd.Span, watcher.Next, ref left);
        budget -= _collector.WorkMax - left;
        return changes;
    }

    private void JoinScan(Watcher watcher)
    {
        watcher.IsSparse = false;

        // Join the running scan unless it has passed the watcher's next revision. Otherwise wait for the next scan.
        if (_scan.Watchers.Count > 0 && watcher.Next >= _scan.Next)
        {
            _scan.Watchers.Add(watcher);
            return;
        }

        _nextScan.Next = _nextScan.Watchers.Count == 0 ? watcher.Next : Math.Min(_nextScan.Next, watcher.Next);
        _nextScan.Watchers.Add(watcher);
    }

    // Delivers a watcher's events for the revisions below "next" to its stream, in batches. If the stream rejects a
    // batch, returns false, and the watcher later resumes at that batch's first revision. Also returns false if the
    // watcher has failed or its events exceed its size limit.
    private bool TryDeliver(Watcher watcher, List<WatchEvent>? events, long next)
    {
        if (watcher.Failure is not null)
        {
            return false;
        }

        for (var start = 0; start < events?.Count;)
        {
            // Events that exceed the watcher's limit are not split, because offering them only cancels the watcher.
            var end = watcher.HasOverflowed ? events.Count : FindBatchEnd(watcher, events, start);
            var upTo = (end < events.Count ? events[end].Kv.ModRevision.Value : next) - 1;
            var batch = end - start == events.Count ? events : events[start..end];
            if (!TryOffer(watcher, batch, new Revision(upTo)))
            {
                watcher.OwnerState.IsBlocked = true;
                watcher.Next = events[start].Kv.ModRevision.Value;
                return false;
            }

            start = end;
        }

        return !watcher.HasOverflowed;
    }

    private static bool TryOffer(Watcher watcher, List<WatchEvent> batch, Revision upTo)
    {
        lock (watcher.Gate)
        {
            if (!watcher.IsActive)
            {
                // The events of a cancelled watcher are dropped, and must not be offered again.
                return true;
            }

            // If the watcher's events exceed its size limit (HasOverflowed), offer them even to a stream whose buffer
            // is full. The offer is what makes the stream cancel that watcher.
            var mayOffer = !watcher.OwnerState.IsBlocked || watcher.HasOverflowed;
            return mayOffer && watcher.Owner.TryTake(watcher, batch, upTo);
        }
    }

    // Finds where the next batch of events ends. A revision is never split between batches.
    private int FindBatchEnd(Watcher watcher, List<WatchEvent> events, int start)
    {
        var bytes = 0L;
        var revisions = 0;
        var revisionStart = start;
        for (var at = start; at < events.Count; at++)
        {
            if (at == start || events[at].Kv.ModRevision != events[at - 1].Kv.ModRevision)
            {
                revisionStart = at;
                revisions++;
            }

            bytes += events[at].SizeFor(watcher);
            if (revisions > 1 && (bytes > batchBytesMax || revisions > BatchRevisionsMax))
            {
                return revisionStart;
            }
        }

        return events.Count;
    }

    // Adds an unassigned watcher to the synced group if it is up to date, and otherwise to the catch-up queue.
    private void AssignToGroupOrQueue(Watcher watcher)
    {
        var isCurrent = watcher.Next >= _synced.Next;
        SetBehind(watcher, isBehind: !isCurrent || watcher.Pending is not null);
        if (watcher.Pending is not null && (!isCurrent || IsBacklogged(watcher)))
        {
            // The watcher is added to a group or queue once its pending batches have been delivered.
            return;
        }

        if (!isCurrent)
        {
            _queue.Enqueue(watcher);
        }
        else
        {
            watcher.IsSparse = false;
            _synced.Watchers.Add(watcher);
        }
    }

    private void SetBehind(Watcher watcher, bool isBehind)
    {
        if (isBehind && watcher.BehindNode is null)
        {
            watcher.BehindNode = _behind.AddLast(watcher);
            watcher.OwnerState.Behind++;
        }
        else if (!isBehind && watcher.BehindNode is { } node)
        {
            _behind.Remove(node);
            watcher.BehindNode = null;
            watcher.OwnerState.Behind--;
        }
    }

    private void RequeueOrCancel(Watcher watcher)
    {
        if (watcher.Failure is { } failure)
        {
            Cancel(watcher, () => watcher.Owner.Failed(watcher, failure.At, failure.Cause));
        }
        else if (watcher.HasOverflowed)
        {
            Drop(watcher);
        }
        else
        {
            AssignToGroupOrQueue(watcher);
        }
    }

    private void CancelCompacted(Watcher watcher, Revision oldest) =>
        Cancel(watcher, () => watcher.Owner.Compacted(watcher, oldest));

    private void Cancel(Watcher watcher, Action notify)
    {
        lock (watcher.Gate)
        {
            if (watcher.IsActive)
            {
                notify();
            }
        }

        Drop(watcher);
    }

    private void Drop(Watcher watcher)
    {
        Remove(watcher);
        remove(watcher);
    }
}

/// <summary>Watchers whose changes are read together, from the same next revision.</summary>
internal sealed class WatcherGroup
{
    /// <summary>The watchers.</summary>
    public WatcherIndex Watchers { get; } = new();

    /// <summary>The next revision to read for this group's watchers.</summary>
    public long Next { get; set; }
}
