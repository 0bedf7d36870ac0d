namespace Quorate.Client;

/// <summary>
/// An optimistic, strictly serializable transaction. It tracks its reads and buffers its writes. The commit applies the
/// writes in one revision, provided that nothing it read has changed. Disposing it without committing rolls it back.
/// </summary>
/// <remarks>
/// Failures throw <see cref="QuorateException"/>; a failed write leaves the transaction unchanged. The size limit is
/// checked on each write once the client knows it, and always before the commit is sent. Keys and values are copied.
/// Reads may run concurrently.
/// </remarks>
public interface ITransaction : ITransactionReader, IAsyncDisposable
{
    /// <summary>Gets the ID that identifies the transaction in <see cref="TransactionsAnswer.Claims"/>.</summary>
    ulong Id { get; }

    /// <summary>Gets the options that the transaction was started with.</summary>
    TransactionOptions Options { get; }

    /// <summary>Gets the current state of the transaction.</summary>
    TransactionState State { get; }

    /// <summary>
    /// Gets the isolation level and revision of the snapshot, or <see langword="null"/> if it has not been chosen yet.
    /// </summary>
    BasisAnswer? Basis { get; }

    /// <summary>Gets the number of buffered puts, counter adjustments and separate removed ranges.</summary>
    int WriteCount { get; }

    /// <summary>
    /// Gets a token that is canceled once the transaction can no longer commit writes, because of a conflict or its
    /// time limit.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>Gets the conflict that aborted the transaction, or <see langword="null"/> if none is known.</summary>
    TransactionConflict? Conflict { get; }

    /// <summary>
    /// Gets a reader whose reads are not checked for conflicts. The data may have changed by the time of the commit.
    /// </summary>
    ITransactionReader Weak { get; }

    /// <summary>Chooses the snapshot revision now. Otherwise, the first read chooses it.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The isolation level and revision of the snapshot.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    Task<BasisAnswer> OpenAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Captures the transaction's current view in constant time. Reads from the view are not checked for conflicts, and
    /// keep working after the transaction completes, until the revision is compacted.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>A reader that does not see later writes.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    Task<ITransactionReader> SnapshotAsync(CancellationToken cancellationToken = default);

    /// <summary>Buffers a write of a key, optionally attached to a lease.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="lease">The lease to attach the key to, if any.</param>
    /// <exception cref="QuorateException">
    /// The transaction is read-only, has failed, or would become too large.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    void Put(Bytes key, Bytes value, LeaseId lease = default);

    /// <summary>Buffers the deletion of a key or range. All keys in the range at commit time are deleted.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <exception cref="QuorateException">
    /// The transaction is read-only, has failed, or would become too large.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    void Remove(KeyRange keys);

    /// <summary>Adds to a <see cref="Counter"/> without reading it, so concurrent adjustments never conflict.</summary>
    /// <param name="key">The key.</param>
    /// <param name="delta">The number to add, which may be negative.</param>
    /// <exception cref="QuorateException">
    /// The transaction is read-only, has failed, or would become too large.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    void Adjust(Bytes key, long delta);

    /// <summary>Buffers all writes of a batch. If the method fails, none of them is buffered.</summary>
    /// <param name="batch">The removes, puts and adjustments, which are buffered in that order.</param>
    /// <exception cref="QuorateException">
    /// The transaction is read-only, has failed, or would become too large.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    void Apply(WriteBatch batch);

    /// <summary>
    /// Returns a task that completes when the key changes after this transaction's revision, on any member.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Whether the key changed, or why the watch ended without a change.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    /// <remarks>
    /// The watch outlives the transaction. Once the returned task has reported a change, every transaction that this
    /// client begins sees that change, at any isolation level.
    /// </remarks>
    Task<KeyWatchReason> WatchKeyAsync(Bytes key, CancellationToken cancellationToken = default);

    /// <summary>Checks with a quorum whether the data read so far has changed. The transaction stays open.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The conflict, or <see langword="null"/> if there is none.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    Task<TransactionConflict?> CheckAsync(CancellationToken cancellationToken = default);

    /// <summary>Commits the transaction. A commit without writes needs no log entry and cannot conflict.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response, with the revision of the commit.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable. With
    /// <see cref="QuorateErrorReason.OutcomeUnknown"/>, the write may have been applied.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is no longer open.</exception>
    /// <remarks>
    /// After <see cref="QuorateErrorReason.OutcomeUnknown"/> or a cancellation, call this method again. The commit
    /// carries a request ID, so it is applied at most once.
    /// </remarks>
    Task<CommitAnswer> CommitAsync(CancellationToken cancellationToken = default);
}
