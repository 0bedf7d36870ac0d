using Medallion.Threading;
using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>
/// A fair, non-reentrant lock. It is mutually exclusive with locks of the same name that are acquired through
/// <see cref="ILockClient"/> or an etcd client.
/// </summary>
/// <param name="name">The name, which may be any string. The lock uses keys under <c>name/</c>.</param>
/// <param name="client">The client. It must outlive the handles.</param>
/// <param name="options">The options, or null for the defaults.</param>
public sealed class QuorateDistributedLock(
    string name, IQuorateClient client, QuorateDistributedLockOptions? options = null) : IDistributedLock
{
    private readonly LockQueue _queue = new(kind: "", name, client, options);

    /// <inheritdoc/>
    public string Name => name;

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
            LockMode.Exclusive, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));

    /// <inheritdoc/>
    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        new(_queue.AcquireAsync(
            LockMode.Exclusive, QuorateDistributedLockHandle.Create, new WaitLimit(timeout), cancellationToken));
}
