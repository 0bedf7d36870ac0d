namespace Quorate.Node;

/// <summary>What a long-lived call needs from its member. The call ends when one of these is lost.</summary>
[Flags]
internal enum StreamNeeds
{
    /// <summary>
    /// The call continues whatever happens to the member, because it only reads from a view that is already open.
    /// </summary>
    None = 0,

    /// <summary>
    /// The node is an active member that receives entries, and the same member as when the call began.
    /// </summary>
    Membership = 1,

    /// <summary>
    /// The call ends if the member, as a follower, cannot write the leader's entries to disk for longer than the
    /// request timeout.
    /// </summary>
    Disk = 2,

    /// <summary>
    /// The call ends if the member has no leader for more than three heartbeats. That is long enough for a leadership
    /// transfer.
    /// </summary>
    SteadyLeader = 4,

    /// <summary>The call ends if the member has no leader for more than three election timeouts, as in etcd.</summary>
    Leader = 8,

    /// <summary>
    /// The call may begin without a leader, but ends if the member has none for longer than the request timeout.
    /// </summary>
    EventualLeader = 16,

    /// <summary>The requirements of every call that waits for changes, such as a watch.</summary>
    Changes = Membership | Disk,
}

/// <summary>Why a member cannot serve a long-lived call, such as a watch.</summary>
internal enum StreamEnd
{
    /// <summary>The member has stopped, or was replaced by another one in the same process.</summary>
    Replaced,

    /// <summary>The member was removed from its cluster.</summary>
    Removed,

    /// <summary>The node has not joined a cluster yet.</summary>
    Unconfigured,

    /// <summary>
    /// The member no longer takes part in its cluster: its state is corrupt, it has lost data that it had acknowledged,
    /// or its peers reject it.
    /// </summary>
    Withdrawn,

    /// <summary>The member has no contact with a leader.</summary>
    NoLeader,

    /// <summary>The member cannot write its log, so it applies nothing while the cluster continues.</summary>
    DiskStalled,

    /// <summary>The member gets the leader's heartbeats but not its entries.</summary>
    LinkStalled,
}
