using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Copies a tenth of a tenant's journal with a filtered watch that starts with the current values. Journal keys are
/// written once, so each must arrive once.
/// </summary>
internal sealed class JournalCopy(string name, IQuorateClient client, string journal, Timeline timeline)
{
    private const char LastDigit = '7';

    private readonly ConcurrentDictionary<Bytes, long> _copy = [];
    private readonly string _pattern = $"{journal}*{LastDigit}";

    public async Task WatchAsync(CancellationToken stop)
    {
        await foreach (var update in client.WatchWithInitialAsync(KeyRange.All, new() { Match = _pattern }, stop))
        {
            if (update.Kind == WatchUpdateKind.Reset)
            {
                _copy.Clear();
            }

            foreach (var change in update.Events)
            {
                timeline.Require($"{change.Key}".EndsWith(LastDigit), $"{name} got {change.Key} for {_pattern}.");
                timeline.Require(_copy.TryAdd(change.Key, change.Revision), $"{name} got {change.Key} twice.");
            }
        }
    }

    /// <summary>Waits until the copy has every key that a read by the same pattern finds.</summary>
    public async Task CompareAsync(CancellationToken stop)
    {
        var found = await client.Kv.FindAsync(_pattern, new() { KeysOnly = true }, stop).ToListAsync(stop);
        await Workloads.UntilAsync(
            () => found.TrueForAll(one => _copy.GetValueOrDefault(one.Key) == one.ModRevision), stop);
    }
}
