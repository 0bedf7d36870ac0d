namespace Quorate.Server;

/// <summary>
/// Charges the buffers of one connection to <see cref="ConnectionMemory"/>. An idle connection has none. Disposing
/// releases all charges, and later ones are ignored. Thread-safe.
/// </summary>
/// <param name="memory">The memory to charge.</param>
/// <param name="abort">Closes the connection at once.</param>
internal sealed class ConnectionBuffers(ConnectionMemory memory, Action? abort) : IDisposable
{
    // Marks a disposed instance, as in MemoryAccount.
    private const long Closed = long.MinValue / 2;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _closing = new();
    private bool _isAborted;
    private long _bytes;
    private long _bytesAtLastWait;

    /// <inheritdoc cref="ConnectionMemory.CanSpare"/>
    public bool CanSpare(long bytes) => memory.CanSpare(bytes);

    /// <summary>Charges bytes that are already allocated, or releases them if negative.</summary>
    public void Add(long bytes)
    {
        if (bytes != 0 && Interlocked.Add(ref _bytes, bytes) > Closed / 2)
        {
            memory.AddBuffers(bytes);
        }
    }

    /// <summary>
    /// Called when the connection starts to wait, and so keeps its buffers for an unknown time. Closes it if they have
    /// grown while memory is overdrawn. A client cannot be stopped from sending half a frame in any other way.
    /// </summary>
    public void OnWaiting()
    {
        var bytes = Volatile.Read(ref _bytes);
        if (bytes > Interlocked.Exchange(ref _bytesAtLastWait, bytes) && memory.IsOverdrawn())
        {
            Abort();
        }
    }

    /// <summary>
    /// Called before an idle connection takes buffers to read. Closed connections free theirs on the thread pool, so
    /// without this pause the I/O threads could allocate faster than memory is freed.
    /// </summary>
    public async ValueTask WaitToReadAsync(CancellationToken cancellationToken)
    {
        while (memory.AreManyClosing && abort is not null)
        {
            await Task.Delay(Pause, cancellationToken);
        }
    }

    /// <summary>Charges bytes for as long as an operation is blocked.</summary>
    public ValueTask HoldAsync(long bytes, ValueTask operation) =>
        operation.IsCompleted ? operation : HoldBlockedAsync(bytes, operation);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _bytes, Closed) is var held and > Closed / 2)
        {
            memory.AddBuffers(-held);
            lock (_closing)
            {
                abort = null;
                memory.AddClosing(_isAborted ? -1 : 0);
            }
        }
    }

    private void Abort()
    {
        Action? close;
        lock (_closing)
        {
            (close, abort) = (abort, null);
            _isAborted |= close is not null;
            memory.AddClosing(close is null ? 0 : 1);
        }

        close?.Invoke();
    }

    private async ValueTask HoldBlockedAsync(long bytes, ValueTask operation)
    {
        Add(bytes);
        try
        {
            OnWaiting();
            await operation;
        }
        finally
        {
            Add(-bytes);
        }
    }
}
