namespace Quorate.Client;

/// <summary>Why a call failed. Each but <see cref="OutcomeUnknown"/> means that nothing was changed by it.</summary>
public enum QuorateErrorReason
{
    /// <summary>
    /// The write was sent and no answer came: it may have been done, or may still be. Read before you repeat it, or
    /// write with a transaction that cannot do harm twice.
    /// </summary>
    OutcomeUnknown,

    /// <summary>No endpoint could be reached within the time limit.</summary>
    Unreachable,

    /// <summary>Members answered, but the cluster had no leader within the time limit.</summary>
    NoLeader,

    /// <summary>No answer came within the time limit. Only of calls that change nothing.</summary>
    Timeout,

    /// <summary>The request is wrong in itself.</summary>
    InvalidArgument,

    /// <summary>A put was to keep the value or the lease of a key that does not exist.</summary>
    KeyNotFound,

    /// <summary>The lease does not exist, or has ended.</summary>
    LeaseNotFound,

    /// <summary>A lease with this id exists already.</summary>
    LeaseExists,

    /// <summary>The revision is no longer kept.</summary>
    Compacted,

    /// <summary>The revision does not exist yet.</summary>
    FutureRevision,

    /// <summary>The request is larger than the server takes.</summary>
    TooLarge,

    /// <summary>The server has too much to do.</summary>
    TooManyRequests,

    /// <summary>The store has no room for more data.</summary>
    NoSpace,

    /// <summary>The caller may not do this.</summary>
    PermissionDenied,

    /// <summary>The caller did not say who he is, or nobody believes him.</summary>
    Unauthenticated,

    /// <summary>The lock or the leadership is no longer held.</summary>
    NotHeld,

    /// <summary>The server does not know this call.</summary>
    Unsupported,

    /// <summary>The state of the cluster does not allow it now.</summary>
    Refused,

    /// <summary>Data of the cluster is damaged, and it takes no writes.</summary>
    DataLoss,

    /// <summary>A fault of the server.</summary>
    Internal,

    /// <summary>What a transaction has read no longer holds. Run it again.</summary>
    Conflict,

    /// <summary>A transaction was open for longer than its time limit.</summary>
    Expired,

    /// <summary>A key that is used as a counter holds something else.</summary>
    NotCounter,
}
