using System.Runtime.CompilerServices;
using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>
/// An immutable view of one revision with the transaction's buffered writes applied. It does not track reads.
/// </summary>
/// <param name="readPage">Reads a page of the revision.</param>
/// <param name="writes">The writes.</param>
internal sealed class TransactionView(
    Func<ReadRequest, CancellationToken, Task<ReadResponse>> readPage, WriteSet writes) : ITransactionReader
{
    /// <inheritdoc/>
    public async IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, ScanOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        options ??= new ScanOptions();
        ArgumentOutOfRangeException.ThrowIfNegative(options.Limit);
        var count = 0L;
        await foreach (var pair in MergeAsync(Interval.Of(keys), options, cancellationToken).ConfigureAwait(false))
        {
            yield return pair;
            if (++count == options.Limit)
            {
                yield break;
            }
        }
    }

    private async IAsyncEnumerable<KeyValue> MergeAsync(
        Interval keys, ScanOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var direction = options.IsReverse ? -1 : 1;
        using var own = writes.Within(keys, options.IsReverse).GetEnumerator();
        var hasOwn = own.MoveNext();
        await foreach (var stored in StoredAsync(keys, options, cancellationToken).ConfigureAwait(false))
        {
            for (; hasOwn && direction * own.Current.Key.CompareTo(stored.Key) < 0; hasOwn = own.MoveNext())
            {
                yield return own.Current.Over(null, options.KeysOnly);
            }

            if (hasOwn && own.Current.Key == stored.Key)
            {
                yield return own.Current.Over(stored, options.KeysOnly);
                hasOwn = own.MoveNext();
            }
            else
            {
                yield return stored;
            }
        }

        for (; hasOwn; hasOwn = own.MoveNext())
        {
            yield return own.Current.Over(null, options.KeysOnly);
        }
    }

    // Reads keys from the server, and filters out those that this transaction has deleted but not yet committed.
    // Filtering can leave too few results, so each further page asks for four times as many keys.
    private async IAsyncEnumerable<KeyValue> StoredAsync(
        Interval rest, ScanOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var limit = options.Limit; !writes.Decides(rest); limit = Math.Min(limit, int.MaxValue) * 4)
        {
            var request = new ReadRequest
            {
                Span = rest.ToWire(),
                Reverse = options.IsReverse,
                Limit = limit,
                KeysOnly = options.KeysOnly,
            };
            var page = await readPage(request, cancellationToken).ConfigureAwait(false);
            foreach (var kv in page.Kvs.Where(kv => !writes.Removed.Contains(new Bytes(kv.Key))))
            {
                yield return KvResponses.Of(kv);
            }

            if (!page.More)
            {
                yield break;
            }

            rest = rest.Beyond(new Bytes(page.Kvs[^1].Key), options.IsReverse);
        }
    }
}
