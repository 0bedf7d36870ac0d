using Quorate.Cli.Serve.Supervised;

namespace Quorate.Cli.Dev.Dashboard;

/// <summary>
/// Merges the traces of all nodes for the dashboard. It also keeps each node's latest state and a timeline, so that a
/// newly opened page can show them. Thread-safe.
/// </summary>
internal sealed class TraceFeed
{
    private const int RecentMax = 4096;
    private const int TimelineMax = 200;
    private readonly Lock _gate = new();
    private readonly Queue<TraceLine> _recent = [];
    private readonly List<TraceLine> _timeline = [];
    private readonly SortedDictionary<string, TraceLine> _processes = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, TraceLine> _states = new(StringComparer.Ordinal);
    private long _count;

    public void Add(TraceLine line)
    {
        lock (_gate)
        {
            if (line.Process is not null)
            {
                if (_processes.GetValueOrDefault(line.Node)?.Process == line.Process)
                {
                    return;
                }

                _processes[line.Node] = line;
            }
            else if (line.State is not null)
            {
                _states[line.Node] = line;
            }
            else if (line.Event is not null)
            {
                AddToTimeline(line);
            }

            _recent.Enqueue(line);
            if (_recent.Count > RecentMax)
            {
                _recent.Dequeue();
            }

            _count++;
        }
    }

    /// <summary>Returns the lines after a position, and advances the position.</summary>
    /// <param name="position">Null for a new reader.</param>
    /// <returns>
    /// A new reader, or one that has fallen too far behind, gets a snapshot instead: each node's process and state,
    /// and the timeline.
    /// </returns>
    public (bool IsSnapshot, TraceLine[] Lines) Read(ref long? position)
    {
        lock (_gate)
        {
            var missed = _count - position;
            position = _count;
            return missed <= _recent.Count
                ? (false, [.. _recent.TakeLast((int)missed).OrderBy(line => line.At)])
                : (true, [.. _processes.Values, .. _states.Values, .. _timeline.OrderBy(line => line.At)]);
        }
    }

    // A lease renewal is a commit, so an idle cluster may report one every second. Of the commits in a row, only the
    // first and the latest are kept, or they would push out the elections.
    private void AddToTimeline(TraceLine line)
    {
        if (IsCommit(line) && _timeline is [.., var older, var newer] && IsCommit(older) && IsCommit(newer))
        {
            _timeline[^1] = line;
            return;
        }

        _timeline.Add(line);
        if (_timeline.Count > TimelineMax)
        {
            _timeline.RemoveAt(0);
        }

        static bool IsCommit(TraceLine one) => one.Event?.Kind == RaftNarrator.Commit;
    }
}
