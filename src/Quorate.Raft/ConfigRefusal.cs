namespace Quorate.Raft;

/// <summary>
/// Why a configuration change was rejected. A rejected change never takes effect. The values are part of the peer
/// protocol.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ConfigRefusal : byte
{
    /// <summary>This member is not the leader.</summary>
    NotLeader = 1,

    /// <summary>
    /// The leader has not committed an entry in its term yet, so an older change may still be pending.
    /// </summary>
    NotReady = 2,

    /// <summary>A leadership transfer is in progress.</summary>
    Transferring = 3,

    /// <summary>Another change is not finished; one at a time.</summary>
    ChangeUnderWay = 4,

    /// <summary>The leader has too large a backlog of entries to persist, commit or apply.</summary>
    Overloaded = 5,

    /// <summary>The change would leave no voter.</summary>
    LastVoter = 6,

    /// <summary>The change adds a voter that is not a learner yet.</summary>
    NotALearner = 7,

    /// <summary>The change would demote a voter to a learner.</summary>
    StillAVoter = 8,

    /// <summary>The learner to be promoted has not caught up with the log.</summary>
    NotCaughtUp = 9,

    /// <summary>
    /// Too few of the resulting voters are connected to the leader, so the cluster would lose quorum.
    /// </summary>
    WouldLoseQuorum = 10,
}
