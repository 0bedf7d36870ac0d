using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>Implements elections. Each candidate writes a key, and the candidate with the oldest key leads.</summary>
internal sealed class ElectionClient(Candidates candidates, IKvClient kv, IWatchClient watch) : IElectionClient
{
    /// <inheritdoc/>
    public async Task<ILeadership> CampaignAsync(
        Bytes name, Bytes value, HoldOptions? options = null, CancellationToken cancellationToken = default) =>
        (await candidates.AcquireAsync(
                new LockTarget(name, LockMode.Etcd with { Value = value }), options, waits: true, cancellationToken)
            .ConfigureAwait(false))!;

    /// <inheritdoc/>
    public async Task<LeaderAnswer> GetLeaderAsync(Bytes name, CancellationToken cancellationToken = default)
    {
        var found = await kv.GetAsync(LockTarget.KeysOf(name), LockTarget.Oldest, cancellationToken)
            .ConfigureAwait(false);
        return new LeaderAnswer(found.Header, found.First);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<LeaderAnswer> ObserveAsync(
        Bytes name, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var all = LockTarget.KeysOf(name);
        var found = await kv.GetAsync(all, cancellationToken: cancellationToken).ConfigureAwait(false);
        var line = new Line(found.KeyValues);
        if (line.First is { } present)
        {
            yield return new LeaderAnswer(found.Header, present);
        }

        var options = new WatchOptions { StartRevision = found.Header.Revision + 1 };
        await foreach (var response in watch.WatchAsync(all, options, cancellationToken).ConfigureAwait(false))
        {
            foreach (var leader in line.Follow(response.Events))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return new LeaderAnswer(response.Header, leader);
            }
        }
    }

    /// <summary>The leader and the waiting candidates, oldest first.</summary>
    private sealed class Line(IEnumerable<KeyValue> present)
    {
        private readonly List<KeyValue> _candidates = [.. present.OrderBy(static key => key.CreateRevision)];

        public KeyValue? First => _candidates.Count > 0 ? _candidates[0] : null;

        /// <summary>
        /// Applies watch events. Yields the leader's key for each revision in which the leader or its value changed.
        /// </summary>
        public IEnumerable<KeyValue> Follow(IEnumerable<WatchEvent> events)
        {
            var last = First;
            foreach (var revision in events.GroupBy(static change => change.Revision))
            {
                foreach (var change in revision)
                {
                    Take(change);
                }

                if (First is { } leader && leader != last)
                {
                    yield return leader;
                }

                last = First;
            }
        }

        private void Take(WatchEvent change)
        {
            if (change.IsCreation)
            {
                _candidates.Add(change.KeyValue);
            }
            else if (change.Kind == WatchEventKind.Delete)
            {
                _candidates.RemoveAll(candidate => candidate.Key == change.Key);
            }
            else
            {
                _candidates[_candidates.FindIndex(candidate => candidate.Key == change.Key)] = change.KeyValue;
            }
        }
    }
}
