using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// A client that watches a few key ranges on one machine. It reconnects when that machine stops, and also at random
/// times. Each watch then resumes from its next unread revision.
/// </summary>
internal sealed class WatchClient(SimCluster cluster, SimRandom random)
{
    private const int WatchersMax = 5;
    private readonly List<Entry> _entries = [];
    private IReadOnlyList<SimNode>? _core;
    private WatchStream? _stream;
    private int _round;

    /// <summary>Whether all its watchers have reached the latest revision.</summary>
    public bool HasHeardAll => _entries.TrueForAll(static entry => entry.Heard.HasHeardAll);

    /// <summary>The time until the client resumes reading.</summary>
    public long PauseLeftUs => Math.Max(0, (_stream?.ReadsAtUs ?? 0) - cluster.Events.Now);

    /// <summary>Starts random watches at a random machine.</summary>
    public void Begin()
    {
        _core = null;
        Connect();
        ActLater(++_round);
    }

    /// <summary>
    /// Connects to one of the given healthy machines, and requests progress notifications until all watchers have
    /// reached the latest revision.
    /// </summary>
    public void CatchUp(IReadOnlyList<SimNode> core)
    {
        _core = core;
        if (_stream is { } stream && !cluster.MembersAmong(core).Contains(stream.Node))
        {
            EndStream();
        }

        Connect();
        AskAgain();
    }

    /// <summary>Called when a member stops, which closes its streams.</summary>
    public void MemberEnded(SimNode node)
    {
        if (_stream?.Node == node)
        {
            EndStream();
            cluster.Events.After(random.Below(_core is null ? 1_000_000 : 10_000), Connect);
        }
    }

    /// <summary>Handles the confirmation of a new watcher.</summary>
    public void Added(Watcher watcher, long at)
    {
        if (Find(watcher) is { } entry)
        {
            entry.IsAdded = true;
            entry.Heard.Next = entry.Heard.Next == 0 ? at + 1 : entry.Heard.Next;
        }
    }

    /// <summary>Handles a batch of events.</summary>
    public void Changed(Watcher watcher, IReadOnlyList<WatchEvent> changes, long upTo) =>
        Find(watcher)?.Heard.Changed(changes, upTo);

    /// <summary>
    /// Handles a progress notification. If the watcher is null, it applies to every watcher whose creation the member
    /// has confirmed.
    /// </summary>
    public void Reached(Watcher? watcher, long revision)
    {
        cluster.Table.Count(FaultKind.WatchProgress);
        foreach (var entry in _entries)
        {
            if (entry.IsAdded && (watcher is null || entry.Watcher == watcher))
            {
                entry.Heard.Reached(revision);
            }
        }
    }

    /// <summary>Handles cancellation by compaction, and resumes at the oldest remaining revision.</summary>
    public void Compacted(Watcher watcher, long oldest)
    {
        cluster.Table.Count(FaultKind.WatchCompacted);
        if (Find(watcher) is { } entry)
        {
            entry.Heard.Compacted(oldest);
            Watch(entry);
        }
    }

    /// <summary>A member could not read a change from its disk, so the client resumes on a new stream.</summary>
    public void Failed() => Move(_stream!);

    // Connects to a random machine. Retries a tick later if that machine is down, or has restarted and not yet
    // reapplied the entries that it served before.
    private void Connect()
    {
        if (_stream is not null)
        {
            return;
        }

        var nodes = _core is null ? cluster.WatchedNodes : cluster.MembersAmong(_core);
        if (nodes.Count == 0 || random.Pick(nodes) is not { IsUp: true, Member.IsRestored: true } node)
        {
            cluster.Events.After(cluster.TickUs, Connect);
            return;
        }

        _stream = new WatchStream(cluster, random, node, this);
        foreach (var entry in _entries)
        {
            cluster.Table.Count(FaultKind.WatcherMoved);
            Watch(entry);
        }
    }

    private void Move(WatchStream stream)
    {
        // Close the stream first, so that a full buffer does not block the request to remove its watchers.
        var watchers = Watchers;
        EndStream();
        stream.Ask(hub => watchers.ForEach(hub.Remove));
        Connect();
    }

    private void EndStream()
    {
        _stream?.End();
        _stream = null;
    }

    private void ActLater(int round) => cluster.Events.After(1 + random.Exponential(1_000_000), () =>
    {
        if (cluster.IsFaulty && round == _round)
        {
            // Sometimes perform several random watch actions in a row, before the server has handled the first.
            do
            {
                Act();
            }
            while (random.Chance(0.4));
            ActLater(round);
        }
    });

    private void Act()
    {
        switch (random.Below(8))
        {
            case < 3 when _entries.Count < WatchersMax:
                _entries.Add(Draw());
                Watch(_entries[^1]);
                break;
            case 3 when _entries.Count > 1:
                var left = random.Pick(_entries);
                _entries.Remove(left);
                _stream?.Ask(hub => hub.Remove(left.Watcher!));
                break;
            case 4 when _stream is { } stream:
                Move(stream);
                break;
            case 5:
                AskHowFarNextIs();
                break;
            case > 5 when _stream is { } stream:
                var all = Watchers;
                stream.Ask(hub => hub.Ask(stream, all, about: null));
                break;
        }
    }

    private Entry Draw()
    {
        var from = 0L;
        var revision = cluster.History.RevisionTold;
        switch (random.Below(4))
        {
            case 0 when cluster.Plan.Has(FaultKind.WatchOfPast):
                cluster.Table.Count(FaultKind.WatchOfPast);
                from = random.Between(1, revision);
                break;
            case 1 when cluster.Plan.Has(FaultKind.WatchOfFuture):
                cluster.Table.Count(FaultKind.WatchOfFuture);
                from = revision + random.Between(2, 200);
                break;
        }

        var key = $"k{random.Below(cluster.Plan.Keys):D4}";
        var (low, high) = random.Below(3) switch { 0 => (key, key + "\0"), 1 => (key, "l"), _ => ("k", "l") };
        var heard = new WatchChecker(cluster.History.Model, low, high)
        {
            Next = from,
            NoPuts = random.Chance(0.1),
            NoDeletes = random.Chance(0.1),
            WithBefore = random.Chance(0.5),
        };
        return new Entry(heard);
    }

    private void Watch(Entry entry)
    {
        if (_stream is { } stream)
        {
            var watcher = new Watcher(entry.Heard.Query, stream);
            (entry.Watcher, entry.IsAdded) = (watcher, false);
            stream.Ask(hub => hub.Add(watcher));
        }
    }

    // Requests a progress notification on every tick. This continues after the client has caught up, because a lease
    // may still expire and create a new revision.
    private void AskAgain()
    {
        if (_core is not null)
        {
            AskHowFarNextIs();
            cluster.Events.After(cluster.TickUs, AskAgain);
        }
    }

    private void AskHowFarNextIs()
    {
        if (_stream is { } stream && _entries.Find(static entry => !entry.Heard.HasHeardAll) is { Watcher: { } next })
        {
            stream.Ask(hub => hub.Ask(stream, [next], next));
        }
    }

    private List<Watcher> Watchers => _entries.ConvertAll(static entry => entry.Watcher!);

    private Entry? Find(Watcher watcher) => _entries.Find(entry => entry.Watcher == watcher);

    /// <summary>One logical watch. It gets a new watcher each time the client reconnects.</summary>
    private sealed class Entry(WatchChecker heard)
    {
        public WatchChecker Heard => heard;

        public Watcher? Watcher { get; set; }

        /// <summary>Whether the member has confirmed that it created the watcher.</summary>
        public bool IsAdded { get; set; }
    }
}
