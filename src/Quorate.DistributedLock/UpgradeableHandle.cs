using Medallion.Threading;
using Quorate.Client;
using Quorate.Extensions;

namespace Quorate.DistributedLock;

/// <summary>An upgradeable read lock. An upgrade rewrites its key and keeps its place in the queue.</summary>
internal sealed class UpgradeableHandle(IQuorateClient client, Ticket ticket)
    : QuorateDistributedLockHandle(client, ticket), IDistributedLockUpgradeableHandle
{
    private static readonly TimeSpan UndoWait = TimeSpan.FromSeconds(5);

    private Task _undoing = Task.CompletedTask;
    private bool _isUpgraded;

    /// <summary>Creates the handle for a ticket that holds the lock.</summary>
    public static new IDistributedLockUpgradeableHandle Create(IQuorateClient client, Ticket ticket) =>
        new UpgradeableHandle(client, ticket);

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
        var isHeld = false;
        try
        {
            await _undoing.WaitAsync(timeout.Token).ConfigureAwait(false);
            await Ticket.RewriteAsync(LockMode.Upgraded, cancellationToken).ConfigureAwait(false);
            if (!await Ticket.IsFirstAsync(LockMode.Upgraded, cancellationToken).ConfigureAwait(false))
            {
                await Ticket.WaitAsync(LockMode.Upgraded, timeout.Token).ConfigureAwait(false);
            }

            return isHeld = true;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
        finally
        {
            if (!isHeld)
            {
                _undoing = UndoAsync(_undoing);
                await _undoing.WaitAsync(UndoWait, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Volatile.Write(ref _isUpgraded, false);
            }
        }
    }

    // Readers stay blocked until the key is upgradeable again, so this is retried for as long as the key exists.
    private async Task UndoAsync(Task previous)
    {
        await previous.ConfigureAwait(false);
        while (!Ticket.LeaseLost.IsCancellationRequested)
        {
            var rewrite = Ticket.RewriteAsync(LockMode.Upgradeable, Ticket.LeaseLost);
            await rewrite.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (rewrite.Exception?.InnerException is not QuorateException { Reason: not QuorateErrorReason.NotHeld })
            {
                return;
            }

            await Task.Delay(Retry.Delay).ConfigureAwait(false);
        }
    }
}
