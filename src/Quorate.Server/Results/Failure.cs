using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>Every way in which a call can bring no success. A door has its own number for each.</summary>
internal enum FailureCode
{
    /// <summary>The request itself is wrong.</summary>
    InvalidArgument,

    /// <summary>The request has no credentials, or they are invalid.</summary>
    Unauthenticated,

    /// <summary>The caller lacks a permission.</summary>
    Forbidden,

    /// <summary>What the request names does not exist.</summary>
    NotFound,

    /// <summary>Something else is, or is being done, in its place.</summary>
    Conflict,

    /// <summary>The node holds data that is its own.</summary>
    HasData,

    /// <summary>The node belongs to another cluster.</summary>
    OtherCluster,

    /// <summary>Another member has that name.</summary>
    NameTaken,

    /// <summary>The state of the store or of the cluster does not allow it.</summary>
    PreconditionFailed,

    /// <summary>The history of that revision is given up.</summary>
    Compacted,

    /// <summary>The store does not stand at that revision yet.</summary>
    FutureRevision,

    /// <summary>A put that keeps the value or the lease found no key.</summary>
    KeyNotFound,

    /// <summary>There is no such lease.</summary>
    LeaseNotFound,

    /// <summary>There is a lease of that id already.</summary>
    LeaseExists,

    /// <summary>No lease lives so long.</summary>
    LeaseTooLong,

    /// <summary>Nobody holds it, or another one than the caller thinks.</summary>
    NotHeld,

    /// <summary>A transaction with priority held the keys for as long as the caller waited.</summary>
    Reserved,

    /// <summary>The uncommitted entries that a transaction has read may have been replaced.</summary>
    BasisLost,

    /// <summary>This member did not come to the revision of a transaction in time.</summary>
    Behind,

    /// <summary>Larger than the limit.</summary>
    TooLarge,

    /// <summary>Too much is waiting.</summary>
    TooManyRequests,

    /// <summary>The request or its response does not fit in the <see cref="MemoryBudget"/>.</summary>
    MemoryExhausted,

    /// <summary>This node belongs to no cluster yet.</summary>
    Unconfigured,

    /// <summary>No leader is known, or it cannot serve yet.</summary>
    NoLeader,

    /// <summary>This member does not lead and cannot say who does.</summary>
    NotLeader,

    /// <summary>The disk has no room for more log.</summary>
    NoSpace,

    /// <summary>The state is as large as it may be.</summary>
    QuotaExceeded,

    /// <summary>An alarm says that the states of members differ.</summary>
    Corrupt,

    /// <summary>This member cannot read a stored value from its disk. Another member may be able to.</summary>
    Unreadable,

    /// <summary>The node is stopping.</summary>
    ShuttingDown,

    /// <summary>No answer was known in time.</summary>
    Timeout,

    /// <summary>A fault of this server.</summary>
    Internal,
}

/// <summary>What a call that brought no success may have done.</summary>
internal enum Effect
{
    /// <summary>It only asks: there is nothing that could be done.</summary>
    Asks,

    /// <summary>Certainly nothing, now and later.</summary>
    NotDone,

    /// <summary>It may be done, or be done yet, or not.</summary>
    Unknown,
}

/// <summary>Why a call brought no success: a code for programs, and a sentence for people.</summary>
/// <param name="Code">What kind of refusal.</param>
/// <param name="Message">What is wrong, or what to do.</param>
internal sealed record Failure(FailureCode Code, string Message)
{
    /// <summary>Says that the same request may succeed later, although most of that code may not.</summary>
    public bool HarmlessToRepeat { get; init; }

    /// <summary>Why the cluster would not be changed, or a transaction not done, as a word for programs.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Whether a quorum with a leader would have accepted it. The service layer then explains why there is none.
    /// </summary>
    public bool IsForWantOfQuorum { get; init; }

    /// <summary>Says that a part of what was asked for is done, although most of that code is not.</summary>
    public bool IsPartlyDone { get; init; }

    /// <summary>Of one about a transaction, a claim or a request id: what the store has said.</summary>
    public ApplyResult? Result { get; init; }

    /// <summary>Of one for want of time: what may have been the cause.</summary>
    public TimeoutCause Cause { get; init; }

    /// <summary>What it may have done although it was refused.</summary>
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

    /// <summary>The request is wrong in the way that <paramref name="message"/> says.</summary>
    public static Failure Invalid(string message) => new(FailureCode.InvalidArgument, message);
}
