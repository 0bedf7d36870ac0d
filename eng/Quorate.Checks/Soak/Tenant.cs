using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// A user with its own prefix, and what its clients have observed there. The keys under <see cref="Journal"/> are
/// written once and never deleted, so their final state also shows which events a watch had to deliver.
/// </summary>
internal sealed class Tenant(string name, Timeline timeline)
{
    private readonly ConcurrentDictionary<string, long> _acknowledged = [];
    private readonly ConcurrentDictionary<string, ConcurrentQueue<long>> _watches = [];
    private readonly ConcurrentDictionary<string, long> _watched = [];
    private readonly Dictionary<string, (long Fence, CancellationToken Lost)> _holders = [];
    private volatile string? _lastKey;
    private long _keys;

    public string Name => name;

    public string Password { get; } = Guid.NewGuid().ToString("N");

    public string Journal => $"{name}/journal/";

    /// <summary>The journal key that was acknowledged last.</summary>
    public string? LastKey => _lastKey;

    public int Acknowledged => _acknowledged.Count;

    /// <summary>The revision that all watches have reached.</summary>
    public long WatchedRevision => _watches.Keys.Min(RevisionOf);

    public static string ValueOf(string key) => $"value of {key}";

    /// <summary>Creates the user, its role and its policies. Only a leak can make its clients reach a limit.</summary>
    public async Task CreateAsync(IQuorateClient admin)
    {
        await admin.Auth.AddRoleAsync(name);
        await admin.Auth.GrantPermissionAsync(name, KeyRange.Prefix($"{name}/"), KeyAccess.ReadWrite);
        await admin.Auth.AddUserAsync(name, Password);
        await admin.Auth.GrantRoleAsync(name, name);
        await admin.Policies.SetPrefixAsync($"{name}/cache/", new() { MaxBytes = 1 << 20, MaxKeys = 100 });
        await admin.Policies.SetPrefixAsync($"{name}/config/", new() { KeepHistory = TimeSpan.FromHours(1) });
        await admin.Policies.SetUserAsync(
            name, new() { MaxRequestsPerSecond = 2000, MaxWatchers = 200, MaxLeases = 1000 });
    }

    /// <summary>Writes a new journal key with a function that returns the revision of the write.</summary>
    public async Task<long> AppendAsync(Func<string, string, Task<long>> put)
    {
        var key = $"{Journal}{Interlocked.Increment(ref _keys)}";
        var revision = _acknowledged[key] = await put(key, ValueOf(key));
        _lastKey = key;
        return revision;
    }

    public void OnEvent(string client, long revision)
    {
        _watches.GetOrAdd(client, _ => []).Enqueue(revision);
        _watched[client] = revision;
    }

    /// <summary>The revision of the last event that a client has received.</summary>
    public long RevisionOf(string client) => _watched.GetValueOrDefault(client);

    /// <summary>Checks that the previous holder of a lock or leadership knows that it has lost it.</summary>
    public void OnAcquired(string what, long fence, CancellationToken lost)
    {
        lock (_holders)
        {
            // A response that was delayed for a whole TTL grants nothing.
            if (!lost.IsCancellationRequested)
            {
                timeline.Require(!IsHeld(what), $"The {what} of {name} has two holders.");
                timeline.Require(
                    fence > _holders.GetValueOrDefault(what).Fence, $"The {what} of {name} has a stale fencing token.");
                _holders[what] = (fence, lost);
            }
        }
    }

    public bool IsHeld(string what)
    {
        lock (_holders)
        {
            return _holders.TryGetValue(what, out var holder) && !holder.Lost.IsCancellationRequested;
        }
    }

    /// <summary>Compares a store with the acknowledged writes and the watch events up to a revision.</summary>
    public async Task VerifyAsync(string store, IQuorateClient client, long revision)
    {
        var stored = await client.Kv.ScanAsync(KeyRange.Prefix(Journal)).ToDictionaryAsync(pair => $"{pair.Key}");
        var lost = _acknowledged.Count(write =>
            write.Value <= revision && stored.GetValueOrDefault(write.Key)?.ModRevision != write.Value);
        var wrong = stored.Count(pair => pair.Value.Version != 1 || pair.Value.Value != ValueOf(pair.Key));
        timeline.Require(lost == 0, $"{store} lacks {lost} acknowledged writes of {name}.");
        timeline.Require(wrong == 0, $"{store} has {wrong} keys of {name} that are wrong or were written twice.");
        foreach (var (watcher, events) in _watches)
        {
            var last = Math.Min(revision, RevisionOf(watcher));
            var expected = stored.Values.Select(pair => pair.ModRevision).Where(at => at <= last).Order();
            timeline.Require(
                events.Where(at => at <= revision).SequenceEqual(expected),
                $"The watch events of {watcher} differ from the writes in {store}.");
        }
    }
}
