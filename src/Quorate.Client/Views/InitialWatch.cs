using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>Delivers the current values of a range, and then its changes.</summary>
/// <remarks>
/// After an interruption, it continues only if the store has, at the last delivered revision, what the caller has
/// received. Otherwise it starts over.
/// </remarks>
internal sealed class InitialWatch(IQuorateClient client, KeyRange keys, KeyPattern? pattern, WatchOptions options)
{
    private readonly Dictionary<Bytes, Fingerprint> _delivered = [];
    private readonly RangeFollower _range = new(client.Kv, client.Watch, keys, pattern);
    private readonly ConnectionNotifier? _connection = ConnectionNotifier.Of(options);
    private long _revision;
    private bool _hasStarted;
    private bool _isSynced;

    /// <summary>Runs a new watch each time the result is enumerated.</summary>
    public static async IAsyncEnumerable<WatchUpdate> RunAsync(
        IQuorateClient client, KeyRange keys, KeyPattern? pattern, WatchOptions options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var watch = new InitialWatch(client, keys, pattern, options);
        while (true)
        {
            var updates = watch.RunUntilInterruptedAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
            await using (updates.ConfigureAwait(false))
            {
                while (await watch.TryMoveNextAsync(updates).ConfigureAwait(false))
                {
                    yield return updates.Current;
                }
            }

            await watch._range.BackOffAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    // Returns false after a failure that reading the keys again can overcome.
    private async ValueTask<bool> TryMoveNextAsync(IAsyncEnumerator<WatchUpdate> updates)
    {
        try
        {
            return await updates.MoveNextAsync().ConfigureAwait(false);
        }
        catch (QuorateException error) when (_hasStarted && CannotResume(error))
        {
            return false;
        }
        catch (QuorateException error) when (_hasStarted && Outage.IsTransient(error))
        {
            _connection?.Report(error);
            return false;
        }
    }

    private async IAsyncEnumerable<WatchUpdate> RunUntilInterruptedAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        _isSynced = _isSynced && await HasDeliveredStateAsync(cancellationToken).ConfigureAwait(false);
        if (!_isSynced)
        {
            await foreach (var update in LoadAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return update;
            }
        }

        _connection?.Report(error: null);
        var changes = _range.WatchAfterAsync(_revision, options, cancellationToken);
        await foreach (var update in changes.ConfigureAwait(false))
        {
            Remember(update.Events);
            _revision = update.Revision;
            if (update.Events.Count > 0 || options.TellProgress)
            {
                yield return update;
            }
        }
    }

    private async IAsyncEnumerable<WatchUpdate> LoadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        AnswerHeader? first = null;
        var pages = _range.ReadAsync(revision: 0, cancellationToken);
        await foreach (var (header, revision, found) in pages.ConfigureAwait(false))
        {
            if (first is null && _hasStarted)
            {
                _delivered.Clear();
                yield return new WatchUpdate(WatchUpdateKind.Reset, header, revision, []);
            }

            first ??= header;
            _hasStarted = true;
            _revision = revision;
            WatchEvent[] puts = [.. found.Select(static one => new WatchEvent(WatchEventKind.Put, one, null))];
            if (puts.Length > 0)
            {
                Remember(puts);
                yield return new WatchUpdate(WatchUpdateKind.Initial, header, revision, puts);
            }
        }

        _isSynced = true;
        yield return new WatchUpdate(WatchUpdateKind.Synced, first!.Value, _revision, []);
    }

    // Whether the store has exactly the delivered keys at the last delivered revision.
    private async Task<bool> HasDeliveredStateAsync(CancellationToken cancellationToken)
    {
        try
        {
            var count = 0;
            await foreach (var page in _range.ReadAsync(_revision, cancellationToken).ConfigureAwait(false))
            {
                if (page.KeyValues.Any(one => _delivered.GetValueOrDefault(one.Key) != Fingerprint.Of(one)))
                {
                    return false;
                }

                count += page.KeyValues.Count;
            }

            return count == _delivered.Count;
        }
        catch (QuorateException error) when (CannotResume(error))
        {
            return false;
        }
    }

    private static bool CannotResume(QuorateException error) =>
        error.Reason is QuorateErrorReason.Compacted or QuorateErrorReason.FutureRevision;

    private void Remember(IReadOnlyList<WatchEvent> events)
    {
        foreach (var change in events)
        {
            if (change.Kind == WatchEventKind.Put)
            {
                _delivered[change.Key] = Fingerprint.Of(change.KeyValue);
            }
            else
            {
                _delivered.Remove(change.Key);
            }
        }
    }

    // The value's hash is needed because a restored cluster can write another value at the same revision.
    private readonly record struct Fingerprint(long ModRevision, int ValueHash)
    {
        public static Fingerprint Of(KeyValue kv)
        {
            var hash = default(HashCode);
            hash.AddBytes(kv.Value.Span);
            return new(kv.ModRevision, hash.ToHashCode());
        }
    }
}
