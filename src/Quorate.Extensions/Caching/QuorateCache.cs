using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>A distributed cache with one key per entry. Readers check the expiration that the value carries.</summary>
internal sealed class QuorateCache(IQuorateClient client, string prefix, TimeProvider time, ILogger logger)
    : IBufferDistributedCache
{
    private readonly ExpiryLeases _leases = new(client.Lease);

    private long Now => time.GetUtcNow().UtcTicks;

    /// <inheritdoc/>
    public byte[]? Get(string key) => Blocking.Run(() => GetAsync(key));

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await ReadAsync(key, isRefresh: false, token).ConfigureAwait(false))?.ToArray();

    /// <inheritdoc/>
    public bool TryGet(string key, IBufferWriter<byte> destination) =>
        Blocking.Run(() => TryGetAsync(key, destination).AsTask());

    /// <inheritdoc/>
    public async ValueTask<bool> TryGetAsync(
        string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        if (await ReadAsync(key, isRefresh: false, token).ConfigureAwait(false) is not { } value)
        {
            return false;
        }

        destination.Write(value.FirstSpan);
        return true;
    }

    /// <inheritdoc/>
    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => SetAsync(key, value, options));

    /// <inheritdoc/>
    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => SetAsync(key, value, options).AsTask());

    /// <inheritdoc/>
    public Task SetAsync(
        string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    /// <inheritdoc/>
    public async ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options,
        CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var (storedKey, now) = (KeyOf(key, token), Now);
        var entry = CacheEntry.Create(value, options, now);
        var bytes = entry.Encode();
        try
        {
            await _leases.WriteAsync(
                entry.ExpiresAt, now, lease => client.Kv.PutAsync(storedKey, bytes, lease, token), token)
                .ConfigureAwait(false);
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.TooLarge)
        {
            throw new QuorateException(
                error.Reason,
                $"The cache entry is too large: its value has {value.Length} bytes and its key {storedKey.Length}. "
                + "Cache a smaller value, or raise the server's --max-request-bytes (1.5 MiB by default).",
                error)
            {
                ServerMessage = error.ServerMessage,
                Endpoint = error.Endpoint,
            };
        }
    }

    /// <inheritdoc/>
    public void Refresh(string key) => Blocking.Run(() => RefreshAsync(key));

    /// <inheritdoc/>
    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, isRefresh: true, token);

    /// <inheritdoc/>
    public void Remove(string key) => Blocking.Run(() => RemoveAsync(key));

    /// <inheritdoc/>
    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        var storedKey = KeyOf(key, token);
        await Retry.UnconfirmedAsync(() => client.Kv.DeleteAsync(storedKey, null, token), token).ConfigureAwait(false);
    }

    private async Task<ReadOnlySequence<byte>?> ReadAsync(string key, bool isRefresh, CancellationToken token)
    {
        var stored = (await client.Kv.GetAsync(KeyOf(key, token), null, token).ConfigureAwait(false)).First;
        var now = Now;
        if (stored is null || CacheEntry.Decode(stored.Value.Memory) is not { } entry || entry.ExpiresAt <= now)
        {
            return null;
        }

        try
        {
            if (entry.Slide(now) is { } extended)
            {
                await ReplaceAsync(stored, extended, now, token).ConfigureAwait(false);
            }
        }
        catch (QuorateException error) when (!isRefresh)
        {
            logger.SlidingFailed(error.Message);
        }

        return entry.Value;
    }

    // The condition keeps a slow reader from undoing a concurrent Set or Remove.
    private Task ReplaceAsync(KeyValue stored, CacheEntry entry, long now, CancellationToken token) =>
        _leases.WriteAsync(
            entry.ExpiresAt,
            now,
            lease => client.Kv.TxnAsync(
                new Txn { If = [Compare.Unchanged(stored)], Then = [new Op.Put(stored.Key, entry.Encode(), lease)] },
                token),
            token);

    private Bytes KeyOf(string key, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(key);
        token.ThrowIfCancellationRequested();
        return prefix + key;
    }
}
