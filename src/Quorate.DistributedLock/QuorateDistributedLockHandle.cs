using Medallion.Threading;
using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>
/// A held lock or semaphore ticket. Every handle from this provider has this type; cast to it for the fencing token.
/// </summary>
public class QuorateDistributedLockHandle : IDistributedSynchronizationHandle
{
    // How long disposal waits for the release. After that, the release continues in the background.
    private static readonly TimeSpan ReleaseWait = TimeSpan.FromSeconds(5);

    private readonly CancellationSignal _lost;
    private readonly Lazy<Task> _release;
    private volatile bool _isDisposed;

    private protected QuorateDistributedLockHandle(Hold hold)
    {
        Hold = hold;
        _lost = new CancellationSignal(hold.Signal);
        _release = new(() => Outage.IgnoreErrorsAsync(hold.DisposeAsync().AsTask().WaitAsync(ReleaseWait)));
    }

    /// <summary>Releases the lock of a handle that was never disposed, after canceling its token.</summary>
    ~QuorateDistributedLockHandle() =>
        ThreadPool.UnsafeQueueUserWorkItem(static hold => hold.DisposeAsync().AsTask(), Hold, preferLocal: false);

    /// <summary>
    /// Gets a number that is greater than that of every earlier exclusive holder. Send it with writes to other systems,
    /// so that they can reject a former holder that was paused.
    /// </summary>
    public long FencingToken => Hold.Fence;

    /// <summary>Gets a transaction condition that is true only while this handle holds the lock.</summary>
    public Compare IsHeld => Hold.IsHeld;

    /// <summary>
    /// Gets a token that is canceled when the lock may be lost: its lease is about to expire, or its key was deleted.
    /// Disposing the handle does not cancel the token.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The handle is disposed.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            ThrowIfDisposed();
            return _lost.Token;
        }
    }

    private protected Hold Hold { get; }

    /// <summary>Releases the lock. If the cluster is unavailable, the client retries in the background.</summary>
    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _isDisposed = true;
        _lost.Dispose();
        return new ValueTask(_release.Value);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        GC.SuppressFinalize(this);
        Blocking.Run(() => DisposeAsync().AsTask());
    }

    internal static IDistributedSynchronizationHandle Create(Hold hold) => new QuorateDistributedLockHandle(hold);

    private protected void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_isDisposed, this);
}
