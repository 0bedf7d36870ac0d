using Medallion.Threading;
using Quorate.Client;
using Quorate.Extensions;

namespace Quorate.DistributedLock;

/// <summary>
/// A held lock or semaphore ticket. Every handle from this provider has this type; cast to it for the fencing token.
/// </summary>
public class QuorateDistributedLockHandle : IDistributedSynchronizationHandle
{
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenRegistration _leaseLost;
    private readonly Lazy<Task> _monitor;
    private readonly Lazy<Task> _release;
    private volatile bool _isDisposed;

    private protected QuorateDistributedLockHandle(IQuorateClient client, Ticket ticket)
    {
        Ticket = ticket;
        _leaseLost = ticket.LeaseLost.Register(() => _ = _lost.CancelAsync());
        _monitor = new(() => Task.Run(
            () => KeyLoss.MonitorAsync(client, ticket.Key, ticket.Fence, _lost, ticket.LeaseLost)));
        _release = new(ticket.ReleaseAsync);
    }

    /// <summary>
    /// Gets a number that is greater than that of every earlier exclusive holder. Send it with writes to other systems,
    /// so that they can reject a former holder that was paused.
    /// </summary>
    public long FencingToken => Ticket.Fence;

    /// <summary>Gets a transaction condition that is true only while this handle holds the lock.</summary>
    public Compare IsHeld => new Compare.CreateRevision(Ticket.Key, CompareResult.Equal, Ticket.Fence);

    /// <summary>
    /// Gets a token that is canceled before the lease can expire, or when the lock's key is deleted. Disposing the
    /// handle does not cancel it.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The handle is disposed.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            ThrowIfDisposed();
            _ = _monitor.Value;
            return _lost.Token;
        }
    }

    private protected Ticket Ticket { get; }

    /// <summary>Releases the lock. If the cluster is unavailable, the client retries in the background.</summary>
    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _isDisposed = true;
        _leaseLost.Unregister();
        return new ValueTask(_release.Value);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        GC.SuppressFinalize(this);
        Blocking.Run(() => DisposeAsync().AsTask());
    }

    internal static IDistributedSynchronizationHandle Create(IQuorateClient client, Ticket ticket) =>
        new QuorateDistributedLockHandle(client, ticket);

    private protected void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_isDisposed, this);
}
