using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Quorate.Client;

/// <summary>Conditional writes and atomic updates of a single key. They also work with etcd.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public static class KvAtomicExtensions
{
    /// <summary>Creates a key, unless it exists.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="options">The lease, TTL and other options of the put.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Whether this call created the key.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    public static Task<bool> PutIfAbsentAsync(
        this IKvClient kv, Bytes key, Bytes value, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        PutIfAsync(kv, Compare.Missing(key), value, options, cancellationToken);

    /// <summary>Writes a key if it exists and has the expected value.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="expected">The value that the key must have.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="options">The lease, TTL and other options of the put.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Whether the key was written.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    public static Task<bool> CompareAndSetAsync(
        this IKvClient kv, Bytes key, Bytes expected, Bytes value, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        PutIfAsync(kv, new Compare.Value(key, CompareResult.Equal, expected), value, options, cancellationToken);

    /// <summary>Writes a key if it has not been written or deleted since it was read.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="read">The key as it was read.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="options">The lease, TTL and other options of the put.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Whether the key was written.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    public static Task<bool> PutIfUnchangedAsync(
        this IKvClient kv, KeyValue read, Bytes value, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        PutIfAsync(kv, Compare.Unchanged(read), value, options, cancellationToken);

    /// <summary>Deletes a key if it has not been written or deleted since it was read.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="read">The key as it was read.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Whether this call deleted the key.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    public static async Task<bool> DeleteIfUnchangedAsync(
        this IKvClient kv, KeyValue read, CancellationToken cancellationToken = default)
    {
        var txn = new Txn { If = [Compare.Unchanged(read)], Then = [new Op.Delete(read.Key)] };
        return (await kv.TxnAsync(txn, cancellationToken).ConfigureAwait(false)).Succeeded;
    }

    /// <summary>Atomically creates or updates a key with a function.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="update">Computes the new value from the current one, which is null for a missing key.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The value that was written.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <remarks>
    /// The function runs again if another write comes first, for at most the call timeout. The key keeps its lease.
    /// </remarks>
    public static async Task<Bytes> UpdateAsync(
        this IKvClient kv, Bytes key, Func<KeyValue?, Bytes> update, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        return await UpdateQueues.Of(kv).RunAsync(key, new PendingUpdate(update), combines: false, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Atomically creates or updates a UTF-8 value with a function.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="update">Computes the new value from the current one, which is null for a missing key.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The value that was written.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <remarks>
    /// The function runs again if another write comes first, for at most the call timeout. The key keeps its lease.
    /// </remarks>
    public static async Task<string> UpdateStringAsync(
        this IKvClient kv, Bytes key, Func<string?, string> update, CancellationToken cancellationToken = default) =>
        (await kv.UpdateAsync(key, read => update(read?.Value.ToString()), cancellationToken).ConfigureAwait(false))
        .ToString();

    /// <summary>Atomically creates or updates a JSON value with a function.</summary>
    /// <typeparam name="T">The type of the value.</typeparam>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="update">Computes the new value from the current one, which is null for a missing key.</param>
    /// <param name="typeInfo">The JSON metadata of the type.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The value that was written.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <exception cref="JsonException">The value is not valid JSON for the type.</exception>
    /// <remarks>
    /// The function runs again if another write comes first, for at most the call timeout. The key keeps its lease.
    /// </remarks>
    public static async Task<T> UpdateJsonAsync<T>(
        this IKvClient kv, Bytes key, Func<T?, T> update, JsonTypeInfo<T> typeInfo,
        CancellationToken cancellationToken = default)
    {
        T written = default!;
        await kv.UpdateAsync(key, Update, cancellationToken).ConfigureAwait(false);
        return written;

        Bytes Update(KeyValue? read)
        {
            written = update(read is null ? default : read.ReadJson(typeInfo));
            return JsonSerializer.SerializeToUtf8Bytes(written, typeInfo);
        }
    }

    /// <summary>Atomically adds to an integer that is stored as decimal text. A missing key counts as 0.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="delta">The number to add, which may be negative.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The new number.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <exception cref="OverflowException">The result does not fit in 64 bits. Nothing was written.</exception>
    /// <remarks>
    /// The key keeps its lease. If its value is not a decimal integer, the call fails with
    /// <see cref="QuorateErrorReason.NotCounter"/>. A client's concurrent increments of a key share writes, so each
    /// caller gets its own number but a watcher may not see every number.
    /// </remarks>
    public static Task<long> IncrementAsync(
        this IKvClient kv, Bytes key, long delta = 1, CancellationToken cancellationToken = default) =>
        AddAsync(kv, key, delta, timeToLive: null, cancellationToken);

    /// <summary>Atomically adds to an integer that expires, such as the count of a rate limit's window.</summary>
    /// <param name="kv">The key-value client.</param>
    /// <param name="key">The key.</param>
    /// <param name="delta">The number to add, which may be negative.</param>
    /// <param name="timeToLive">
    /// The time after which the key is deleted, if it is new or has no lease. Later increments do not extend it.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <inheritdoc cref="IncrementAsync(IKvClient, Bytes, long, CancellationToken)"/>
    public static Task<long> IncrementAsync(
        this IKvClient kv, Bytes key, long delta, TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        return AddAsync(kv, key, delta, timeToLive, cancellationToken);
    }

    private static async Task<long> AddAsync(
        IKvClient kv, Bytes key, long delta, TimeSpan? timeToLive, CancellationToken cancellationToken)
    {
        var update = new PendingUpdate(Add, timeToLive);
        return Parse(
            await UpdateQueues.Of(kv).RunAsync(key, update, combines: true, cancellationToken).ConfigureAwait(false));

        Bytes Add(KeyValue? read) =>
            checked((read is null ? 0 : Parse(read.Value)) + delta).ToString(CultureInfo.InvariantCulture);

        long Parse(Bytes text) =>
            !text.Span.Contains((byte)0) && long.TryParse(text.Span, CultureInfo.InvariantCulture, out var number)
                ? number
                : throw new QuorateException(
                    QuorateErrorReason.NotCounter, $"the value of {Interval.Show(key)} is not a decimal integer");
    }

    private static async Task<bool> PutIfAsync(
        IKvClient kv, Compare condition, Bytes value, PutOptions? options, CancellationToken cancellationToken)
    {
        return (await KvClient.TxnAsync(kv, options, CreateTxn, cancellationToken).ConfigureAwait(false)).Succeeded;

        Txn CreateTxn(PutOptions? put) =>
            new() { If = [condition], Then = [new Op.Put(condition.Keys.Key, value, put)] };
    }
}
