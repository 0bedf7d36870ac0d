namespace Quorate.Node;

/// <summary>A node's membership state. The values are part of the format; see docs/format/peer.md.</summary>
public enum NodeState : byte
{
    /// <summary>Belongs to a running cluster of which it is not the only member.</summary>
    Member = 0,

    /// <summary>Belongs to no cluster. It waits to be added to one, and never campaigns.</summary>
    Unconfigured = 1,

    /// <summary>A single-node cluster that has only its startup entries. Another cluster may add it.</summary>
    Alone = 2,

    /// <summary>A single-node cluster that has data or a change in progress. No other cluster may add it.</summary>
    AloneWithData = 3,

    /// <summary>Was removed from its cluster, and is inactive until it is reset.</summary>
    Removed = 4,

    /// <summary>A single-node cluster that is still replaying its log, so it may or may not have data.</summary>
    Starting = 5,

    /// <summary>
    /// The node is bootstrapping, and is waiting to reach the other initial members. It has no data and has not
    /// participated in Raft. Any cluster may therefore add it, including one formed by those other members.
    /// </summary>
    FirstStart = 6,

    /// <summary>
    /// Its data directory was rolled back, so it has lost entries that it had acknowledged. It does not participate in
    /// Raft until it rejoins as a new member.
    /// </summary>
    WentBack = 7,
}
