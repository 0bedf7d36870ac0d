namespace Quorate.Client;

/// <summary>Keys: read, written, deleted, several at once, and what is known of their past.</summary>
/// <remarks>
/// A read asks a majority and is never stale, unless <see cref="GetOptions.IsStaleAllowed"/>. Calls fail with
/// <see cref="QuorateException"/>. A write that is cancelled may have been done.
/// </remarks>
public interface IKvClient
{
    /// <summary>Reads one key or a range of keys.</summary>
    Task<GetAnswer> GetAsync(
        KeyRange keys, GetOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads a range however large it is, piece by piece, all of one revision. Of the options the limit, the revision,
    /// and those that leave something out count. Fails with <c>Compacted</c> when that revision is given up meanwhile,
    /// and with <c>Unsupported</c> for bounds on revisions, and at an etcd before 3.7.
    /// </summary>
    IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, GetOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Writes one key.</summary>
    Task<PutAnswer> PutAsync(
        Bytes key, Bytes value, PutOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes one key or a range of keys.</summary>
    Task<DeleteAnswer> DeleteAsync(
        KeyRange keys, DeleteOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Does one of two lists of operations in one revision, by whether all conditions hold.</summary>
    Task<TxnAnswer> TxnAsync(Txn txn, CancellationToken cancellationToken = default);

    /// <summary>Gives up the history below a revision.</summary>
    /// <param name="revision">The oldest revision that can be read afterwards.</param>
    /// <param name="waitForSpace">Whether the answer waits until the space is free.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<Answer> CompactAsync(
        long revision, bool waitForSpace = false, CancellationToken cancellationToken = default);
}
