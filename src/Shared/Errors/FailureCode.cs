namespace Shared;

/// <summary>The kinds of failure. <see cref="ErrorTable"/> gives their statuses.</summary>
internal enum FailureCode
{
    /// <summary>The request is invalid.</summary>
    InvalidArgument,

    /// <summary>The request has no credentials, or they are invalid.</summary>
    Unauthenticated,

    /// <summary>The caller lacks a permission.</summary>
    Forbidden,

    /// <summary>What the request names does not exist.</summary>
    NotFound,

    /// <summary>The request conflicts with the current state or with an operation in progress.</summary>
    Conflict,

    /// <summary>The node cannot join the cluster, because it already has data of its own.</summary>
    HasData,

    /// <summary>The node belongs to another cluster.</summary>
    OtherCluster,

    /// <summary>Another member has that name.</summary>
    NameTaken,

    /// <summary>The state of the store or the cluster does not allow the request.</summary>
    PreconditionFailed,

    /// <summary>The revision has been compacted.</summary>
    Compacted,

    /// <summary>The store has not reached the revision yet.</summary>
    FutureRevision,

    /// <summary>A put with <c>ignore_value</c> or <c>ignore_lease</c> named a key that does not exist.</summary>
    KeyNotFound,

    /// <summary>There is no such lease.</summary>
    LeaseNotFound,

    /// <summary>A lease with that id already exists.</summary>
    LeaseExists,

    /// <summary>The lease's TTL exceeds the maximum.</summary>
    LeaseTooLong,

    /// <summary>The lock or election has no holder, or not the one that the caller expects.</summary>
    NotHeld,

    /// <summary>The caller gave up waiting to write keys that another transaction has reserved.</summary>
    Reserved,

    /// <summary>
    /// A transaction read data from uncommitted log entries, and those entries may since have been overwritten.
    /// </summary>
    BasisLost,

    /// <summary>This member did not reach the transaction's revision in time.</summary>
    Behind,

    /// <summary>The request exceeds a size limit.</summary>
    TooLarge,

    /// <summary>Too many requests are queued.</summary>
    TooManyRequests,

    /// <summary>The request or its response does not fit in the memory budget.</summary>
    MemoryExhausted,

    /// <summary>This node belongs to no cluster yet.</summary>
    Unconfigured,

    /// <summary>No leader is known, or it cannot serve yet.</summary>
    NoLeader,

    /// <summary>This member is not the leader, and cannot direct the caller to it.</summary>
    NotLeader,

    /// <summary>The disk has no free space for the WAL.</summary>
    NoSpace,

    /// <summary>The store has reached its quota.</summary>
    QuotaExceeded,

    /// <summary>The request exceeds a limit in the policy of a prefix or a user.</summary>
    LimitExceeded,

    /// <summary>The corruption alarm is raised: the members' states differ.</summary>
    Corrupt,

    /// <summary>This member cannot read a stored value from its disk. Another member may be able to.</summary>
    Unreadable,

    /// <summary>The node is stopping.</summary>
    ShuttingDown,

    /// <summary>The outcome was not known by the deadline.</summary>
    Timeout,

    /// <summary>An internal server error.</summary>
    Internal,

    /// <summary>The path does not support the HTTP method.</summary>
    WrongMethod,

    /// <summary>The response cannot be represented in the requested format.</summary>
    NotAcceptable,

    /// <summary>The HTTP request was sent to the peer port.</summary>
    Misdirected,
}
