namespace Quorate.Client;

/// <summary>
/// Reads from a snapshot at one revision, combined with the transaction's own buffered writes. For a key that the
/// transaction has written, the revisions and the version are 0.
/// </summary>
public interface ITransactionReader
{
    /// <summary>Reads a range of any size, one page at a time.</summary>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="options">The direction and limit, and whether to omit values.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The keys, which are read as the sequence is enumerated.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    /// <remarks>
    /// Only the part that is enumerated counts as read, including the gaps between keys. The scan does not see writes
    /// that the transaction makes after the scan has started.
    /// </remarks>
    IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, ScanOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads a key, or returns <see langword="null"/> if it does not exist. For conflict detection, a missing key
    /// counts as read too.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The key and its value, or <see langword="null"/>.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    Task<KeyValue?> GetAsync(Bytes key, CancellationToken cancellationToken = default) =>
        FirstAsync(key, isReverse: false, cancellationToken);

    /// <summary>
    /// Reads the smallest key greater than or equal to <paramref name="first"/>. Returns <see langword="null"/> if
    /// there is none.
    /// </summary>
    /// <param name="first">The inclusive lower bound, or empty for no bound.</param>
    /// <param name="end">The exclusive upper bound, or empty for no bound.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The key and its value, or <see langword="null"/>.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    Task<KeyValue?> GetAtLeastAsync(Bytes first, Bytes end = default, CancellationToken cancellationToken = default) =>
        FirstAsync(new Interval(first, end).ToRange(), isReverse: false, cancellationToken);

    /// <summary>
    /// Reads the largest key less than <paramref name="end"/>. Returns <see langword="null"/> if there is none.
    /// </summary>
    /// <param name="end">The exclusive upper bound, or empty for no bound.</param>
    /// <param name="first">The inclusive lower bound, or empty for no bound.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The key and its value, or <see langword="null"/>.</returns>
    /// <exception cref="QuorateException">
    /// The transaction has expired or conflicted, access is denied, or the cluster is unavailable.
    /// </exception>
    Task<KeyValue?> GetAtMostAsync(Bytes end, Bytes first = default, CancellationToken cancellationToken = default) =>
        FirstAsync(new Interval(first, end).ToRange(), isReverse: true, cancellationToken);

    private Task<KeyValue?> FirstAsync(KeyRange keys, bool isReverse, CancellationToken cancellationToken) =>
        ScanAsync(keys, new ScanOptions { Limit = 1, IsReverse = isReverse }, cancellationToken)
            .FirstOrDefaultAsync(cancellationToken).AsTask();
}
