namespace Quorate.Client;

/// <summary>Acquires locks that a limited number of callers can hold at once.</summary>
/// <remarks>
/// The limit is not stored, so all callers must pass the same one. The DistributedLock provider and
/// <c>quorate lock --limit</c> name their semaphores <c>_semaphores/NAME</c>.
/// </remarks>
public static class SemaphoreExtensions
{
    /// <summary>Waits until fewer than <paramref name="maxCount"/> earlier callers are left.</summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The semaphore. It uses the keys under <c>name/</c>; do not store data there.</param>
    /// <param name="maxCount">The maximum number of holders.</param>
    /// <param name="options">The TTL or lease to use.</param>
    /// <param name="cancellationToken">Stops waiting and leaves the queue.</param>
    /// <returns>The caller's share of the semaphore. Dispose it to release it.</returns>
    /// <exception cref="QuorateException">
    /// The cluster was unavailable when the caller joined the queue, or the caller lost its place (<c>NotHeld</c>).
    /// </exception>
    public static async Task<IHeldLock> AcquireSemaphoreAsync(
        this IQuorateClient client, Bytes name, int maxCount, HoldOptions? options = null,
        CancellationToken cancellationToken = default) =>
        (await AcquireAsync(client, name, maxCount, options, waits: true, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Acquires the semaphore if it has fewer than <paramref name="maxCount"/> callers.</summary>
    /// <param name="client">The client.</param>
    /// <param name="name">The semaphore. It uses the keys under <c>name/</c>; do not store data there.</param>
    /// <param name="maxCount">The maximum number of holders.</param>
    /// <param name="options">The TTL or lease to use.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The caller's share of the semaphore, or null if the limit is reached.</returns>
    /// <exception cref="QuorateException">The cluster is unavailable, or rejected the request.</exception>
    public static async Task<IHeldLock?> TryAcquireSemaphoreAsync(
        this IQuorateClient client, Bytes name, int maxCount, HoldOptions? options = null,
        CancellationToken cancellationToken = default) =>
        await AcquireAsync(client, name, maxCount, options, waits: false, cancellationToken).ConfigureAwait(false);

    private static Task<Hold?> AcquireAsync(
        IQuorateClient client, Bytes name, int maxCount, HoldOptions? options, bool waits,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxCount);
        var target = new LockTarget(name, LockMode.Counted(maxCount));
        return Candidates.Of(client).AcquireAsync(target, options, waits, cancellationToken);
    }
}
