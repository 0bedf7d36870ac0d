namespace Quorate.Server;

/// <summary>Admits client connections up to a maximum number, and while they fit in the memory budget.</summary>
internal sealed class ConnectionLimit(MemoryBudget budget, int max)
{
    /// <summary>The machine-readable error reason for a connection that exceeds the connection limit.</summary>
    public const string Reason = "max_connections";

    // The memory charged for each connection: its socket, its buffers, and one small HTTP/1.1 request.
    private const int ConnectionBytes = 32 << 10;

    // The additional charge for TLS: SslStream's 32 KiB read buffer, and the TLS library's state and record buffers.
    private const int TlsBytes = 96 << 10;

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

    /// <summary>Admits or rejects a new connection. Dispose the result when the connection has closed.</summary>
    public Admission Admit(bool isTls = false)
    {
        var bytes = ConnectionBytes + (isTls ? TlsBytes : 0);
        var (open, used) = (Interlocked.Increment(ref _open), budget.Add(bytes));
        if (open <= max && used <= budget.Limit)
        {
            return new Admission(new MemoryAccount(budget), rejection: null, () => Leave(bytes));
        }

        Leave(bytes);
        Interlocked.Increment(ref _rejections);
        return new Admission(new MemoryAccount(budget), open > max ? TooMany() : budget.Reject(), leave: null);
    }

    private Failure TooMany() => new(
        FailureCode.MemoryExhausted,
        $"this member already has {max} client connections (--max-connections); reuse connections or retry later")
    {
        Reason = Reason,
        HarmlessToRepeat = true,
    };

    private void Leave(int bytes)
    {
        Interlocked.Decrement(ref _open);
        budget.Add(-bytes);
    }
}

/// <summary>The result of admitting or rejecting a connection, with the connection's memory account.</summary>
internal sealed class Admission(MemoryAccount account, Failure? rejection, Action? leave) : IDisposable
{
    /// <summary>Tracks how much of the memory budget this connection uses.</summary>
    public MemoryAccount Account => account;

    /// <summary>
    /// The error returned to requests on a rejected connection, which is closed soon; null if it was admitted.
    /// </summary>
    public Failure? Rejection => rejection;

    /// <inheritdoc/>
    public void Dispose()
    {
        account.Dispose();
        Interlocked.Exchange(ref leave, null)?.Invoke();
    }
}
