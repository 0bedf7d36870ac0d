namespace Quorate.Mvcc;

/// <summary>The error messages for clients. etcd's clients match on them, so they must not change.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ErrorTexts
{
    /// <summary>The message for an exceeded quota.</summary>
    public const string NoSpace = "etcdserver: mvcc: database space exceeded";

    /// <summary>The prefix of every error message about an exceeded policy limit.</summary>
    internal const string LimitExceeded = "quorate: limit exceeded: ";

    /// <summary>The message for an apply error.</summary>
    public static string Of(ApplyError error) => error switch
    {
        ApplyError.None => "ok",
        ApplyError.Compacted => "etcdserver: mvcc: required revision has been compacted",
        ApplyError.FutureRevision => "etcdserver: mvcc: required revision is a future revision",
        ApplyError.LeaseNotFound => "etcdserver: requested lease not found",
        ApplyError.LeaseExists => "etcdserver: lease already exists",
        ApplyError.KeyNotFound => "etcdserver: key not found",
        ApplyError.NoSpace => NoSpace,
        ApplyError.Corrupt => "etcdserver: corrupt cluster",
        ApplyError.TooManyMembers => "the member table is full",
        ApplyError.Conflict => "quorate: conflict",
        ApplyError.BaseCompacted => "quorate: base compacted",
        ApplyError.ConditionFailed => "quorate: condition failed",
        ApplyError.NotACounter => "quorate: not a counter",
        ApplyError.RequestIdReused => "quorate: request id reused",
        ApplyError.RequestIdForgotten => "quorate: request id forgotten",
        ApplyError.Reserved => "quorate: range reserved",
        ApplyError.Pinned => "quorate: revision pinned",
        ApplyError.TooManyClaims => "quorate: too many claims",
        ApplyError.LimitExceeded => LimitExceeded + "a prefix is full",
        ApplyError.TooManyPolicies =>
            $"a cluster can have policies for at most {PolicyTable.PrefixesMax} prefixes and {PolicyTable.UsersMax} "
            + "users; delete some first",
        ApplyError.TooManyPurges =>
            "too many keys have been purged separately; purge a prefix that covers them, or wait until their older "
            + "history has been compacted and has expired",
        ApplyError.PermissionDenied => "etcdserver: permission denied",
        ApplyError.UserNameEmpty => "etcdserver: user name is empty",
        ApplyError.CredentialsRevoked => "etcdserver: invalid auth token",
        ApplyError.RoleNameEmpty => "etcdserver: role name is empty",
        ApplyError.UserExists => "etcdserver: user name already exists",
        ApplyError.UserNotFound => "etcdserver: user name not found",
        ApplyError.RoleExists => "etcdserver: role name already exists",
        ApplyError.RoleNotFound => "etcdserver: role name not found",
        ApplyError.RoleNotGranted => "etcdserver: role is not granted to the user",
        ApplyError.PermissionNotGranted => "etcdserver: permission is not granted to the role",
        ApplyError.RootUserMissing => "etcdserver: root user does not exist",
        ApplyError.RootRoleMissing => "etcdserver: root user does not have root role",
        ApplyError.InvalidAuthManagement => "etcdserver: invalid auth management",
        ApplyError.AuthNotEnabled => "etcdserver: authentication is not enabled",
        ApplyError.AuthFailed => "etcdserver: authentication failed, invalid user ID or password",
        ApplyError.InvalidAuthName =>
            $"the name of a user or role must have at most {AuthLimits.NameBytesMax} bytes, and must not start with a "
            + "zero byte",
        ApplyError.PasswordHashTooLong =>
            $"a password hash must have at most {AuthLimits.PasswordHashBytesMax} bytes; use a bcrypt hash",
        ApplyError.AuthTableFull =>
            $"a cluster can have at most {AuthLimits.UsersMax} users, {AuthLimits.RolesMax} roles, "
            + $"{AuthLimits.RoleGrantsMax} role grants and {AuthLimits.PermissionBytesMax >> 20} MiB of permissions; "
            + "delete some first",
        _ => "the command is malformed",
    };

    /// <summary>The message for a read error.</summary>
    public static string Of(ReadError error) => error switch
    {
        ReadError.None => "ok",
        ReadError.Compacted => Of(ApplyError.Compacted),
        ReadError.FutureRevision => Of(ApplyError.FutureRevision),
        _ => "the cursor belongs to a different range",
    };
}
