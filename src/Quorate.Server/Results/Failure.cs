using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>The kinds of failure. Each API maps them to its own status codes.</summary>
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

    /// <summary>The request or its response does not fit in the <see cref="MemoryBudget"/>.</summary>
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
}

/// <summary>Whether a failed call may have changed anything.</summary>
internal enum Effect
{
    /// <summary>
    /// The call failed with <c>NotFound</c>. The HTTP error response reports no <c>outcome</c>.
    /// </summary>
    Asks,

    /// <summary>The call had no effect, and never will.</summary>
    NotDone,

    /// <summary>The call may have taken effect, or may still do so.</summary>
    Unknown,
}

/// <summary>Why a call failed, as a machine-readable code and a message.</summary>
/// <param name="Code">The kind of failure.</param>
/// <param name="Message">What is wrong, or what to do.</param>
internal sealed record Failure(FailureCode Code, string Message)
{
    /// <summary>Marks the failure as retryable, even if its code usually is not.</summary>
    public bool HarmlessToRepeat { get; init; }

    /// <summary>The machine-readable reason why a cluster change or a transaction was rejected.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Whether the call failed for lack of a leader or a quorum. The service layer then adds a diagnosis.
    /// </summary>
    public bool IsForWantOfQuorum { get; init; }

    /// <summary>Marks the request as partly applied, even if its code usually means that it had no effect.</summary>
    public bool IsPartlyDone { get; init; }

    /// <summary>
    /// The state machine's result for the failed command. Set only if the failure concerns a request id, a transaction,
    /// or a transaction's claim on a revision or on keys.
    /// </summary>
    public ApplyResult? Result { get; init; }

    /// <summary>
    /// Set if a revision cannot be reverted because some of its keys' history was compacted or purged. The caller can
    /// still revert the keys under this prefix.
    /// </summary>
    public byte[]? KeptPrefix { get; init; }

    /// <summary>The likely cause, if the failure is a timeout.</summary>
    public TimeoutCause Cause { get; init; }

    /// <summary>Whether the call may have taken effect despite the failure.</summary>
    public Effect Effect => IsPartlyDone ? Effect.Unknown
        : Code switch
        {
            FailureCode.NotFound => Effect.Asks,
            FailureCode.Timeout or FailureCode.Internal => Effect.Unknown,
            _ => Effect.NotDone,
        };

    /// <summary>Whether the same request may be sent again.</summary>
    public bool Retryable => HarmlessToRepeat || Code is FailureCode.TooManyRequests or FailureCode.Unconfigured
        or FailureCode.NoLeader or FailureCode.NotLeader or FailureCode.NoSpace or FailureCode.ShuttingDown
        or FailureCode.Unreadable;

    /// <summary>The failure for an invalid request.</summary>
    public static Failure Invalid(string message) => new(FailureCode.InvalidArgument, message);
}
