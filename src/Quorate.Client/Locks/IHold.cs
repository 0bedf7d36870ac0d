namespace Quorate.Client;

/// <summary>An acquired lock or leadership. Disposing it, or disposing the client, releases it.</summary>
/// <remarks>
/// A holder that was paused may not know yet that it has lost the lock. Guard writes to this store with
/// <see cref="IsHeld"/>, and writes to other systems with <see cref="Fence"/>.
/// </remarks>
public interface IHold : IAsyncDisposable
{
    /// <summary>The response that confirmed the acquisition.</summary>
    Answer Answer { get; }

    /// <summary>The name of the lock or election.</summary>
    Bytes Name { get; }

    /// <summary>The holder's key, which exists for as long as the lock is held.</summary>
    Bytes Key { get; }

    /// <summary>
    /// A fencing token: it is greater for each holder than for all earlier ones. Another system can reject a write
    /// whose token is lower than one it has already seen.
    /// </summary>
    long Fence { get; }

    /// <inheritdoc cref="Fence"/>
    long FencingToken => Fence;

    /// <summary>A transaction condition that is true for as long as the lock is held.</summary>
    Compare IsHeld { get; }

    /// <summary>
    /// Canceled when the lock is released, its lease is lost or its key is deleted. If renewals fail, this happens
    /// before another client can acquire the lock, even if the thread pool is starved.
    /// </summary>
    /// <remarks>
    /// Callbacks run on a dedicated thread. A release waits up to a second for them, and logs their exceptions.
    /// </remarks>
    CancellationToken Lost { get; }

    /// <summary>Releases the lock, like <c>DisposeAsync</c>, but throws if that fails.</summary>
    /// <param name="cancellationToken">Cancels the wait, but not the release.</param>
    /// <exception cref="QuorateException">
    /// The lock may still be held. If the cluster is unavailable, the client keeps retrying in the background.
    /// </exception>
    Task ReleaseAsync(CancellationToken cancellationToken = default) => DisposeAsync().AsTask();
}
