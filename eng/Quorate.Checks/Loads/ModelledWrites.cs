using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Sends random transactions, compactions and purges, one at a time. It learns the revision of each transaction, so it
/// knows its keys at every revision even after their history is gone.
/// </summary>
internal sealed class ModelledWrites(Cluster cluster, int seed) : ClusterLoad(workers: 1)
{
    public const string Prefix = "model/";

    private const string Counter = Prefix + "count";
    private const int Keys = 50, ChangesMax = 4, ValueBytesMax = 2000;

    // Out of this many steps, one compacts and one purges.
    private const int StepsPerDiscard = 400;

    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(5);

    // A null value is a delete.
    private readonly List<(long Revision, DateTime AcknowledgedAt, Dictionary<string, string?> Changes)> _log = [];
    private readonly Random _random = new(seed);

    /// <summary>Whether it also compacts and purges.</summary>
    public bool DiscardsHistory { get; init; } = true;

    /// <summary>Returns its keys and values at a revision. The load must be stopped.</summary>
    public SortedDictionary<string, string> KeysAt(long revision)
    {
        var keys = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in _log.TakeWhile(one => one.Revision <= revision).SelectMany(one => one.Changes))
        {
            keys.Remove(key);
            if (value is not null)
            {
                keys[key] = value;
            }
        }

        return keys;
    }

    /// <summary>The time from the first write after a revision to the last write. The load must be stopped.</summary>
    public TimeSpan TimeAfter(long revision) => _log.FindIndex(one => one.Revision > revision) is >= 0 and var first
        ? _log[^1].AcknowledgedAt - _log[first].AcknowledgedAt
        : TimeSpan.Zero;

    /// <summary>Returns the keys of this load that a cluster has.</summary>
    public static async Task<Dictionary<string, string>> ReadKeysAsync(string endpoints)
    {
        await using var client = new QuorateClient(endpoints);
        var stored = await client.Kv.GetAsync(KeyRange.Prefix(Prefix));
        return stored.KeyValues.ToDictionary(static kv => kv.Key.ToString(), static kv => kv.Value.ToString());
    }

    protected override async Task<(bool Passed, string Summary)> CheckAsync()
    {
        var stored = await ReadKeysAsync(cluster.Urls);
        var isEqual = stored.ToHashSet().SetEquals(KeysAt(long.MaxValue));
        return (isEqual, $"model: {_log.Count:N0} transactions; the store {(isEqual ? "equals" : "differs from")} it");
    }

    protected override async Task RunAsync(int worker)
    {
        await using var client = new QuorateClient(cluster.Urls);
        while (await ShouldContinueAsync())
        {
            await WriteAsync(client);
            await DiscardAsync(client);
            await Task.Delay(StepPause);
        }
    }

    private static Op ToOperation(string key, string? value) =>
        value is null ? new Op.Delete(key) : new Op.Put(key, value);

    // The comparison makes the transaction safe to repeat, and the counter tells its revision.
    private async Task WriteAsync(QuorateClient client)
    {
        var changes = new Dictionary<string, string?> { [Counter] = $"{_log.Count}" };
        for (var count = _random.Next(ChangesMax); count >= 0; count--)
        {
            var isDelete = _random.Next(4) == 0;
            changes[DrawKey()] = isDelete ? null : $"{_log.Count}".PadRight(_random.Next(ValueBytesMax), '.');
        }

        var previous = _log.Count == 0 ? 0 : _log[^1].Revision;
        var txn = new Txn
        {
            If = [new Compare.ModRevision(Counter, CompareResult.Equal, previous)],
            Then = [.. changes.Select(static change => ToOperation(change.Key, change.Value))],
            Else = [new Op.Get(Counter)],
        };
        do
        {
            try
            {
                var result = await client.Kv.TxnAsync(txn);
                var revision = result.Succeeded
                    ? result.Header.Revision
                    : ((GetAnswer)result.Answers[0]).First!.ModRevision;
                _log.Add((revision, DateTime.UtcNow, changes));
                OnAcknowledged();
                return;
            }
            catch (QuorateException)
            {
                await Task.Delay(StepPause);
            }
        }
        while (await ShouldContinueAsync());
    }

    private async Task DiscardAsync(QuorateClient client)
    {
        try
        {
            var choice = DiscardsHistory ? _random.Next(StepsPerDiscard) : -1;
            await (choice switch
            {
                0 => client.Kv.CompactAsync(_log[_random.Next(_log.Count / 2, _log.Count)].Revision),
                1 => client.History.PurgeAsync(DrawKey()),
                _ => Task.CompletedTask,
            });
        }
        catch (QuorateException)
        {
            // The revision may be compacted already, or the leader gone. Neither changes a key.
        }
    }

    private string DrawKey() => $"{Prefix}{_random.Next(Keys)}";
}
