using Medallion.Threading;
using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>An upgradeable read lock. An upgrade rewrites its key and keeps its place in the queue.</summary>
internal sealed class UpgradeableHandle(Hold hold)
    : QuorateDistributedLockHandle(hold), IDistributedLockUpgradeableHandle
{
    private Task _undoing = Task.CompletedTask;
    private bool _isUpgraded;

    /// <summary>Creates the handle for an acquired lock.</summary>
    public static new IDistributedLockUpgradeableHandle Create(Hold hold) => new UpgradeableHandle(hold);

    /// <inheritdoc/>
    public bool TryUpgradeToWriteLock(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => TryUpgradeToWriteLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public void UpgradeToWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => UpgradeToWriteLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public ValueTask<bool> TryUpgradeToWriteLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        new(BeginUpgrade(new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public ValueTask UpgradeToWriteLockAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        RequireAsync(BeginUpgrade(new WaitLimit(timeout), cancellationToken));

    private static async ValueTask RequireAsync(Task<bool> upgrade)
    {
        if (!await upgrade.ConfigureAwait(false))
        {
            throw new TimeoutException("Timed out waiting for the readers to release the lock.");
        }
    }

    private Task<bool> BeginUpgrade(WaitLimit limit, CancellationToken cancellationToken)
    {
        ThrowIfDisposed();
        return Interlocked.Exchange(ref _isUpgraded, true)
            ? throw new InvalidOperationException("The lock is already a write lock, or is being upgraded.")
            : UpgradeAsync(limit, cancellationToken);
    }

    private async Task<bool> UpgradeAsync(WaitLimit limit, CancellationToken cancellationToken)
    {
        using var timeout = limit.Start(cancellationToken);
        using var firstAttempt = limit.StartFirstAttempt(Hold.Leases, cancellationToken);
        var isHeld = false;
        try
        {
            await _undoing.WaitAsync(limit.Waits ? firstAttempt.Token : timeout.Token).ConfigureAwait(false);
            await Hold.Ticket.RewriteAsync(LockMode.Upgraded, firstAttempt.Token).ConfigureAwait(false);
            if (!await Hold.Ticket.IsFirstAsync(LockMode.Upgraded, firstAttempt.Token).ConfigureAwait(false))
            {
                await Hold.WaitAsync(LockMode.Upgraded, onWaiting: null, timeout.Token).ConfigureAwait(false);
            }

            Hold.ThrowIfLost();
            return isHeld = true;
        }
        catch (OperationCanceledException)
            when (timeout.IsCancellationRequested || firstAttempt.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
        finally
        {
            if (!isHeld)
            {
                _undoing = UndoAsync(_undoing);
                await Outage.WaitForCleanupAsync(_undoing).ConfigureAwait(false);
                Volatile.Write(ref _isUpgraded, false);
            }
        }
    }

    // Undoes a failed upgrade by setting the key back to upgradeable mode. Readers are blocked until that succeeds, so
    // it is retried for as long as the key exists.
    private async Task UndoAsync(Task previous)
    {
        await previous.ConfigureAwait(false);
        var ended = Hold.Ended;
        await Hold.Supervisor.RunAsync("lock downgrade", () => DowngradeAsync(ended), ended).ConfigureAwait(false);
    }

    private async Task DowngradeAsync(CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await Hold.Ticket.RewriteAsync(LockMode.Upgradeable, ended).ConfigureAwait(false);
                return;
            }
            catch (QuorateException error) when (error.Reason == QuorateErrorReason.NotHeld)
            {
                return;
            }
            catch (QuorateException)
            {
                await Task.Delay(Outage.RetryDelay, ended).ConfigureAwait(false);
            }
        }
    }
}
