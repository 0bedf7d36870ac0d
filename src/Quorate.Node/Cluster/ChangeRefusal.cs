namespace Quorate.Node;

/// <summary>
/// Why a membership change was rejected. A rejected change never takes effect. The values are part of the peer
/// protocol.
/// </summary>
public enum ChangeRefusal : byte
{
    /// <summary>No leader is known, or the member that received the request is no longer the leader.</summary>
    NoLeader = 1,

    /// <summary>This node belongs to no cluster.</summary>
    Unconfigured = 2,

    /// <summary>This node was removed from its cluster.</summary>
    Removed = 3,

    /// <summary>The node is stopping.</summary>
    ShuttingDown = 4,

    /// <summary>Another change was not finished in time; try again.</summary>
    ChangeUnderWay = 5,

    /// <summary>
    /// The leader has not committed an entry in its term yet, or is transferring leadership; try again.
    /// </summary>
    NotReady = 6,

    /// <summary>Too many requests are waiting to be persisted, committed or applied; try again.</summary>
    Overloaded = 7,

    /// <summary>No member has that id.</summary>
    NoSuchMember = 8,

    /// <summary>The member is the last voter.</summary>
    LastVoter = 9,

    /// <summary>Too few of the voters that would remain are connected.</summary>
    WouldLoseQuorum = 10,

    /// <summary>The member is already a voter.</summary>
    NotALearner = 11,

    /// <summary>The learner did not catch up in time; try again.</summary>
    NotCaughtUp = 12,

    /// <summary>A name or URL is invalid.</summary>
    Invalid = 13,

    /// <summary>Another member has that name.</summary>
    NameTaken = 14,

    /// <summary>Another member has that URL.</summary>
    UrlTaken = 15,

    /// <summary>No node responded at that address.</summary>
    Unreachable = 16,

    /// <summary>The target node has data of its own.</summary>
    HasData = 17,

    /// <summary>The target node belongs to another cluster, or is not the expected member.</summary>
    OtherCluster = 18,

    /// <summary>The target node supports none of our protocol versions.</summary>
    OtherProtocol = 19,

    /// <summary>The target member has lost its data directory and must rejoin as a new member.</summary>
    OtherDirectory = 20,

    /// <summary>The target node is joining a cluster or adding a member; try again.</summary>
    Busy = 21,

    /// <summary>Too many members, or too many learners.</summary>
    TooMany = 22,

    /// <summary>The target node does not support the cluster's feature level.</summary>
    OlderFeatures = 23,
}
