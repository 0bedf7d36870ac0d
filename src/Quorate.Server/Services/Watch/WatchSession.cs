using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>Receives the events of a <see cref="WatchSession"/>.</summary>
internal interface IWatchConsumer : IWatchOwner
{
    /// <summary>The consumer's watchers that have been added and not removed.</summary>
    IReadOnlyList<Watcher> Watchers { get; }

    /// <summary>The caller may no longer read a watcher's keys. Nothing more may be delivered for it.</summary>
    void Denied(Watcher watcher, Failure reason);

    /// <summary>
    /// Called when a watcher's next event cannot be read from the store. The watcher gets no more events. The consumer
    /// must send nothing that would make the client resume at a later revision and so miss the event.
    /// </summary>
    void Unreadable(Failure reason);
}

/// <summary>
/// Connects one caller's watchers to the <c>WatchHub</c>, which distributes the member's events. Permissions are
/// checked on every delivery, so the caller gets no event that follows the loss of a permission. Must be disposed.
/// </summary>
internal sealed class WatchSession(
    WatchHub hub, Authorizer auth, UserLimits limits, ValueReads values, Caller caller, Action<WatchSession> closed)
    : IWatchOwner, IDisposable
{
    private volatile Caller _caller = caller;
    private volatile IWatchConsumer? _consumer;

    /// <summary>Cancelled when the local member stops or is replaced, which ends all of its watchers.</summary>
    public CancellationToken Ended => hub.Ended;

    /// <summary>Completes when the next snapshot is installed.</summary>
    public Task NextSnapshot => hub.NextSnapshot;

    /// <summary>
    /// Authorizes a new watcher. As in etcd, this fails if the stream's auth token is no longer valid.
    /// </summary>
    public async ValueTask<Failure?> AuthorizeAsync(WatchQuery query, CancellationToken callerGone)
    {
        var (current, denial) = await auth.AdmitAsync(_caller.Credentials, OperationTable.Watch.Access, callerGone);
        if (denial is null)
        {
            _caller = current;
        }

        await limits.AdmitAsync(current, OperationTable.Watch.OverRate);
        return denial ?? await auth.AuthorizeAsync(current, NeededFor(query));
    }

    /// <inheritdoc cref="UserLimits.AddWatcher"/>
    public Outcome<WatcherSlot> Reserve() => limits.AddWatcher(_caller);

    /// <summary>Creates a watcher for <see cref="TryAdd"/>. All watchers of a session have the same consumer.</summary>
    public Watcher Create(WatchQuery query, IWatchConsumer consumer, long revisionBytesMax)
    {
        _consumer = consumer;
        return new Watcher(query, this) { FoundBytesMax = revisionBytesMax };
    }

    /// <summary>Starts a watcher. Returns false if the local member has stopped or been replaced.</summary>
    public bool TryAdd(Watcher watcher)
    {
        var isAdded = hub.TryAdd(watcher);
        Recheck(watcher);
        return isAdded;
    }

    /// <inheritdoc cref="WatchHub.Remove"/>
    public void Remove(Watcher watcher) => hub.Remove(watcher);

    /// <summary>Resumes delivery when the consumer can accept events again.</summary>
    public void Resume() => hub.Resume(this);

    /// <summary>
    /// Requests a progress notification for the given watchers. <paramref name="about"/> is the single watcher that the
    /// notification is for, or null if it is for all of them.
    /// </summary>
    public void RequestProgress(IReadOnlyList<Watcher> watchers, Watcher? about) => hub.Ask(this, watchers, about);

    /// <summary>Ends the watchers whose permission has been lost, even if no event is due for them.</summary>
    public void Recheck()
    {
        foreach (var watcher in _consumer?.Watchers ?? [])
        {
            Recheck(watcher);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => closed(this);

    /// <inheritdoc/>
    void IWatchOwner.Added(Watcher watcher, Revision at) => _consumer!.Added(watcher, at);

    /// <inheritdoc/>
    bool IWatchOwner.TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        if (auth.Check(_caller, NeededFor(watcher.Query)) is not { } denial)
        {
            return _consumer!.TryTake(watcher, changes, upTo);
        }

        // Remove the watcher later, because WatchHub must not be called from its own delivery callback.
        _consumer!.Denied(watcher, denial);
        RemoveLater(watcher);
        return true;
    }

    /// <inheritdoc/>
    void IWatchOwner.Reached(Watcher? watcher, Revision revision) => _consumer!.Reached(watcher, revision);

    /// <inheritdoc/>
    void IWatchOwner.Compacted(Watcher watcher, Revision oldest) => _consumer!.Compacted(watcher, oldest);

    /// <inheritdoc/>
    void IWatchOwner.Failed(Watcher watcher, Revision at, Exception cause) =>
        _consumer!.Unreadable(values.Report(cause));

    private static Privilege NeededFor(WatchQuery query) => Privilege.Read(query.Key, query.RangeEnd);

    private void RemoveLater(Watcher watcher) => values.Scheduler.Queue(WorkKind.Brief, () => hub.Remove(watcher));

    private void Recheck(Watcher watcher)
    {
        if (auth.Check(_caller, NeededFor(watcher.Query)) is { } denial)
        {
            hub.Remove(watcher);
            _consumer!.Denied(watcher, denial);
        }
    }
}
