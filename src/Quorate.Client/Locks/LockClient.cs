namespace Quorate.Client;

/// <summary>Exclusive locks. The oldest key in a queue holds the lock.</summary>
internal sealed class LockClient(Candidates candidates) : ILockClient
{
    /// <summary>The lock queue implementation, which the DistributedLock provider also uses.</summary>
    public Candidates Candidates => candidates;

    /// <inheritdoc/>
    public async Task<IHeldLock> AcquireAsync(
        Bytes name, HoldOptions? options = null, CancellationToken cancellationToken = default) =>
        (await candidates.AcquireAsync(new LockTarget(name, LockMode.Etcd), options, waits: true, cancellationToken)
            .ConfigureAwait(false))!;

    /// <inheritdoc/>
    public async Task<IHeldLock?> TryAcquireAsync(
        Bytes name, HoldOptions? options = null, CancellationToken cancellationToken = default) =>
        await candidates.AcquireAsync(new LockTarget(name, LockMode.Etcd), options, waits: false, cancellationToken)
            .ConfigureAwait(false);
}
