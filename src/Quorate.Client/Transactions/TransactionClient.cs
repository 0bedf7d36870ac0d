namespace Quorate.Client;

/// <summary>Begins transactions, and decides whether and how to retry them after a failure.</summary>
internal sealed class TransactionClient(TransactionCalls calls, IWatchClient watches, KeyWatches keyWatches)
    : ITransactionClient
{
    /// <summary>Begins a transaction.</summary>
    /// <exception cref="ArgumentException">The options contradict each other.</exception>
    public Transaction Begin(TransactionOptions? options) => options?.Fault is { } fault
        ? throw new ArgumentException(fault)
        : new Transaction(calls, watches, keyWatches, options ?? TransactionOptions.Default);

    /// <inheritdoc/>
    public async Task<CommitAnswer> RunAsync(
        Func<ITransaction, Task> body, TransactionOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        var retry = (options ?? TransactionOptions.Default).Retry;
        for (var tries = 1; ; tries++)
        {
            var transaction = Begin(options);
            try
            {
                await RunBodyAsync(body, transaction, cancellationToken).ConfigureAwait(false);
                for (; ; tries++)
                {
                    try
                    {
                        var response = await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
                        return response with { Tries = tries };
                    }
                    catch (QuorateException) when (tries < retry.Tries && transaction.State == TransactionState.InDoubt)
                    {
                        await PauseAsync(retry, tries, cancellationToken).ConfigureAwait(false);
                    }
                }
            }
            catch (QuorateException fault) when (tries < retry.Tries && MayRetry(transaction, fault))
            {
                // Retry below. The transaction is disposed before the backoff delay, so that it does not block
                // compaction or keep keys reserved during the wait.
            }
            catch (QuorateException fault)
                when (tries > 1 && fault.Conflict is not null && !transaction.Options.HasPriority)
            {
                throw SuggestPriority(fault, tries);
            }
            finally
            {
                await transaction.DisposeAsync().ConfigureAwait(false);
            }

            await PauseAsync(retry, tries, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async Task<(T Value, CommitAnswer Commit)> RunAsync<T>(
        Func<ITransaction, Task<T>> body, TransactionOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(body);
        T value = default!;
        var commit = await RunAsync(KeepAsync, options, cancellationToken).ConfigureAwait(false);
        return (value, commit);

        async Task KeepAsync(ITransaction transaction) => value = await body(transaction).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<TransactionsAnswer> DescribeAsync(CancellationToken cancellationToken = default) =>
        calls.DescribeAsync(cancellationToken);

    /// <inheritdoc/>
    public Task<ConflictsAnswer> GetConflictsAsync(CancellationToken cancellationToken = default) =>
        calls.GetConflictsAsync(cancellationToken);

    // Runs the application's transaction body. The body may be cancelled through the transaction's Lost token, which
    // signals that it can no longer commit. In that case, throws the underlying failure or conflict instead of the
    // OperationCanceledException.
    private static async Task RunBodyAsync(
        Func<ITransaction, Task> body, Transaction transaction, CancellationToken cancellationToken)
    {
        try
        {
            await body(transaction).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (
            !cancellationToken.IsCancellationRequested
            && (transaction.Failure ?? transaction.Conflict?.ToException()) is { } failure)
        {
            throw failure;
        }
    }

    private static QuorateException SuggestPriority(QuorateException conflict, int attempts) => new(
        conflict.Reason,
        $"{conflict.Message}. The transaction failed in all {attempts} attempts; set TransactionOptions.HasPriority to "
        + "make other writers wait for it",
        conflict)
    {
        Conflict = conflict.Conflict,
        Endpoint = conflict.Endpoint,
        ServerMessage = conflict.ServerMessage,
    };

    private static bool MayRetry(Transaction transaction, QuorateException fault) =>
        transaction.State is TransactionState.Open or TransactionState.Failed
        && fault.Reason is QuorateErrorReason.Conflict or QuorateErrorReason.Compacted or QuorateErrorReason.Expired
            or QuorateErrorReason.NoLeader or QuorateErrorReason.Unreachable or QuorateErrorReason.Timeout
            or QuorateErrorReason.TooManyRequests;

    // Jitter keeps conflicting transactions from retrying at the same time.
    private static Task PauseAsync(RetryOptions retry, int tries, CancellationToken cancellationToken) =>
        Task.Delay(retry.PauseAfter(tries) * (1 - (Random.Shared.NextDouble() / 4)), cancellationToken);
}
