namespace Quorate.Client;

/// <summary>Runs transactions with automatic retries, and reports transaction limits and conflicts.</summary>
/// <remarks>
/// This service is specific to Quorate. Against etcd, its calls fail with <see cref="QuorateErrorReason.Unsupported"/>.
/// </remarks>
public interface ITransactionClient
{
    /// <summary>
    /// Runs <paramref name="body"/> in a transaction and commits it, retrying after conflicts and transient errors.
    /// </summary>
    /// <param name="body">Reads and writes through the transaction. It must not commit it.</param>
    /// <param name="options">The isolation level, time limit and retry policy.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response, with the revision of the commit.</returns>
    /// <exception cref="QuorateException">
    /// The last attempt failed, or an error occurred that a retry cannot fix.
    /// </exception>
    /// <remarks>
    /// The body may run several times, so it should have no other side effects. If the outcome of a commit is unknown,
    /// only the commit is resent; the body does not run again.
    /// </remarks>
    Task<CommitAnswer> RunAsync(
        Func<ITransaction, Task> body, TransactionOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Runs <paramref name="body"/> in a transaction and commits it, retrying after conflicts and transient errors.
    /// </summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="body">Reads and writes through the transaction. It must not commit it.</param>
    /// <param name="options">The isolation level, time limit and retry policy.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The value that the body returned in the attempt that committed, and the commit response.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<(T Value, CommitAnswer Commit)> RunAsync<T>(
        Func<ITransaction, Task<T>> body, TransactionOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Gets the transaction limits and the active compaction pins and key reservations. Does not require a quorum.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The limits, pins and reservations.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<TransactionsAnswer> DescribeAsync(CancellationToken cancellationToken = default);

    /// <summary>Gets the conflicts that the responding member has seen. Does not require a quorum.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The conflict counts and the most recent conflicts.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<ConflictsAnswer> GetConflictsAsync(CancellationToken cancellationToken = default);
}
