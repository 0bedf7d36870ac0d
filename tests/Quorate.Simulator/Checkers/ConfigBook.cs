using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// Every configuration that any node has appended, by entry. A node's current configuration is derived from its log,
/// independently of what the node reports.
/// </summary>
internal sealed class ConfigBook
{
    private readonly List<(EntryId Id, ClusterConfig Config)> _written = [];

    /// <summary>Records an entry's configuration, which must be the same on every node.</summary>
    public void Add(EntryId id, ClusterConfig config)
    {
        var at = _written.Count;
        while (at > 0 && _written[at - 1].Id.Index >= id.Index)
        {
            at--;
            if (_written[at].Id == id)
            {
                if (!_written[at].Config.Equals(config))
                {
                    throw new CheckerException("Membership", $"{id} is {_written[at].Config} here, {config} there");
                }

                return;
            }
        }

        _written.Insert(at, (id, config));
    }

    /// <summary>The latest configuration in a log, up to an index (thesis 4.1).</summary>
    public (LogIndex Index, ClusterConfig Config) At(TermList log, int upTo)
    {
        for (var at = _written.Count - 1; at >= 0; at--)
        {
            var (id, config) = _written[at];
            if ((int)id.Index.Value <= upTo && log.Holds(id))
            {
                return (id.Index, config);
            }
        }

        return (LogIndex.Zero, ClusterConfig.Empty);
    }

    /// <summary>Records the cluster configurations in a Raft log, even if their entries are not on disk yet.</summary>
    public void Learn(RaftLog log)
    {
        foreach (var config in log.Configs)
        {
            if (config.Index > log.Before.Index)
            {
                Add(log.IdAt(config.Index), config.Config);
            }
        }
    }

    /// <summary>
    /// The latest cluster configuration in a node's log, at or before <c>upTo</c>. The trimmed start of the log held
    /// only committed entries, so <c>committed</c> is searched in place of that part.
    /// </summary>
    public (LogIndex Index, ClusterConfig Config) At(RaftLog log, TermList committed, LogIndex upTo)
    {
        Learn(log);
        for (var at = _written.Count - 1; at >= 0; at--)
        {
            var (id, config) = _written[at];
            if (id.Index <= upTo && (id.Index <= log.Before.Index ? committed.Holds(id) : log.Matches(id)))
            {
                return (id.Index, config);
            }
        }

        return (LogIndex.Zero, ClusterConfig.Empty);
    }

    /// <summary>
    /// Whether a predicate holds for a majority of the voters; in a joint configuration, of both sets.
    /// </summary>
    public static bool IsQuorum(ClusterConfig config, Func<NodeId, bool> says) =>
        !config.Voters.IsEmpty && IsMajority(config.Voters, says)
        && (!config.IsJoint || IsMajority(config.OutgoingVoters, says));

    private static bool IsMajority(ReadOnlySpan<NodeId> voters, Func<NodeId, bool> says)
    {
        var count = 0;
        foreach (var voter in voters)
        {
            count += says(voter) ? 1 : 0;
        }

        return AbstractRules.IsQuorum(count, voters.Length);
    }
}
