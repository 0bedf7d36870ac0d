namespace Quorate.Client;

/// <summary>
/// One caller's place in the queue of a lock or an election. It exists from just before the caller's key is written
/// until that key is deleted.
/// </summary>
internal sealed class Hold : IHeldLock, ILeadership
{
    private readonly HoldTable _table;
    private readonly IKeptLease? _ownLease;
    private readonly CancellationSignal _leaseLost;
    private readonly CancellationSignal _ended;
    private readonly IDisposable _forgetting;
    private readonly Release _release;
    private volatile Task _notified = Task.CompletedTask;

    // The tickets (places in the lock's queue) to remove on release. Callers with the same lock name and lease share a
    // key. If one of them fails to acquire the lock, another one may inherit its ticket here.
    private volatile Ticket[] _owned;

    /// <summary>Creates a hold. It is added to the client's table later, when it joins the queue.</summary>
    /// <param name="ticket">Reads and writes the caller's key.</param>
    /// <param name="ownLease">
    /// The lease, if only this hold uses it; otherwise null. Revoking it removes the key even if the outcome of the
    /// key's put is unknown.
    /// </param>
    /// <param name="leaseLost">Set when the key's lease is lost.</param>
    /// <param name="leases">The lease client, which retries a failed release.</param>
    /// <param name="table">The table of all the client's holds.</param>
    public Hold(Ticket ticket, IKeptLease? ownLease, CancellationSignal leaseLost, ILeaseClient leases, HoldTable table)
    {
        (Ticket, _ownLease, _leaseLost, Leases, _table) = (ticket, ownLease, leaseLost, leases, table);
        _owned = [ticket];
        Signal = new CancellationSignal(leaseLost);
        _ended = new CancellationSignal(Signal);
        _release = (leases as LeaseClient)?.NewRelease($"'{Name}'", RemoveKeyAsync) ?? new Release(
            $"'{Name}'", RemoveKeyAsync, LeaseClient.OptionsOf(leases).OnReleaseFailed, Supervisor,
            CancellationToken.None);

        // Remove this hold from the table when its lease is lost, because a caller may dispose a shared lease without
        // disposing each lock.
        _forgetting = leaseLost.OnSet(() => table.Remove(this));
    }

    /// <summary>Reads and writes this hold's key in the lock's queue.</summary>
    public Ticket Ticket { get; }

    /// <summary>The lease client that this hold was acquired with.</summary>
    public ILeaseClient Leases { get; }

    /// <summary>Runs the background work for this hold.</summary>
    public Supervisor Supervisor => LeaseClient.SupervisorOf(Leases);

    /// <summary>The signal that cancels <see cref="Lost"/>.</summary>
    public CancellationSignal Signal { get; }

    /// <summary>
    /// A token that is canceled together with <see cref="Lost"/>. Slow callbacks that the application has registered on
    /// <c>Lost</c> cannot delay this token.
    /// </summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>Whether the release has begun.</summary>
    public bool IsReleased { get; private set; }

    /// <summary>
    /// Whether the lease is lost and the key should be left to expire instead of being deleted. The holder may still be
    /// stopping its work, so the lock must not pass to another client early.
    /// </summary>
    public bool IsAbandoned => _leaseLost.IsSet && !(IsReleased && _ownLease is not null);

    /// <inheritdoc/>
    public Answer Answer => Ticket.Acquisition!;

    /// <inheritdoc/>
    public Bytes Name => Ticket.Target.Name;

    /// <inheritdoc/>
    public Bytes Key => Ticket.Key;

    /// <inheritdoc/>
    public long Fence => Ticket.Fence;

    /// <inheritdoc/>
    public Compare IsHeld => Ticket.Exists;

    /// <inheritdoc/>
    public CancellationToken Lost => Signal.Token;

    /// <summary>
    /// Returns the signal for a hold's <see cref="Lost"/> token. For any other implementation of <c>IHold</c>, it wraps
    /// that token in a signal.
    /// </summary>
    public static CancellationSignal SignalOf(IHold hold) =>
        (hold as Hold)?.Signal ?? CancellationSignal.Adapt(hold, hold.Lost);

    /// <summary>Joins the queue, as <see cref="Ticket.JoinAsync"/> does, and starts to monitor the key.</summary>
    public async Task<bool> JoinAsync(long? freeAt, CancellationToken cancellationToken)
    {
        // An earlier caller with the same lock name and lease may still be releasing the key that this call will use.
        // Finish that release first, or it could delete the key after this call has joined the queue.
        foreach (var released in _table.Add(this).Where(static other => other.IsReleased))
        {
            await released.RemoveKeyAsync(cancellationToken).ConfigureAwait(false);
        }

        ThrowIfLost();
        if (!await Ticket.JoinAsync(freeAt, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        ThrowIfLost();
        _ = MonitorAsync();
        return true;
    }

    /// <summary>Waits until nothing blocks the caller, or fails with <c>NotHeld</c> if it loses its place.</summary>
    public async Task WaitAsync(LockMode wanted, Action<KeyValue>? onWaiting, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Ended);
        try
        {
            await Ticket.WaitAsync(wanted, onWaiting, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }

        ThrowIfLost();
    }

    /// <summary>Fails with <c>NotHeld</c> if the caller has lost the lock or its place in the queue.</summary>
    public void ThrowIfLost()
    {
        if (Signal.IsSet)
        {
            throw Ticket.Target.NotHeld();
        }
    }

    /// <inheritdoc/>
    public Task<Answer> ProclaimAsync(Bytes value, CancellationToken cancellationToken = default) =>
        Ticket.ProclaimAsync(value, cancellationToken);

    /// <inheritdoc/>
    public Task ReleaseAsync(CancellationToken cancellationToken = default) =>
        BeginRelease(wasAcquired: true).RunAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => BeginRelease(wasAcquired: true).RunOrReportAsync();

    /// <summary>Leaves the queue after a failed acquisition.</summary>
    public Task LeaveAsync() => BeginRelease(wasAcquired: false).RunOrReportAsync().AsTask();

    // Callers that use the same lock name and lease share one key. If one of them releases the acquired lock, all of
    // them lose it. If one only fails to acquire it, the others keep the key.
    private Release BeginRelease(bool wasAcquired)
    {
        lock (_table.Gate)
        {
            if (!IsReleased)
            {
                var sharing = _table.Find(Key).Where(other => other != this && !other.Signal.IsSet
                    && (other.Fence == Fence || other.Fence == 0 || Fence == 0)).ToList();
                _owned = Fence == 0 ? _owned : [Ticket];
                if (!wasAcquired && sharing is [var heir, ..])
                {
                    heir._owned = heir.Fence == 0 ? [.. heir._owned, .. _owned] : heir._owned;
                    _owned = [];
                    sharing.Clear();
                }

                _notified = Task.WhenAll(sharing.Append(this).Select(static hold => hold.Signal.SetAsync()));
                IsReleased = true;
                Signal.Dispose();
            }

            return _release;
        }
    }

    private async Task RemoveKeyAsync(CancellationToken cancellationToken)
    {
        // Wait until the holder has been notified through its Lost token, because removing the key lets another client
        // acquire the lock.
        await _notified.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (_ownLease is null)
        {
            await Task.WhenAll(_owned.Select(ticket => ticket.DeleteAsync(cancellationToken))).ConfigureAwait(false);
            Forget();
            return;
        }

        try
        {
            // Keep this hold in the client's table of holds until the first attempt to revoke its lease finishes.
            // Disposing the client then waits for that attempt.
            _forgetting.Dispose();
            await ((_ownLease as KeptLease)?.RevokeAsync(cancellationToken)
                ?? _ownLease.ReleaseAsync(cancellationToken)).ConfigureAwait(false);
        }
        finally
        {
            Forget();
        }
    }

    private async Task MonitorAsync()
    {
        var ended = Ended;
        var isDeleted = await Supervisor.RunAsync("lock monitor", () => Ticket.WaitForDeletionAsync(ended), ended)
            .ConfigureAwait(false) && !Signal.IsSet;
        Signal.Set();
        Signal.Dispose();
        if (isDeleted)
        {
            Forget();
            _ = _ownLease?.DisposeAsync().AsTask();
            (Leases as LeaseClient)?.Logger.LockKeyDeleted(Fence);
        }
    }

    private void Forget()
    {
        _forgetting.Dispose();
        _table.Remove(this);
    }
}
