namespace Quorate.Server;

/// <summary>Admits client connections up to a maximum number, and while they fit in memory.</summary>
internal sealed class ConnectionLimit(MemoryBudget budget, int max, RejectionLogger? log = null)
{
    /// <summary>The machine-readable error reason for a connection that exceeds the connection limit.</summary>
    public const string Reason = "max_connections";

    /// <summary>The charge for a socket, Kestrel's state and buffers, and one small HTTP/1.1 request.</summary>
    public const int Http1Bytes = 32 << 10;

    /// <summary>The charge for the state of an HTTP/2 connection. Its buffers and streams are charged apart.</summary>
    public const int Http2Bytes = 8 << 10;

    private int _open;
    private long _rejections;

    /// <summary>How many admitted connections are open.</summary>
    public int Open => Volatile.Read(ref _open);

    /// <summary>The memory budget that connections are charged to.</summary>
    public MemoryBudget Budget => budget;

    /// <summary>The maximum number of open connections.</summary>
    public int Max => max;

    /// <summary>How many connections were rejected because of the connection limit or the memory budget.</summary>
    public long Rejections => Volatile.Read(ref _rejections);

    /// <summary>Returns whether puts are waiting for their turn, and will soon free their part of the budget.</summary>
    public Func<bool> ArePutsDraining { get; init; } = static () => false;

    /// <summary>The clock that limits how long a connection waits for those puts.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Admits or rejects a new connection. Dispose the result when the connection has closed.</summary>
    /// <param name="tlsBytes">The memory that the connection's TLS state holds.</param>
    /// <param name="abort">Closes the connection at once.</param>
    public Admission Admit(int tlsBytes = 0, Action? abort = null)
    {
        var memory = budget.Connections;
        var (account, bytes) = (new MemoryAccount(budget, log), Http1Bytes + tlsBytes);
        var open = Interlocked.Increment(ref _open);
        memory.AddState(1, bytes);
        memory.UpdateLimit();
        if (open <= max && memory.Used <= memory.Limit)
        {
            return new Admission(account, new ConnectionBuffers(memory, () => Close(abort)), this, bytes);
        }

        Leave(bytes);
        Interlocked.Increment(ref _rejections);

        // The listener limits the number and the lifetime of rejected connections, so nothing closes them early.
        return new Admission(account, new ConnectionBuffers(memory, abort: null), limit: null, stateBytes: 0)
        {
            Rejection = open > max ? TooMany() : TooLarge(),
        };
    }

    /// <summary>Releases an admitted connection.</summary>
    public void Leave(int stateBytes)
    {
        Interlocked.Decrement(ref _open);
        budget.Connections.AddState(-1, -stateBytes);
    }

    private Failure TooMany()
    {
        log?.OnTooManyConnections(max);
        return new(
            FailureCode.MemoryExhausted,
            $"this member already has {max} client connections (--max-connections); reuse connections or retry later")
        {
            Reason = Reason,
        };
    }

    private Failure TooLarge()
    {
        log?.OnConnectionRejected(budget);
        return budget.Reject() with
        {
            Message = $"this connection does not fit in the memory budget of this member ({budget.Limit} bytes, "
                + "--memory-budget-bytes); reuse connections or retry later",
        };
    }

    private void Close(Action? abort)
    {
        log?.OnConnectionClosed(budget);
        abort?.Invoke();
    }
}

/// <summary>The result of admitting or rejecting a connection, with the memory that it is charged.</summary>
internal sealed class Admission(
    MemoryAccount account, ConnectionBuffers buffers, ConnectionLimit? limit, int stateBytes) : IDisposable
{
    /// <summary>Tracks how much of the memory budget this connection's requests use.</summary>
    public MemoryAccount Account => account;

    /// <summary>Tracks the buffers of the connection itself.</summary>
    public ConnectionBuffers Buffers => buffers;

    /// <summary>
    /// The error returned to requests on a rejected connection, which is closed soon; null if it was admitted.
    /// </summary>
    public Failure? Rejection { get; init; }

    /// <summary>Whether a request that does not fit in the memory budget will probably fit soon.</summary>
    public bool ExpectsMemory => limit?.ArePutsDraining() == true;

    /// <inheritdoc cref="ConnectionLimit.Time"/>
    public TimeProvider Time => limit?.Time ?? TimeProvider.System;

    /// <summary>Lowers the charge, which assumes HTTP/1.1 until the protocol is known.</summary>
    public void OnHttp2()
    {
        const int Less = ConnectionLimit.Http1Bytes - ConnectionLimit.Http2Bytes;
        limit?.Budget.Connections.AddState(0, -Less);
        stateBytes -= Less;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        account.Dispose();
        buffers.Dispose();
        Interlocked.Exchange(ref limit, null)?.Leave(stateBytes);
    }
}
