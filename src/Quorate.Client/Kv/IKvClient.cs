namespace Quorate.Client;

/// <summary>Reads, writes and deletes keys, runs conditional transactions, and compacts history.</summary>
/// <remarks>
/// Reads are linearizable unless <see cref="GetOptions.IsStaleAllowed"/> is set. Failures throw
/// <see cref="QuorateException"/>. The client retries an unconfirmed write within the call timeout, and Quorate
/// applies it only once; against etcd, it fails with <see cref="QuorateErrorReason.OutcomeUnknown"/> instead. A
/// canceled write may still be applied.
/// </remarks>
public interface IKvClient
{
    /// <summary>Reads a key or a range of keys.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="options">The revision, limit, order and filters of the read.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The keys that were found. A missing key is not an error.</returns>
    /// <exception cref="QuorateException">
    /// The revision is compacted or in the future, access is denied, or the cluster is unavailable.
    /// </exception>
    Task<GetAnswer> GetAsync(
        KeyRange keys, GetOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Streams a range of any size from a single revision.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="options">The revision, limit, order and filters of the read.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The keys, which are read as the sequence is enumerated.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <remarks>
    /// Only the limit, the revision and the options that omit data apply. Fails with
    /// <see cref="QuorateErrorReason.Compacted"/> if the revision is compacted during the scan, and with
    /// <see cref="QuorateErrorReason.Unsupported"/> if a revision filter is set or the server is etcd before 3.7.
    /// </remarks>
    IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, GetOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Writes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="options">The lease, TTL and other options of the put.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The revision of the write and, if requested, the previous value.</returns>
    /// <exception cref="QuorateException">
    /// The lease does not exist, the value is too large, the store is full, access is denied, or the cluster is
    /// unavailable. With <see cref="QuorateErrorReason.OutcomeUnknown"/>, the write may have been applied.
    /// </exception>
    Task<PutAnswer> PutAsync(
        Bytes key, Bytes value, PutOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes a key or a range of keys.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="options">Whether to return the deleted values.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The number of deleted keys, which may be 0, and their values if requested.</returns>
    /// <exception cref="QuorateException">
    /// Access is denied, or the cluster is unavailable. With <see cref="QuorateErrorReason.OutcomeUnknown"/>, the write
    /// may have been applied.
    /// </exception>
    Task<DeleteAnswer> DeleteAsync(
        KeyRange keys, DeleteOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Evaluates the conditions of a transaction and atomically runs either its <c>Then</c> or its <c>Else</c>
    /// operations.
    /// </summary>
    /// <param name="txn">The conditions and the operations of both branches.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Which branch ran, and the response of each of its operations.</returns>
    /// <exception cref="QuorateException">
    /// An operation was rejected, or the cluster is unavailable. A false condition is not an error. With
    /// <see cref="QuorateErrorReason.OutcomeUnknown"/>, the write may have been applied.
    /// </exception>
    Task<TxnAnswer> TxnAsync(Txn txn, CancellationToken cancellationToken = default);

    /// <summary>Discards the history before a revision.</summary>
    /// <param name="revision">The oldest revision that remains readable.</param>
    /// <param name="waitForSpace">Whether to wait until the space has been reclaimed.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">
    /// The revision is already compacted or in the future, an open transaction protects an older revision from
    /// compaction, or the cluster is unavailable.
    /// </exception>
    Task<Answer> CompactAsync(
        long revision, bool waitForSpace = false, CancellationToken cancellationToken = default);
}
