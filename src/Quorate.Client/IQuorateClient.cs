using Quorate.Client.Admin;

namespace Quorate.Client;

/// <summary>A client for a Quorate or etcd cluster. It is thread-safe; create one instance and reuse it.</summary>
public interface IQuorateClient : IAsyncDisposable
{
    /// <summary>Occurs when <see cref="ConnectionState"/> changes.</summary>
    /// <remarks>
    /// From the first subscription on, the client checks the cluster every second, even while it is idle. Handlers run
    /// in order on the thread pool, and their exceptions are logged.
    /// </remarks>
    event EventHandler<ConnectionStateChangedEventArgs>? ConnectionStateChanged
    {
        add { }
        remove { }
    }

    /// <summary>
    /// Gets whether the cluster is available. Without <see cref="QuorateClientOptions.FailFast"/> or a subscriber to
    /// <see cref="ConnectionStateChanged"/>, this reflects the most recent call.
    /// </summary>
    QuorateConnectionState ConnectionState => QuorateConnectionState.Idle;

    /// <summary>Gets the key-value operations.</summary>
    IKvClient Kv { get; }

    /// <summary>Gets the operations that run transactions with automatic retries and report conflicts.</summary>
    ITransactionClient Transactions { get; }

    /// <summary>Gets the operations that watch keys for changes.</summary>
    IWatchClient Watch { get; }

    /// <summary>Gets the operations that read history, undo changes, and copy or move keys.</summary>
    /// <exception cref="NotSupportedException">A custom implementation of this interface does not offer it.</exception>
    IHistoryClient History => throw new NotSupportedException($"{GetType().Name} does not support history calls.");

    /// <summary>Gets the lease operations.</summary>
    ILeaseClient Lease { get; }

    /// <summary>Gets the distributed lock operations.</summary>
    ILockClient Lock { get; }

    /// <summary>Gets the leader election operations.</summary>
    IElectionClient Election { get; }

    /// <summary>Gets the cluster membership operations.</summary>
    IClusterClient Cluster { get; }

    /// <summary>Gets the monitoring and maintenance operations.</summary>
    IMaintenanceClient Maintenance { get; }

    /// <summary>Gets the operations that manage history retention and limits.</summary>
    /// <exception cref="NotSupportedException">A custom implementation of this interface does not offer it.</exception>
    IPolicyClient Policies => throw new NotSupportedException($"{GetType().Name} does not support policies.");

    /// <summary>Administration beyond etcd's API: full status, member replacement and step-down.</summary>
    /// <exception cref="NotSupportedException">A custom implementation of this interface does not offer it.</exception>
    IAdminClient Admin => throw new NotSupportedException($"{GetType().Name} does not support admin calls.");

    /// <summary>Gets the operations that manage authentication, users and roles.</summary>
    /// <exception cref="NotSupportedException">A custom implementation of this interface does not offer it.</exception>
    IAuthClient Auth => throw new NotSupportedException($"{GetType().Name} does not support auth calls.");

    /// <summary>Gets the configured endpoints, without those that the client has learned.</summary>
    IReadOnlyList<string> Endpoints { get; }

    /// <summary>
    /// Connects, logs in and checks that the cluster has a quorum. This is optional: use it to fail at startup instead
    /// of at the first call.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>A task that completes when a member has responded.</returns>
    /// <exception cref="QuorateException">The cluster is unavailable, or the credentials are invalid.</exception>
    Task ConnectAsync(CancellationToken cancellationToken = default) =>
        Cluster.GetMembersAsync(isStaleAllowed: false, cancellationToken);

    /// <summary>Begins a transaction without waiting for the server. Always dispose the transaction.</summary>
    /// <param name="options">The isolation level, time limit and other options.</param>
    /// <returns>The open transaction.</returns>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    ITransaction BeginTransaction(TransactionOptions? options = null);
}
