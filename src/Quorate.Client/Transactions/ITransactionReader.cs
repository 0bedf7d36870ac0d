namespace Quorate.Client;

/// <summary>
/// Reads of one immutable revision with a transaction's own writes laid over it. A key that the transaction has written
/// has no revisions and no version yet: they are 0.
/// </summary>
public interface ITransactionReader
{
    /// <summary>
    /// Reads a range of any size, page by page. Only the part that was enumerated counts as read, gaps included. The
    /// transaction may write meanwhile; the scan does not see that.
    /// </summary>
    IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, ScanOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads one key; null if it is absent, which counts as read too.</summary>
    Task<KeyValue?> GetAsync(Bytes key, CancellationToken cancellationToken = default) =>
        FirstAsync(key, isReverse: false, cancellationToken);

    /// <summary>The least key from <paramref name="first"/> on; null if there is none.</summary>
    /// <param name="first">The lower bound, included; empty for none.</param>
    /// <param name="end">The upper bound, excluded; empty for none.</param>
    /// <param name="cancellationToken">Ends the call.</param>
    Task<KeyValue?> GetAtLeastAsync(Bytes first, Bytes end = default, CancellationToken cancellationToken = default) =>
        FirstAsync(new Interval(first, end).ToRange(), isReverse: false, cancellationToken);

    /// <summary>The greatest key below <paramref name="end"/>; null if there is none.</summary>
    /// <param name="end">The upper bound, excluded as in every range; empty for none.</param>
    /// <param name="first">The lower bound, included; empty for none.</param>
    /// <param name="cancellationToken">Ends the call.</param>
    Task<KeyValue?> GetAtMostAsync(Bytes end, Bytes first = default, CancellationToken cancellationToken = default) =>
        FirstAsync(new Interval(first, end).ToRange(), isReverse: true, cancellationToken);

    private Task<KeyValue?> FirstAsync(KeyRange keys, bool isReverse, CancellationToken cancellationToken) =>
        ScanAsync(keys, new ScanOptions { Limit = 1, IsReverse = isReverse }, cancellationToken)
            .FirstOrDefaultAsync(cancellationToken).AsTask();
}
