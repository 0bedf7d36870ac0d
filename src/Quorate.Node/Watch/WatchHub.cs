using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Delivers changes to watchers by reading the store's own history. There is no queue of events, so a slow watcher
/// costs no memory, delays no other watcher, and resumes where it was.
/// </summary>
/// <remarks>
/// Thread-safe. It has no thread of its own: it signals when there may be work, and its host then calls
/// <see cref="Pump"/>. The other methods only queue requests for that call, which reads and delivers without the hub's
/// lock.
/// </remarks>
public sealed class WatchHub
{
    // How often the delivery loop checks whether watchers that are behind still need compacted history.
    private const int TrimTicks = 10;

    // The most read views that are kept open so that lagging watchers can read compacted history. This safety limit is
    // reached only if the delivery loop has stopped running.
    private const int RetainedViewsMax = 1024;

    // A progress request may have to wait for a pending batch of events to be delivered. This is how many requests may
    // wait for one batch. Further requests are dropped without a response.
    private const int DeferredRequestsMax = 16;

    private readonly Lock _gate = new();
    private readonly Lock _pumpGate = new();
    private readonly Func<ReadView> _openView;
    private readonly CancellationTokenSource _ended = new();
    private readonly WatchDispatcher _dispatcher;
    private readonly Dictionary<IWatchOwner, OwnerState> _owners = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<ProgressRequest> _progressRequests = new();
    private readonly List<(ReadView View, long ExpiresAt)> _arrivedViews = [];
    private List<Action> _requests = [];
    private long _steps;
    private long _ticks;
    private long _trimmedAt;
    private HistoryFloors _floorsSeen;

    // No watcher needs an earlier revision than this.
    private long _neededFrom;
    private int _behindCount;
    private bool _isPumping;
    private bool _isClosed;
    private volatile int _count;
    private volatile int _retainedCount;
    private TaskCompletionSource _nextSnapshot = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="openView">Opens a read view of the member's current store.</param>
    /// <param name="stepBytes">How many bytes of events to read and deliver at a time.</param>
    public WatchHub(Func<ReadView> openView, int stepBytes)
    {
        _openView = openView;
        Loader = new BatchLoader(OnLoaded);
        _dispatcher = new WatchDispatcher(stepBytes, Remove, Loader);
    }

    /// <summary>Cancelled when the member stops delivering watch events for good.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>Completes when a snapshot next replaces the state.</summary>
    public Task NextSnapshot => Volatile.Read(ref _nextSnapshot).Task;

    /// <summary>Called when there may be work for <see cref="Pump"/>.</summary>
    public Action? Signal { get; set; }

    /// <summary>
    /// How many ticks compacted history stays readable for lagging watchers. If this is not 0, the apply loop must call
    /// <see cref="Compacted"/> after each compaction.
    /// </summary>
    internal int GraceTicks { get; init; }

    /// <summary>
    /// Reads the values of watch events from disk. If the host provides no reader threads, <see cref="Pump"/> does
    /// these reads between its delivery steps.
    /// </summary>
    internal BatchLoader Loader { get; }

    /// <summary>How many watchers there are, and how many of them are catching up.</summary>
    public (int All, int Behind) Count()
    {
        lock (_gate)
        {
            return (_count, Math.Min(_behindCount, _count));
        }
    }

    /// <summary>
    /// Called by the apply loop when the store has a new revision. Does nothing if there are no watchers.
    /// </summary>
    public void Moved()
    {
        if (_count > 0)
        {
            Signal?.Invoke();
        }
    }

    /// <summary>Called by the apply loop after a snapshot has replaced the store.</summary>
    public void SnapshotInstalled()
    {
        Interlocked.Exchange(ref _nextSnapshot, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        Moved();
    }

    /// <summary>Adds a watcher. Its watch stream is notified of the creation before it gets any events.</summary>
    /// <exception cref="ObjectDisposedException">The member has ended.</exception>
    public void Add(Watcher watcher) => ObjectDisposedException.ThrowIf(!TryAdd(watcher), this);

    /// <summary>Removes a watcher. It receives nothing after this returns.</summary>
    public void Remove(Watcher watcher)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        lock (watcher.Gate)
        {
            if (!watcher.IsActive)
            {
                return;
            }

            watcher.IsActive = false;
        }

        lock (_gate)
        {
            _count--;
            if (--watcher.OwnerState.Watchers == 0)
            {
                _owners.Remove(watcher.Owner);
            }

            Request(() => _dispatcher.Remove(watcher));
        }

        Signal?.Invoke();
    }

    /// <summary>Resumes delivery to a watch stream that had rejected events because its buffer was full.</summary>
    public void Resume(IWatchOwner owner)
    {
        lock (_gate)
        {
            if (_owners.TryGetValue(owner, out var state))
            {
                Request(() => _dispatcher.Resume(state));
            }
        }

        Signal?.Invoke();
    }

    /// <summary>
    /// Requests a progress notification, which is sent once delivery has reached the store's current revision. If one
    /// of the watchers is still behind at that point, the request may be dropped.
    /// </summary>
    /// <param name="owner">The watch stream to notify.</param>
    /// <param name="watchers">The watchers that the request covers: one, or all of the stream's.</param>
    /// <param name="about">The watcher that the notification is for; null for the whole stream.</param>
    public void Ask(IWatchOwner owner, IReadOnlyList<Watcher> watchers, Watcher? about)
    {
        lock (_gate)
        {
            if (_isClosed || watchers.Count == 0)
            {
                return;
            }

            using var view = _openView();
            var request = new ProgressRequest(owner, watchers, about, view.Revision.Value);
            Request(() => _progressRequests.Enqueue(request));
        }

        Signal?.Invoke();
    }

    /// <summary>
    /// Runs the delivery loop until it is idle, for at most <paramref name="max"/> steps. Returns the number of steps
    /// that did work.
    /// </summary>
    public int Pump(int max)
    {
        var done = 0;
        lock (_pumpGate)
        {
            while (done < max)
            {
                var hasWorked = PumpOne();
                if (Loader.Signal is null)
                {
                    // The loader has no thread to wake, so its work is done here.
                    hasWorked |= Loader.Pump(int.MaxValue) > 0;
                }

                if (!hasWorked)
                {
                    break;
                }

                done++;
            }
        }

        return done;
    }

    /// <summary>Stops delivery to all watchers. The state machine may be disposed afterwards.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            ReleaseIfClosed();
        }

        // Cancel asynchronously. Otherwise the waiting calls would continue on this thread.
        _ = _ended.CancelAsync();
    }

    /// <summary>Like <see cref="Add"/>, but returns false instead of throwing after <c>Close</c>.</summary>
    internal bool TryAdd(Watcher watcher)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        lock (_gate)
        {
            if (_isClosed)
            {
                return false;
            }

            // Read the current revision and queue the registration under one lock. Otherwise the delivery loop could
            // process a later revision before it knows about this watcher.
            using var view = _openView();
            var addedAt = view.Revision;
            if (!_owners.TryGetValue(watcher.Owner, out var owner))
            {
                owner = new();
                _owners[watcher.Owner] = owner;
            }

            owner.Watchers++;
            owner.NewestWatcherStep = _steps + 1;
            var oldestAllowed = watcher.Query.FloorIn(view);
            watcher.OwnerState = owner;
            watcher.OldestAllowed = oldestAllowed;
            watcher.IsActive = true;
            _count++;
            _neededFrom = 0;
            watcher.Owner.Added(watcher, addedAt);
            Request(() => _dispatcher.Add(watcher, addedAt.Value));
        }

        Signal?.Invoke();
        return true;
    }

    /// <summary>
    /// Keeps newly compacted history readable for lagging watchers. The apply loop calls this after a compaction,
    /// before it reclaims any of the space.
    /// </summary>
    internal void Compacted()
    {
        lock (_gate)
        {
            RetainHistory();
        }
    }

    /// <summary>Advances time by one tick.</summary>
    internal void Tick()
    {
        if (Interlocked.Increment(ref _ticks) % TrimTicks == 0 && _retainedCount > 0)
        {
            Signal?.Invoke();
        }
    }

    private void OnLoaded(PendingBatch batch)
    {
        lock (_gate)
        {
            Request(() => _dispatcher.OnLoaded(batch));
        }

        Signal?.Invoke();
    }

    private void Request(Action request)
    {
        if (!_isClosed)
        {
            _requests.Add(request);
        }
    }

    private void RetainHistory()
    {
        if (_isClosed || _count == 0 || GraceTicks == 0)
        {
            return;
        }

        var view = _openView();
        var floors = view.Root.Floors;

        // A compaction can stay below that of one prefix, and still discard what a lagging watcher needs.
        // _neededFrom is 0 while a watcher is new or lagging, and so may need any revision.
        var isNeeded = floors != _floorsSeen && floors.Compact >= _neededFrom
            && (floors.Compact > view.HistoryStart || _neededFrom == 0);
        _floorsSeen = floors;
        if (!isNeeded || _retainedCount >= RetainedViewsMax)
        {
            view.Dispose();
            return;
        }

        var expiresAt = Interlocked.Read(ref _ticks) + GraceTicks;
        _retainedCount++;
        _arrivedViews.Add((view, expiresAt));
    }

    // Runs the queued requests and one delivery step on the latest view. Returns whether there was any work.
    private bool PumpOne()
    {
        ReadView view;
        List<Action> requests;
        lock (_gate)
        {
            if (_isClosed || (_count == 0 && _requests.Count == 0 && _retainedCount == 0))
            {
                return false;
            }

            view = _openView();
            if (view.Root.IsUnloaded)
            {
                // The store cannot be read while a snapshot is being installed. Delivery resumes after the
                // installation.
                view.Dispose();
                return false;
            }

            if (view.Root.Floors != _floorsSeen)
            {
                // The apply loop has compacted the store but has not called Compacted yet. Retain the compacted history
                // for lagging watchers now.
                RetainHistory();
            }

            _arrivedViews.ForEach(arrived => _dispatcher.History.Add(arrived.View, arrived.ExpiresAt));
            _arrivedViews.Clear();
            requests = _requests;
            _requests = [];
            _isPumping = true;
            _steps++;
        }

        try
        {
            requests.ForEach(static request => request());
            var worked = _dispatcher.Step(view);
            ServeProgressRequests();
            TrimHistory();
            return worked || requests.Count > 0;
        }
        finally
        {
            Loader.Release(view);
            EndStep();
        }
    }

    private void ServeProgressRequests()
    {
        var next = _dispatcher.Next;
        while (_progressRequests.TryPeek(out var request) && request.At < next)
        {
            _progressRequests.Dequeue();
            if (request.Watchers.All(watcher => !watcher.IsBehind && watcher.Query.From < next))
            {
                SendProgress(request, new Revision(next - 1));
            }
            else if (request.Watchers.FirstOrDefault(static watcher => watcher.IsBehind)?.Pending
                is [.., { AfterDelivery.Count: < DeferredRequestsMax } newest])
            {
                // The lagging watcher waits for a disk read, so try again afterwards. Any other request is dropped.
                newest.AfterDelivery.Add(() => _progressRequests.Enqueue(request));
            }
        }
    }

    // Answers a progress request with the revision that delivery has reached. A notification for a whole stream
    // promises that all of its watchers have reached that revision. Check and send under one lock, so that a new
    // watcher, which may be behind, cannot be added in between.
    private void SendProgress(ProgressRequest request, Revision reached)
    {
        lock (_gate)
        {
            if (!_owners.TryGetValue(request.Owner, out var owner))
            {
                return;
            }

            // A watcher that delivery has not seen yet may be behind, so a request for its stream waits for the next
            // step.
            var isForWholeStream = request.About is null;
            if (isForWholeStream && owner.NewestWatcherStep > _steps)
            {
                Request(() => _progressRequests.Enqueue(request));
            }
            else if (request.About is { } watcher ? watcher.IsActive : owner.Behind == 0)
            {
                request.Owner.Reached(request.About, reached);
            }
        }
    }

    private void TrimHistory()
    {
        // Finding out which compacted history is still needed visits every lagging watcher. That is too slow for every
        // delivery step, so do it only every few ticks.
        var now = Interlocked.Read(ref _ticks);
        if (_dispatcher.History.Count > 0 && (_dispatcher.BehindCount == 0 || now / TrimTicks != _trimmedAt))
        {
            _trimmedAt = now / TrimTicks;
            _dispatcher.TrimHistory(now);
        }
    }

    private void EndStep()
    {
        lock (_gate)
        {
            _isPumping = false;
            _behindCount = _dispatcher.BehindCount;
            _neededFrom = _behindCount > 0 || _requests.Count > 0 ? 0 : _dispatcher.Next;
            _retainedCount = _dispatcher.History.Count + _arrivedViews.Count;
            ReleaseIfClosed();
        }
    }

    private void ReleaseIfClosed()
    {
        if (_isClosed && !_isPumping)
        {
            _arrivedViews.ForEach(static arrived => arrived.View.Dispose());
            _arrivedViews.Clear();
            _dispatcher.History.Trim(static (_, _) => false);
            Loader.Close();
            _retainedCount = 0;
        }
    }

    private sealed record ProgressRequest(IWatchOwner Owner, IReadOnlyList<Watcher> Watchers, Watcher? About, long At);
}
