using Medallion.Threading;
using Quorate.Client;
using Shared;

namespace Quorate.DistributedLock;

/// <summary>A fair, upgradeable reader-writer lock. A waiting writer blocks the readers that arrive after it.</summary>
/// <param name="name">The name, which may be any string.</param>
/// <param name="client">The client. It must outlive the handles.</param>
/// <param name="options">The options, or null for the defaults.</param>
public sealed class QuorateDistributedReaderWriterLock(
    string name, IQuorateClient client, QuorateDistributedLockOptions? options = null)
    : IDistributedUpgradeableReaderWriterLock
{
    private readonly LockQueue _queue = new(LockFolders.ReaderWriterLocks, name, client, options);

    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle? TryAcquireReadLock(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => TryAcquireReadLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle AcquireReadLock(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => AcquireReadLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireReadLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        new(_queue.TryAcquireAsync(
            LockMode.Read, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle> AcquireReadLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        new(_queue.AcquireAsync(
            LockMode.Read, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle? TryAcquireWriteLock(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => TryAcquireWriteLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle AcquireWriteLock(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => AcquireWriteLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireWriteLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        new(_queue.TryAcquireAsync(
            LockMode.Write, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle> AcquireWriteLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        new(_queue.AcquireAsync(
            LockMode.Write, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public IDistributedLockUpgradeableHandle? TryAcquireUpgradeableReadLock(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => TryAcquireUpgradeableReadLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public IDistributedLockUpgradeableHandle AcquireUpgradeableReadLock(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => AcquireUpgradeableReadLockAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public ValueTask<IDistributedLockUpgradeableHandle?> TryAcquireUpgradeableReadLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        new(_queue.TryAcquireAsync(
            LockMode.Upgradeable, UpgradeableHandle.Create, new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public ValueTask<IDistributedLockUpgradeableHandle> AcquireUpgradeableReadLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        new(_queue.AcquireAsync(
            LockMode.Upgradeable, UpgradeableHandle.Create, new WaitLimit(timeout), cancellationToken));
}
