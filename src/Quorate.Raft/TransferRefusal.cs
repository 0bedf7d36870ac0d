namespace Quorate.Raft;

/// <summary>Why a leadership transfer or a requested election did not start.</summary>
public enum TransferRefusal : byte
{
    /// <summary>This member is not the leader.</summary>
    NotLeader = 1,

    /// <summary>The target is already the leader.</summary>
    LeadsAlready = 2,

    /// <summary>The target is not a voter, or the leader is the only voter.</summary>
    NoSuchVoter = 3,

    /// <summary>A transfer is in progress.</summary>
    UnderWay = 4,

    /// <summary>This member is not a voter.</summary>
    NotAVoter = 5,

    /// <summary>Term and vote of an earlier election are not durable yet.</summary>
    NotDurable = 6,
}
