namespace Quorate.Server.Services;

/// <summary>
/// Counts the watchers of each caller. Callers without a limit are counted too, because a limit may be set later.
/// </summary>
internal sealed class WatcherCounts
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _counts = [];

    public long Of(string name)
    {
        lock (_gate)
        {
            return _counts.GetValueOrDefault(name);
        }
    }

    /// <summary>
    /// Counts a watcher until the result is disposed. Returns null if the caller has reached the maximum. A maximum of
    /// 0 means no limit.
    /// </summary>
    public WatcherSlot? TryAdd(string name, long max)
    {
        lock (_gate)
        {
            var count = _counts.GetValueOrDefault(name);
            if (max > 0 && count >= max)
            {
                return null;
            }

            _counts[name] = count + 1;
            return new WatcherSlot(this, name);
        }
    }

    public void Remove(string name)
    {
        lock (_gate)
        {
            if (--_counts[name] == 0)
            {
                _counts.Remove(name);
            }
        }
    }
}

/// <summary>One counted watcher. It may be disposed more than once, and by any thread.</summary>
internal sealed class WatcherSlot(WatcherCounts counts, string name) : IDisposable
{
    private bool _isDisposed;

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            counts.Remove(name);
        }
    }
}
