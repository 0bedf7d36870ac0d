using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>
/// Queues a client's updates and increments by key, so that they do not conflict with each other, and limits how long
/// each caller waits.
/// </summary>
/// <param name="kv">Reads and writes the keys.</param>
/// <param name="transactions">Reserves a key for a client that keeps losing conflicts, if available.</param>
/// <param name="timeout">The time limit of an update, including all its attempts.</param>
internal sealed class UpdateQueues(IKvClient kv, TransactionClient? transactions, TimeSpan timeout)
{
    private readonly Dictionary<(Bytes Key, bool Combines), UpdateQueue> _queues = [];

    /// <summary>Guards the queues and the state of their updates.</summary>
    public Lock Gate { get; } = new();

    public IKvClient Kv => kv;

    public TransactionClient? Transactions => transactions;

    public TimeSpan Timeout => timeout;

    /// <summary>
    /// Returns the queues of a client. A custom implementation may depend on the caller's context, so its calls share
    /// nothing.
    /// </summary>
    public static UpdateQueues Of(IKvClient kv) =>
        (kv as KvClient)?.Updates ?? new(kv, transactions: null, new QuorateClientOptions().CallTimeout);

    /// <summary>Runs an update, and returns the value that it wrote.</summary>
    /// <param name="key">The key.</param>
    /// <param name="update">The update.</param>
    /// <param name="combines">Whether it may share a write with others. It must then use only the value.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<Bytes> RunAsync(
        Bytes key, PendingUpdate update, bool combines, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        UpdateQueue? created = null;
        lock (Gate)
        {
            if (!_queues.TryGetValue((key, combines), out var queue))
            {
                // Copy the key, because the queue may outlive this caller's buffer.
                queue = created = new UpdateQueue(this, key.ToArray(), combines);
                _queues.Add((queue.Key, combines), queue);
            }

            queue.Add(update);
        }

        _ = created?.DrainAsync();
        await update.Done.WaitAsync(timeout + CallLimit.Slack, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (Gate)
        {
            if (!update.Done.IsCompleted)
            {
                update.Fail(cancellationToken.IsCancellationRequested
                    ? new OperationCanceledException(cancellationToken)
                    : CallLimit.Exceeded(timeout, update.IsInFlight));
            }
        }

        return update.GetResult();
    }

    /// <summary>Removes an empty queue. The caller holds <see cref="Gate"/>.</summary>
    public void Remove(Bytes key, bool combines) => _queues.Remove((key, combines));
}
