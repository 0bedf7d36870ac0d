using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>Limits on client requests. Their names and defaults follow etcd's flags.</summary>
public sealed record ClientLimits
{
    /// <summary>
    /// The largest <see cref="RequestBytes"/> that older releases also support: 4 MiB. This release supports up to
    /// <see cref="RequestBytesUpperLimit"/>.
    /// </summary>
    public const int RequestBytesMost = 4 * 1024 * 1024;

    /// <summary>The largest value that <see cref="RequestBytes"/> can be set to: 64 MiB.</summary>
    public static int RequestBytesUpperLimit => Node.PeerFrame.CommandBytesMax;

    /// <summary>Gets the maximum size of a request, including keys and values (<c>--max-request-bytes</c>).</summary>
    public int RequestBytes { get; init; } = CommandLimits.BytesMax;

    /// <summary>Gets the maximum number of operations in each branch of a transaction (<c>--max-txn-ops</c>).</summary>
    public int TxnOperations { get; init; } = CommandLimits.TxnOperationsMax;

    /// <summary>
    /// Gets the maximum number of concurrent calls and streams per connection (<c>--max-concurrent-streams</c>). etcd
    /// has no limit by default.
    /// </summary>
    public int ConcurrentStreams { get; init; } = 20_000;

    /// <summary>
    /// Gets the memory budget shared by all clients (<c>--memory-budget-bytes</c>), at least 32 MiB. If
    /// <see langword="null"/>, a quarter of the heap limit (or of physical memory) is shared by all nodes in the
    /// process, but a node with <see cref="ServerOptions.MemoryLimitBytes"/> gets 3/16 of that for itself. The
    /// connections themselves may hold up to 1.9 times as much in addition.
    /// </summary>
    public long? MemoryBudgetBytes { get; init; }

    /// <summary>
    /// Gets how long an HTTP/2 connection may be idle before the server sends a ping
    /// (<c>--grpc-keepalive-interval</c>). <see cref="TimeSpan.MaxValue"/> disables pings.
    /// </summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);

    /// <summary>Gets how long a client has to acknowledge a ping (<c>--grpc-keepalive-timeout</c>).</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Gets the interval between progress notifications for watchers that request them
    /// (<c>--watch-progress-notify-interval</c>).
    /// </summary>
    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Gets the number of committed but unapplied entries above which writes are rejected. This limit is fixed in etcd.
    /// </summary>
    public int Unapplied { get; init; } = 5000;

    /// <summary>
    /// Gets the maximum number of learners that can be added through the etcd API (<c>--max-learners</c>).
    /// </summary>
    public int Learners { get; init; } = 1;

    /// <summary>
    /// Gets a value indicating whether membership changes through the etcd API require a connected majority of all
    /// voters, including those that have not started yet (<c>--strict-reconfig-check</c>). A change that would lose the
    /// current quorum is always rejected.
    /// </summary>
    public bool StrictReconfigCheck { get; init; } = true;

    /// <summary>Gets how long a rejected connection stays open, to receive its error or to probe the node.</summary>
    internal TimeSpan RejectedConnectionLifetime { get; init; } = TimeSpan.FromSeconds(5);

    internal IEnumerable<string> Faults()
    {
        if (RequestBytes < 1024 || RequestBytes > RequestBytesUpperLimit)
        {
            yield return $"the request size limit must be 1024 to {RequestBytesUpperLimit} bytes, not {RequestBytes}";
        }

        if (MemoryBudgetBytes < MemoryBudget.MinBytes)
        {
            yield return $"the memory budget must be at least {MemoryBudget.MinBytes} bytes, not {MemoryBudgetBytes}";
        }

        if (TxnOperations < 1 || ConcurrentStreams < 1 || Unapplied < 1)
        {
            yield return "the limits on operations per transaction, streams per connection and pending entries must be "
                + "at least 1";
        }

        if (KeepAliveInterval < TimeSpan.FromSeconds(1) || KeepAliveTimeout < TimeSpan.FromSeconds(1))
        {
            yield return "the keepalive interval and timeout must be at least 1 second";
        }

        if (WatchProgressInterval < TimeSpan.FromMilliseconds(100))
        {
            yield return "the watch progress interval must be at least 100 ms";
        }
    }
}
