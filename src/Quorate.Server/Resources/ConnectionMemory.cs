namespace Quorate.Server;

/// <summary>
/// The memory that client connections hold apart from their requests. It has its own limit, so that idle connections
/// cannot use up the memory for requests, and requests cannot lock out new connections. Thread-safe.
/// </summary>
/// <param name="budgetBytes">The size of the memory budget, from which the limit is derived.</param>
/// <param name="measureHeadroom">Returns by how many bytes the process can still grow safely.</param>
internal sealed class ConnectionMemory(long budgetBytes, Func<long> measureHeadroom)
{
    private const int ClosingMax = 256;

    private long _limit = LimitMaxFor(budgetBytes);
    private long _state;
    private long _buffers;
    private int _count;
    private int _closing;

    /// <summary>New connections are rejected beyond this many bytes.</summary>
    public long Limit => Volatile.Read(ref _limit);

    /// <summary>The bytes charged for the state and the buffers of all connections.</summary>
    public long Used => Volatile.Read(ref _state) + Volatile.Read(ref _buffers);

    /// <summary>How many connections are charged.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Whether many connections were closed for lack of memory and have not freed theirs yet.</summary>
    public bool AreManyClosing => Volatile.Read(ref _closing) >= ClosingMax;

    /// <summary>Counts connections that were closed for lack of memory, or that have freed it if negative.</summary>
    public void AddClosing(int connections) => Interlocked.Add(ref _closing, connections);

    /// <summary>Whether usage is so far above the limit that connections which need more must be closed.</summary>
    public bool IsOverdrawn()
    {
        UpdateLimit();
        return Used > Limit / 4 * 5;
    }

    /// <summary>
    /// Whether there is memory for a buffer that only makes a connection faster. Such buffers leave room for new
    /// connections.
    /// </summary>
    public bool CanSpare(long bytes) =>
        Volatile.Read(ref _buffers) + bytes <= Limit / 4 && Used + bytes <= Limit / 32 * 31;

    /// <summary>
    /// Recomputes the limit. Beyond half of the budget, connections get only memory that the store and the rest of the
    /// process do not use.
    /// </summary>
    public void UpdateLimit()
    {
        var (used, least, most) = (Used, budgetBytes / 2, LimitMaxFor(budgetBytes));
        Volatile.Write(ref _limit, used <= least ? most : Math.Clamp(used + measureHeadroom(), least, most));
    }

    /// <summary>Charges the fixed state of connections, or releases it if negative.</summary>
    public void AddState(int connections, long bytes)
    {
        Interlocked.Add(ref _count, connections);
        Interlocked.Add(ref _state, bytes);
    }

    /// <summary>Charges buffers, or releases them if negative.</summary>
    public void AddBuffers(long bytes) => Interlocked.Add(ref _buffers, bytes);

    // With the default budget, this is about a third of a container's memory. With more, the streams of that many idle
    // TLS watchers would leave no room in the budget for a large response.
    private static long LimitMaxFor(long budgetBytes) => Math.Min(budgetBytes, 1L << 60) / 10 * 19;
}
