using Medallion.Threading;
using Quorate.Client;
using Shared;

namespace Quorate.DistributedLock;

/// <summary>A fair semaphore: callers get their tickets in the order in which they asked.</summary>
/// <param name="name">The name, which may be any string.</param>
/// <param name="maxCount">The number of tickets. All users of a name must specify the same number.</param>
/// <param name="client">The client. It must outlive the handles.</param>
/// <param name="options">The options, or null for the defaults.</param>
public sealed class QuorateDistributedSemaphore(
    string name, int maxCount, IQuorateClient client, QuorateDistributedLockOptions? options = null)
    : IDistributedSemaphore
{
    private readonly LockQueue _queue = new(LockFolders.Semaphores, name, client, options);
    private readonly LockMode _mode = maxCount > 0
        ? LockMode.Counted(maxCount)
        : throw new ArgumentOutOfRangeException(nameof(maxCount), maxCount, "A semaphore needs at least one ticket.");

    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public int MaxCount => maxCount;

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle? TryAcquire(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => TryAcquireAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle Acquire(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        Blocking.Run(() => AcquireAsync(timeout, cancellationToken).AsTask());

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        new(_queue.TryAcquireAsync(
            _mode, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        new(_queue.AcquireAsync(
            _mode, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));
}
