namespace Quorate.Raft;

/// <summary>
/// Why a proposal or read was rejected. A rejected request never takes effect. The values are part of the peer
/// protocol.
/// </summary>
public enum RefusalReason : byte
{
    /// <summary>This member knows no leader.</summary>
    NoLeader = 1,

    /// <summary>The member that received the request is not the leader.</summary>
    NotLeader = 2,

    /// <summary>Too many requests are waiting to be persisted, confirmed by a quorum or applied.</summary>
    Overloaded = 4,

    /// <summary>A leadership transfer is in progress.</summary>
    Transferring = 5,

    /// <summary>The disk is too full to write the log.</summary>
    NoSpace = 6,

    /// <summary>This node belongs to no cluster yet.</summary>
    Unconfigured = 7,

    /// <summary>The node is stopping.</summary>
    ShuttingDown = 8,

    /// <summary>
    /// This node was removed from its cluster. The Raft core never returns this reason, because it does not track
    /// removed members; the node that hosts it does.
    /// </summary>
    Removed = 9,

    /// <summary>This node is joining another cluster.</summary>
    Joining = 10,

    /// <summary>Not every member supports the command. The node checks this before proposing.</summary>
    FeatureLevel = 11,
}
