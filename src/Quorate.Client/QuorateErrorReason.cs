namespace Quorate.Client;

/// <summary>
/// Specifies why a call failed. Every reason except <see cref="OutcomeUnknown"/> means that the call changed nothing.
/// </summary>
public enum QuorateErrorReason
{
    /// <summary>
    /// The write was sent but not confirmed. It may have been applied, or may still be applied later. Read the keys
    /// before retrying, or use a transaction that is safe to repeat.
    /// </summary>
    OutcomeUnknown,

    /// <summary>No endpoint could be reached within the time limit.</summary>
    Unreachable,

    /// <summary>Members responded, but the cluster had no leader within the time limit.</summary>
    NoLeader,

    /// <summary>
    /// No response arrived within the time limit, or no member could read a stored value. Reported only for calls that
    /// changed nothing.
    /// </summary>
    Timeout,

    /// <summary>The request is invalid.</summary>
    InvalidArgument,

    /// <summary>A put tried to keep the value or lease of a missing key, or a copy or move has no source.</summary>
    KeyNotFound,

    /// <summary>The lease does not exist or has expired.</summary>
    LeaseNotFound,

    /// <summary>A lease with this ID already exists.</summary>
    LeaseExists,

    /// <summary>The revision has been compacted.</summary>
    Compacted,

    /// <summary>The revision is newer than the current revision.</summary>
    FutureRevision,

    /// <summary>The request exceeds the server's size limit.</summary>
    TooLarge,

    /// <summary>The server is overloaded.</summary>
    TooManyRequests,

    /// <summary>The storage quota is exceeded, or the disk is full.</summary>
    NoSpace,

    /// <summary>The caller is not authorized to perform the operation.</summary>
    PermissionDenied,

    /// <summary>The request had no credentials, or they were invalid.</summary>
    Unauthenticated,

    /// <summary>The lock or leadership is no longer held.</summary>
    NotHeld,

    /// <summary>The server does not support the operation.</summary>
    Unsupported,

    /// <summary>The current state of the cluster does not allow the operation.</summary>
    Refused,

    /// <summary>The cluster's data is corrupt, and writes are rejected.</summary>
    DataLoss,

    /// <summary>An internal error occurred in the server or the client.</summary>
    Internal,

    /// <summary>Data that a transaction, revert, copy or move depends on has changed.</summary>
    Conflict,

    /// <summary>The transaction exceeded its time limit.</summary>
    Expired,

    /// <summary>A key that is used as a counter contains a value that is not a counter.</summary>
    NotCounter,

    /// <summary>
    /// No TLS connection could be established: one side rejected the other's certificate, or only one side uses TLS.
    /// </summary>
    TlsHandshakeFailed,

    /// <summary>A login was attempted while authentication is disabled.</summary>
    AuthNotEnabled,

    /// <summary>The user does not exist.</summary>
    UserNotFound,

    /// <summary>A user with this name already exists.</summary>
    UserExists,

    /// <summary>The role does not exist.</summary>
    RoleNotFound,

    /// <summary>A role with this name already exists.</summary>
    RoleExists,

    /// <summary>
    /// The request exceeds a policy's limit on bytes, keys, watchers or leases, and had no effect. The message names
    /// the limit. An exceeded request rate is <see cref="TooManyRequests"/>.
    /// </summary>
    LimitExceeded,

    /// <summary>The destination of a copy or move already exists.</summary>
    KeyExists,
}
