using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server;
using Quorate.Server.Services;

namespace Quorate.Simulator;

/// <summary>Adds a watcher to a watch session, and runs a callback synchronously when events arrive.</summary>
internal sealed class WatchProbe : IWatchConsumer, IDisposable
{
    private readonly WatchSession _session;
    private readonly Action _delivered;

    public WatchProbe(WatchSession session, WatchQuery query, Action delivered)
    {
        (_session, _delivered) = (session, delivered);
        Watchers = [session.Create(query, this, long.MaxValue)];
        session.TryAdd(Watchers[0]);
    }

    public IReadOnlyList<Watcher> Watchers { get; }

    public bool TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        _delivered();
        return true;
    }

    public void Dispose()
    {
        _session.Remove(Watchers[0]);
        _session.Dispose();
    }

    public void Denied(Watcher watcher, Failure reason) => _session.Dispose();

    public void Unreadable(Failure reason) => _session.Dispose();

    public void Compacted(Watcher watcher, Revision oldest) => _session.Dispose();

    public void Added(Watcher watcher, Revision at)
    {
    }

    public void Reached(Watcher? watcher, Revision revision)
    {
    }
}
