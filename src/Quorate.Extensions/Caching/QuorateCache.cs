using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Client.Calls;

namespace Quorate.Extensions;

/// <summary>
/// A distributed cache that checks an entry's expiration when it is read. All requests of one cache operation share a
/// single call timeout.
/// </summary>
internal sealed class QuorateCache(IQuorateClient client, string prefix, TimeProvider time, ILogger logger)
    : IBufferDistributedCache
{
    private readonly EntryStore _store = new(client);
    private readonly TimeSpan _timeout = LeaseClient.OptionsOf(client.Lease).CallTimeout;
    private readonly ConcurrentDictionary<(Bytes Key, long Revision), Lazy<Task>> _extending = new();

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
        try
        {
            await CallLimit.RunAsync(
                _timeout, isWrite: true, limit => _store.WriteAsync(storedKey, entry, now, limit), token)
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
    public async Task RemoveAsync(string key, CancellationToken token = default) =>
        await _store.RemoveAsync(KeyOf(key, token), token).ConfigureAwait(false);

    private async Task<ReadOnlySequence<byte>?> ReadAsync(string key, bool isRefresh, CancellationToken token)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var stored = await _store.ReadAsync(KeyOf(key, token), token).ConfigureAwait(false);
        var now = Now;
        if (stored is null || stored.Entry.ExpiresAt <= now)
        {
            return null;
        }

        if (stored.Entry.Slide(now) is { } extended)
        {
            var left = TimeSpan.FromTicks(Math.Max(0, (_timeout - Stopwatch.GetElapsedTime(startedAt)).Ticks));
            try
            {
                await ExtendOnceAsync(stored, extended, now).WaitAsync(left, token).ConfigureAwait(false);
            }
            catch (Exception error) when (!isRefresh && error is QuorateException or TimeoutException)
            {
                logger.SlidingFailed(error.Message);
            }
            catch (TimeoutException)
            {
                throw new QuorateException(
                    QuorateErrorReason.OutcomeUnknown, "The refresh was not confirmed within the call timeout.");
            }
        }

        return stored.Entry.Value;
    }

    // Concurrent readers of an entry share one write that extends its expiration. The write takes no cancellation
    // token, so that one reader cannot cancel it for the others.
    private Task ExtendOnceAsync(StoredEntry stored, CacheEntry extended, long now)
    {
        var version = (stored.Value.Key, (stored.Expiry ?? stored.Value).ModRevision);
        return _extending.GetOrAdd(version, _ => new Lazy<Task>(ExtendAsync)).Value;

        async Task ExtendAsync()
        {
            try
            {
                await _store.ExtendAsync(stored, extended, now).ConfigureAwait(false);
            }
            finally
            {
                _extending.TryRemove(version, out _);
            }
        }
    }

    private Bytes KeyOf(string key, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(key);
        token.ThrowIfCancellationRequested();
        return prefix + key;
    }
}
