using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>A local copy of the keys under a prefix, which a watch keeps current. It is thread-safe.</summary>
/// <remarks>
/// The view reads the prefix again after a reconnect or a compaction, so it also follows a restore from a backup. It
/// lags behind the cluster, and keeps its last contents while the cluster is unavailable.
/// </remarks>
public sealed class PrefixView : IAsyncDisposable, IDisposable
{
    private const int LoadAttemptsMax = 3;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly IQuorateClient _client;
    private readonly WatchStream? _stream;
    private readonly IWatchClient _watch;
    private readonly RangeFollower _range;
    private readonly TimeSpan _resyncInterval;
    private readonly Action<QuorateException?> _onStatus;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _following;
    private volatile Published _latest;

    private PrefixView(
        IQuorateClient client, KeyRange keys, TimeSpan resyncInterval, Action<QuorateException?> onStatus,
        PrefixSnapshot first)
    {
        (_client, _resyncInterval, _onStatus) = (client, resyncInterval, onStatus);

        // The view needs its own stream: servers ignore a progress request while any watch of the stream starts at a
        // future revision, as that of a newer view does.
        _stream = (client as QuorateClient)?.NewWatchStream();
        _watch = _stream is null ? client.Watch : new WatchClient(_stream);
        _range = new RangeFollower(client.Kv, _watch, keys);
        _latest = new Published(first);
        _following = FollowAsync();
    }

    /// <summary>
    /// Gets the latest snapshot without contacting the cluster. A snapshot never contains a partially applied
    /// transaction.
    /// </summary>
    public PrefixSnapshot Current => _latest.Snapshot;

    /// <summary>
    /// Returns the current snapshot, and then the latest one after each change. A slow reader skips snapshots. The
    /// sequence ends when the view or its client is disposed.
    /// </summary>
    public async IAsyncEnumerable<PrefixSnapshot> WatchAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        PrefixSnapshot? returned = null;
        Published seen;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            seen = _latest;
            if (seen.Snapshot.Items != returned?.Items)
            {
                yield return returned = seen.Snapshot;
            }
        }
        while (await seen.IsReplaced.Task.WaitAsync(cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Waits until the view includes a revision, for example that of your own write.</summary>
    /// <exception cref="ObjectDisposedException">The view or its client was disposed first.</exception>
    public async Task<PrefixSnapshot> WaitForRevisionAsync(long revision, CancellationToken cancellationToken = default)
    {
        Published seen;
        while ((seen = _latest).Snapshot.Revision < revision)
        {
            ObjectDisposedException.ThrowIf(_following.IsCompleted, this);
            try
            {
                await seen.IsReplaced.Task.WaitAsync(ProgressInterval, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                // Request a progress notification, because a revision that changed only keys outside the prefix
                // produces no watch event.
                await _watch.RequestProgressAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        return seen.Snapshot;
    }

    /// <summary>Stops updating the view. <see cref="Current"/> keeps its last value.</summary>
    public void Dispose() => _closed.Cancel();

    /// <summary>Stops updating the view, and waits until its watch is closed.</summary>
    public async ValueTask DisposeAsync()
    {
        Dispose();
        await _following.ConfigureAwait(false);
    }

    /// <summary>Loads the keys, and starts the watch that keeps them current.</summary>
    /// <param name="client">The client.</param>
    /// <param name="keys">The keys.</param>
    /// <param name="resyncInterval">How often to read the keys again although the watch seems to work.</param>
    /// <param name="onStatus">Receives each failure, and null after each successful reload. It must not block.</param>
    /// <param name="cancellationToken">Cancels the first read.</param>
    internal static async Task<PrefixView> OpenAsync(
        IQuorateClient client, KeyRange keys, TimeSpan resyncInterval, Action<QuorateException?> onStatus,
        CancellationToken cancellationToken) => new(
        client, keys, resyncInterval, onStatus,
        await LoadAsync(new RangeFollower(client.Kv, client.Watch, keys), cancellationToken).ConfigureAwait(false));

    private static async Task<PrefixSnapshot> LoadAsync(RangeFollower range, CancellationToken cancellationToken)
    {
        for (var attempts = 1; ; attempts++)
        {
            try
            {
                var items = ImmutableSortedDictionary.CreateBuilder<Bytes, KeyValue>();
                var revision = 0L;
                await foreach (var page in range.ReadAsync(revision: 0, cancellationToken).ConfigureAwait(false))
                {
                    revision = page.Revision;
                    items.AddRange(page.KeyValues.Select(static one => KeyValuePair.Create(one.Key, one)));
                }

                return new PrefixSnapshot(items.ToImmutable(), revision);
            }
            catch (QuorateException error)
                when (error.Reason == QuorateErrorReason.Compacted && attempts < LoadAttemptsMax)
            {
                // The revision was compacted between two pages, so start again at the current one.
            }
        }
    }

    private async Task FollowAsync()
    {
        var rounds = 0;
        using var closing = (_client as QuorateClient)?.Closed.Register(Dispose);
        await LeaseClient.SupervisorOf(_client.Lease).RunAsync("prefix view", UpdateAsync, _closed.Token)
            .ConfigureAwait(false);
        if (_stream is not null)
        {
            await _stream.DisposeAsync().ConfigureAwait(false);
        }

        _latest.IsReplaced.SetResult(false);

        async Task UpdateAsync()
        {
            while (true)
            {
                try
                {
                    await (rounds++ == 0 ? Task.CompletedTask : ReloadAsync()).ConfigureAwait(false);
                    await ApplyChangesAsync().ConfigureAwait(false);
                }
                catch (QuorateException error)
                {
                    Report(error);
                }
            }
        }
    }

    private async Task ReloadAsync()
    {
        await _range.BackOffAsync(_closed.Token).ConfigureAwait(false);
        var loaded = await LoadAsync(_range, _closed.Token).ConfigureAwait(false);

        // Reuse the old items if nothing has changed, because readers compare them by reference.
        Publish(loaded.Values.SequenceEqual(Current.Values)
            ? new(Current.Items, loaded.Revision) { Gaps = Current.Gaps }
            : new(loaded.Items, loaded.Revision) { Gaps = Current.Gaps + 1 });
        _onStatus(null);
    }

    private async Task ApplyChangesAsync()
    {
        using var resync = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token);
        resync.CancelAfter(_resyncInterval);
        try
        {
            var updates = _range.WatchAfterAsync(Current.Revision, new WatchOptions(), resync.Token);
            await foreach (var update in updates.ConfigureAwait(false))
            {
                Publish(Current.Apply(update));
            }
        }
        catch (OperationCanceledException) when (!_closed.IsCancellationRequested)
        {
            // The resync interval has elapsed. The caller now reloads the keys.
        }
    }

    private void Publish(PrefixSnapshot snapshot)
    {
        var previous = _latest;
        _latest = new Published(snapshot);
        previous.IsReplaced.SetResult(true);
    }

    private void Report(QuorateException error)
    {
        if (error.Reason != QuorateErrorReason.Compacted)
        {
            (_client as QuorateClient)?.Logger.ViewFailed(Current.Revision, error);
            _onStatus(error);
        }
    }

    private sealed record Published(PrefixSnapshot Snapshot)
    {
        /// <summary>Completes with true when there is a newer snapshot, and with false if there will be none.</summary>
        public TaskCompletionSource<bool> IsReplaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
