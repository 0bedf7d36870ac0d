using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>The stored keys of a configuration source at one revision.</summary>
/// <param name="Layers">The keys of each layer, in key order.</param>
/// <param name="Revision">The revision.</param>
/// <param name="Period">The period in which the keys were read.</param>
/// <param name="IsAheadOfWatches">Whether the keys have changes that the watches had not delivered yet.</param>
internal sealed record StoredSettings(KeyValue[][] Layers, long Revision, WatchPeriod Period, bool IsAheadOfWatches);

/// <summary>Identifies a period in which a view has watched every change.</summary>
internal sealed record WatchPeriod(SettingsView View, long Gaps);

/// <summary>Follows the keys of several layers: those under each prefix, and each document beside one.</summary>
/// <remarks>
/// One range over both <c>app</c> and <c>app/</c> would include <c>app-billing/</c>, which the user may not be allowed
/// to read. So each has its own view. Several views can be at different revisions, so they then only report changes,
/// and a transaction reads all keys.
/// </remarks>
internal sealed class SettingsView : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    // How often all keys are read again. This limits how long settings stay stale if the watch fails silently, for
    // example when a proxy hides that the cluster was restored from a backup.
    private static readonly TimeSpan ResyncInterval = TimeSpan.FromSeconds(30);

    private readonly IQuorateClient _client;
    private readonly Action<QuorateException?> _onStatus;
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly int _layerCount;

    // The current failure of each view. The transaction has the default range.
    private readonly Dictionary<KeyRange, QuorateException> _failures = [];
    private readonly Lock _gate = new();

    // The prefixes, and then the documents.
    private volatile Part[] _parts = [];

    private SettingsView(IQuorateClient client, int layerCount, Action<QuorateException?> onStatus) =>
        (_client, _layerCount, _onStatus) = (client, layerCount, onStatus);

    /// <summary>Loads the keys, and starts to watch them.</summary>
    /// <param name="client">The client.</param>
    /// <param name="layers">The layers. A document is skipped if the user may not read it.</param>
    /// <param name="onStatus">Receives each later failure, and null when a read succeeds and none remains.</param>
    /// <param name="cancellationToken">Cancels the first read.</param>
    public static async Task<SettingsView> OpenAsync(
        IQuorateClient client, Layer[] layers, Action<QuorateException?> onStatus, CancellationToken cancellationToken)
    {
        var settings = new SettingsView(client, layers.Length, onStatus);
        try
        {
            foreach (var (index, layer) in layers.Index())
            {
                await settings.AddAsync(index, KeyRange.Prefix(layer.Prefix), cancellationToken).ConfigureAwait(false);
            }

            foreach (var (index, layer) in layers.Index().Where(static one => one.Item.DocumentKey is not null))
            {
                // A role on "app/" does not cover the key "app". Its application uses only the keys under the prefix.
                await IsDeniedAsync(settings.AddAsync(index, layer.DocumentKey!, cancellationToken))
                    .ConfigureAwait(false);
            }

            return settings;
        }
        catch
        {
            settings.Dispose();
            throw;
        }
    }

    /// <summary>Returns the current keys.</summary>
    public async Task<StoredSettings> ReadAsync(CancellationToken cancellationToken)
    {
        var parts = _parts;
        PrefixSnapshot[] watched = [.. parts.Select(static part => part.View.Current)];
        var period = new WatchPeriod(this, watched.Sum(static snapshot => snapshot.Gaps));
        if (watched is [var only])
        {
            return new StoredSettings([[.. only.Values]], only.Revision, period, IsAheadOfWatches: false);
        }

        var reads = new Txn { Then = [.. parts.Select(static part => new Op.Get(part.Keys))] };
        TxnAnswer response;
        try
        {
            response = await _client.Kv.TxnAsync(reads, cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.PermissionDenied)
        {
            await RemoveDeniedDocumentsAsync(cancellationToken).ConfigureAwait(false);
            if (_parts == parts)
            {
                throw;
            }

            return await ReadAsync(cancellationToken).ConfigureAwait(false);
        }

        Report(keys: default, error: null);
        var found = response.Answers.Cast<GetAnswer>().Select(static read => read.KeyValues).ToArray();
        var layers = parts.Zip(found).GroupBy(static pair => pair.First.Layer, static pair => pair.Second)
            .Select(static layer => layer.SelectMany(static keys => keys).OrderBy(static one => one.Key).ToArray());
        var isAhead = watched.Zip(found).Any(static pair => !pair.First.Values.SequenceEqual(pair.Second));
        return new StoredSettings([.. layers], response.Header.Revision, period, isAhead);
    }

    /// <summary>
    /// Returns the keys now and after each change, collecting further changes for <paramref name="delay"/>. The
    /// sequence ends when this view or its client is disposed.
    /// </summary>
    public async IAsyncEnumerable<StoredSettings> WatchAsync(
        TimeSpan delay, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        do
        {
            await Task.Delay(delay, cancellationToken).ConfigureAwait(false);
            _changes.Reader.TryRead(out _);
            yield return await ReadWithRetriesAsync(cancellationToken).ConfigureAwait(false);
        }
        while (await _changes.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false));
    }

    public void Dispose() => Array.ForEach(_parts, static part => part.View.Dispose());

    private static async Task<bool> IsDeniedAsync(Task read)
    {
        try
        {
            await read.ConfigureAwait(false);
            return false;
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.PermissionDenied)
        {
            return true;
        }
    }

    // An application that has no document does not need the permission for its key, as at startup.
    private async Task RemoveDeniedDocumentsAsync(CancellationToken cancellationToken)
    {
        foreach (var document in _parts.Skip(_layerCount).Where(static part => part.View.Current.Count == 0))
        {
            var read = _client.Kv.GetAsync(document.Keys, options: null, cancellationToken);
            if (await IsDeniedAsync(read).ConfigureAwait(false))
            {
                await document.View.DisposeAsync().ConfigureAwait(false);
                _parts = [.. _parts.Where(part => part != document)];
                Report(document.Keys, error: null);
                Report(keys: default, error: null);
            }
        }
    }

    // A successful read of one range must not hide the failure of another.
    private void Report(KeyRange keys, QuorateException? error)
    {
        lock (_gate)
        {
            if (error is not null)
            {
                _failures[keys] = error;
                _onStatus(error);
                return;
            }

            _failures.Remove(keys);
            if (_failures.Count == 0)
            {
                _onStatus(null);
            }
        }
    }

    private async Task AddAsync(int layer, KeyRange keys, CancellationToken cancellationToken)
    {
        var view = await PrefixView.OpenAsync(
            _client, keys, ResyncInterval, error => Report(keys, error), cancellationToken).ConfigureAwait(false);
        _parts = [.. _parts, new Part(layer, keys, view)];
        _ = LeaseClient.SupervisorOf(_client.Lease).ObserveAsync("configuration watch", ForwardChangesAsync(view));
    }

    private async Task ForwardChangesAsync(PrefixView view)
    {
        await foreach (var _ in view.WatchAsync().ConfigureAwait(false))
        {
            _changes.Writer.TryWrite(true);
        }

        if (view == _parts[0].View)
        {
            _changes.Writer.TryComplete();
        }
    }

    private async Task<StoredSettings> ReadWithRetriesAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await ReadAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (QuorateException error)
            {
                Report(keys: default, error);
            }

            await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed record Part(int Layer, KeyRange Keys, PrefixView View);
}
