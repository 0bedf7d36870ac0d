namespace Quorate.Client;

/// <summary>
/// An optimistic, strictly serializable transaction. It remembers what it has read and buffers its writes; the commit
/// applies them in one revision if nothing that was read has changed. Disposing without a commit rolls it back.
/// </summary>
/// <remarks>
/// Calls fail with <see cref="QuorateException"/>; a write that fails leaves the transaction as it was. The size limit
/// is enforced at each write once the client has learnt it, and in any case before the commit is sent. Keys and values
/// are copied. Reads may run concurrently.
/// </remarks>
public interface ITransaction : ITransactionReader, IAsyncDisposable
{
    /// <summary>Its number, under which the cluster lists its pin and its reservation.</summary>
    ulong Id { get; }

    /// <summary>What it was begun with.</summary>
    TransactionOptions Options { get; }

    /// <summary>Where it stands.</summary>
    TransactionState State { get; }

    /// <summary>The level and the revision that serve it; null until that is settled.</summary>
    BasisAnswer? Basis { get; }

    /// <summary>How many puts, adjusts and separate removed ranges it has buffered.</summary>
    int WriteCount { get; }

    /// <summary>Cancelled once it is known that no write of it can commit: by a conflict or its time limit.</summary>
    CancellationToken Lost { get; }

    /// <summary>The conflict that it has lost, once one is known.</summary>
    TransactionConflict? Conflict { get; }

    /// <summary>The same reads, but not checked at the commit: what they return may have changed by then.</summary>
    ITransactionReader Weak { get; }

    /// <summary>Settles the revision that it reads now; otherwise its first read does.</summary>
    Task<BasisAnswer> OpenAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Everything as the transaction sees it now, in constant time. Its reads are weak, and work after the transaction
    /// has ended, until the revision is compacted.
    /// </summary>
    Task<ITransactionReader> SnapshotAsync(CancellationToken cancellationToken = default);

    /// <summary>Writes a key, with a lease if one is given.</summary>
    void Put(Bytes key, Bytes value, LeaseId lease = default);

    /// <summary>Deletes a key or a range, with whatever it holds at the commit.</summary>
    void Remove(KeyRange keys);

    /// <summary>Adds to a <see cref="Counter"/> without reading it, so that adjusts never conflict.</summary>
    void Adjust(Bytes key, long delta);

    /// <summary>Takes all writes of a batch, or none.</summary>
    void Apply(WriteBatch batch);

    /// <summary>
    /// Completes once, when the key changes after the revision of this transaction, through whichever member. It
    /// outlives the transaction. Transactions that this client begins afterwards see the change at every level.
    /// </summary>
    Task<KeyWatchReason> WatchKeyAsync(Bytes key, CancellationToken cancellationToken = default);

    /// <summary>Asks a majority whether what was read still holds: null if so. The transaction stays open.</summary>
    Task<TransactionConflict?> CheckAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Commits; without writes that takes no log entry and cannot conflict. After <c>OutcomeUnknown</c> or a
    /// cancellation call it again: the commit carries a request id, and is applied once.
    /// </summary>
    Task<CommitAnswer> CommitAsync(CancellationToken cancellationToken = default);
}
