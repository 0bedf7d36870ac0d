namespace Quorate.Client;

/// <summary>Transactions that are repeated until they commit, and what members know of transactions.</summary>
/// <remarks>This service is Quorate's own: at an etcd its calls fail with <c>Unsupported</c>.</remarks>
public interface ITransactionClient
{
    /// <summary>
    /// Runs <paramref name="body"/> in a transaction and commits it. After a conflict or a passing fault it runs anew,
    /// so it should have no other effects. A commit whose outcome is unknown is only sent again, never run anew.
    /// </summary>
    /// <exception cref="QuorateException">The fault of the last try, or one that no try would mend.</exception>
    Task<CommitAnswer> RunAsync(
        Func<ITransaction, Task> body, TransactionOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>The same, with what the body returned in the try that committed.</summary>
    Task<(T Value, CommitAnswer Commit)> RunAsync<T>(
        Func<ITransaction, Task<T>> body, TransactionOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>The limits, the pins and the reservations. Works without a majority.</summary>
    Task<TransactionsAnswer> DescribeAsync(CancellationToken cancellationToken = default);

    /// <summary>The conflicts that the answering member has seen. Works without a majority.</summary>
    Task<ConflictsAnswer> GetConflictsAsync(CancellationToken cancellationToken = default);
}
