using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>A local copy of the keys under a prefix, which a watch keeps current. It is thread-safe.</summary>
/// <remarks>
/// The view follows reconnects and leader changes, and reads the prefix again if the history that it needs has been
/// compacted. It lags behind the cluster, and keeps its last contents while the cluster is unavailable.
/// </remarks>
public sealed class PrefixView : IAsyncDisposable, IDisposable
{
    private const int PageKeys = 1000;
    private const int LoadAttemptsMax = 3;

    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly IQuorateClient _client;
    private readonly KeyRange _keys;
    private readonly Action<QuorateException>? _onError;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _following;
    private volatile Published _latest;

    private PrefixView(IQuorateClient client, KeyRange keys, Action<QuorateException>? onError, PrefixSnapshot first)
    {
        (_client, _keys, _onError, _latest) = (client, keys, onError, new Published(first));
        _following = FollowAsync();
    }

    /// <summary>Gets the latest snapshot without contacting the cluster. It never has part of a transaction.</summary>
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
                // The revision may have changed only keys outside the prefix, which causes no event.
                await _client.Watch.RequestProgressAsync(cancellationToken).ConfigureAwait(false);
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

    internal static async Task<PrefixView> OpenAsync(
        IQuorateClient client, KeyRange keys, Action<QuorateException>? onError, CancellationToken cancellationToken) =>
        new(client, keys, onError, await LoadAsync(client.Kv, keys, cancellationToken).ConfigureAwait(false));

    // Reads in pages instead of scanning, because etcd before 3.7 has no streaming range.
    private static async Task<PrefixSnapshot> LoadAsync(
        IKvClient kv, KeyRange keys, CancellationToken cancellationToken)
    {
        var items = ImmutableSortedDictionary.CreateBuilder<Bytes, KeyValue>();
        var (rest, revision, attempts) = (keys, 0L, 1);
        while (true)
        {
            try
            {
                var options = new GetOptions { Limit = PageKeys, Revision = revision };
                var page = await kv.GetAsync(rest, options, cancellationToken).ConfigureAwait(false);
                revision = revision == 0 ? page.Header.Revision : revision;
                items.AddRange(page.KeyValues.Select(static one => KeyValuePair.Create(one.Key, one)));
                if (!page.More)
                {
                    return new PrefixSnapshot(items.ToImmutable(), revision);
                }

                rest = keys with { Key = (byte[])[.. page.KeyValues[^1].Key.Span, 0] };
            }
            catch (QuorateException error)
                when (error.Reason == QuorateErrorReason.Compacted && attempts < LoadAttemptsMax)
            {
                items.Clear();
                (rest, revision, attempts) = (keys, 0, attempts + 1);
            }
        }
    }

    private async Task FollowAsync()
    {
        // The view outlives the request that has opened it.
        Activity.Current = null;
        var delay = RetryDelayMin;
        try
        {
            for (var isStale = false; ; isStale = true)
            {
                try
                {
                    if (isStale)
                    {
                        await Task.Delay(delay, _closed.Token).ConfigureAwait(false);
                        delay = delay < RetryDelayMax / 2 ? 2 * delay : RetryDelayMax;
                        Publish(await LoadAsync(_client.Kv, _keys, _closed.Token).ConfigureAwait(false));
                    }

                    var options = new WatchOptions
                    {
                        StartRevision = Current.Revision + 1, TellProgress = true, DetectsRollback = true,
                    };
                    var answers = _client.Watch.WatchAsync(_keys, options, _closed.Token);
                    await foreach (var answer in answers.ConfigureAwait(false))
                    {
                        Publish(Current.Apply(answer));
                        delay = RetryDelayMin;
                    }
                }
                catch (QuorateException error)
                {
                    Report(error);
                }
            }
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            // The view or its client is disposed.
        }
        finally
        {
            _latest.IsReplaced.SetResult(false);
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

            // On another thread, so that a callback which blocks or throws cannot stop the updates.
            _ = Task.Run(() => _onError?.Invoke(error));
        }
    }

    private sealed record Published(PrefixSnapshot Snapshot)
    {
        /// <summary>Completes with true when there is a newer snapshot, and with false if there will be none.</summary>
        public TaskCompletionSource<bool> IsReplaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
