namespace Quorate.Mvcc;

/// <summary>Why a committed command changed nothing. Every node computes the same error.</summary>
public enum ApplyError : byte
{
    /// <summary>The command succeeded.</summary>
    None = 0,

    /// <summary>The requested revision has already been compacted.</summary>
    Compacted = 1,

    /// <summary>The requested revision does not exist yet.</summary>
    FutureRevision = 2,

    /// <summary>The lease does not exist.</summary>
    LeaseNotFound = 3,

    /// <summary>A put asked to keep the key's current value or lease, but the key does not exist.</summary>
    KeyNotFound = 4,

    /// <summary>The command is malformed.</summary>
    Malformed = 5,

    /// <summary>The table of members is full.</summary>
    TooManyMembers = 6,

    /// <summary>Puts are rejected because a no-space alarm is active.</summary>
    NoSpace = 7,

    /// <summary>A lease with that id already exists.</summary>
    LeaseExists = 8,

    /// <summary>A key that the transaction read has changed since.</summary>
    Conflict = 9,

    /// <summary>The revision that the transaction read is compacted, so conflicts cannot be detected.</summary>
    BaseCompacted = 10,

    /// <summary>A condition that a transaction attached to its commit is false.</summary>
    ConditionFailed = 11,

    /// <summary>The command increments or decrements a key whose value is not an 8-byte counter.</summary>
    NotACounter = 12,

    /// <summary>The request id belongs to another command.</summary>
    RequestIdReused = 13,

    /// <summary>Another transaction has reserved a key. The command may be retried shortly.</summary>
    Reserved = 14,

    /// <summary>A transaction has pinned a revision that the compaction would discard.</summary>
    Pinned = 15,

    /// <summary>Transactions already hold the maximum number of compaction pins or key reservations.</summary>
    TooManyClaims = 16,

    /// <summary>
    /// An earlier attempt of the commit may have been applied, but the cluster no longer remembers its request id.
    /// </summary>
    RequestIdForgotten = 17,

    /// <summary>Writes are rejected because a corruption alarm is active: the members' states differ.</summary>
    Corrupt = 25,

    /// <summary>The principal lacks a permission that the command needs, or no longer exists.</summary>
    PermissionDenied = 26,

    /// <summary>Authentication is enabled and the command is anonymous, or a new user has no name.</summary>
    UserNameEmpty = 27,

    /// <summary>A new role has no name.</summary>
    RoleNameEmpty = 28,

    /// <summary>A user with that name already exists.</summary>
    UserExists = 29,

    /// <summary>The user does not exist.</summary>
    UserNotFound = 30,

    /// <summary>A role with that name already exists.</summary>
    RoleExists = 31,

    /// <summary>The role does not exist.</summary>
    RoleNotFound = 32,

    /// <summary>The user does not have the role.</summary>
    RoleNotGranted = 33,

    /// <summary>The role has no permission for exactly that range.</summary>
    PermissionNotGranted = 34,

    /// <summary>Authentication cannot be enabled without the user root.</summary>
    RootUserMissing = 35,

    /// <summary>Authentication cannot be enabled unless the user root has the role root.</summary>
    RootRoleMissing = 36,

    /// <summary>The change would lock out root, or the range of a permission is empty.</summary>
    InvalidAuthManagement = 37,

    /// <summary>A token was requested while authentication is disabled.</summary>
    AuthNotEnabled = 38,

    /// <summary>The user's password changed after it was verified and before the token was issued.</summary>
    AuthFailed = 39,

    /// <summary>The name of a new user or role is too long or reserved.</summary>
    InvalidAuthName = 40,

    /// <summary>The password hash is too long.</summary>
    PasswordHashTooLong = 41,

    /// <summary>The change would exceed a limit on users, roles or permissions.</summary>
    AuthTableFull = 42,

    /// <summary>The principal's password has changed since its credentials were checked.</summary>
    CredentialsRevoked = 43,

    /// <summary>The write would exceed the limit on bytes or keys of a prefix.</summary>
    LimitExceeded = 44,

    /// <summary>The maximum number of policies is reached.</summary>
    TooManyPolicies = 45,

    /// <summary>Too many separate keys or ranges have been purged since their history was last compacted.</summary>
    TooManyPurges = 46,
}
