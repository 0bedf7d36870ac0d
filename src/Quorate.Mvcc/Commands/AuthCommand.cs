namespace Quorate.Mvcc;

/// <summary>
/// A change to the <see cref="AuthTable"/>. The nested records are the only subtypes. Names and ranges are validated
/// when the command is applied, in the same order as in etcd. A failure is reported as an <see cref="ApplyError"/>.
/// </summary>
/// <remarks>
/// Below <see cref="AuthTable.FeatureLevel"/>, <see cref="StateMachine.Allows"/> is false for these commands. The
/// member then rejects the proposal with <c>RefusalReason.FeatureLevel</c>, which the service layer already reports as
/// "etcdserver: not capable". Nothing reaches the log, so callers need no check of their own.
/// </remarks>
internal abstract record AuthCommand : Command
{
    private AuthCommand()
    {
    }

    /// <summary>Enables authentication. The user root must exist and have the role root.</summary>
    public sealed record Enable : AuthCommand;

    /// <summary>Disables authentication and drops all simple tokens.</summary>
    public sealed record Disable : AuthCommand;

    /// <summary>Adds a user.</summary>
    /// <param name="User">The user's name.</param>
    /// <param name="PasswordHash">The bcrypt hash. Ignored if <paramref name="NoPassword"/> is set.</param>
    /// <param name="NoPassword">Whether the user can authenticate only with a certificate.</param>
    public sealed record AddUser(string User, ReadOnlyMemory<byte> PasswordHash, bool NoPassword = false) : AuthCommand;

    /// <summary>Deletes a user and drops the user's simple tokens.</summary>
    public sealed record DeleteUser(string User) : AuthCommand;

    /// <summary>Replaces a password and drops the user's simple tokens. A no-password user stays without one.</summary>
    public sealed record ChangePassword(string User, ReadOnlyMemory<byte> PasswordHash) : AuthCommand;

    /// <summary>Grants a role to a user. The role root can be granted without being added first.</summary>
    public sealed record GrantRole(string User, string Role) : AuthCommand;

    /// <summary>Revokes a role from a user.</summary>
    public sealed record RevokeRole(string User, string Role) : AuthCommand;

    /// <summary>Adds a role without permissions.</summary>
    public sealed record AddRole(string Role) : AuthCommand;

    /// <summary>Deletes a role and revokes it from all users.</summary>
    public sealed record DeleteRole(string Role) : AuthCommand;

    /// <summary>Grants a permission to a role; see <see cref="AuthRole.Grant"/>.</summary>
    public sealed record GrantPermission(string Role, KeyPermission Permission) : AuthCommand;

    /// <summary>Revokes the permissions of a role that have exactly this key and range end.</summary>
    public sealed record RevokePermission(
        string Role, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd = default) : AuthCommand;

    /// <summary>
    /// Records a simple token after the proposer has verified the password. It needs no principal, and does not change
    /// the auth revision. <see cref="ApplyResult.Index"/> is the token's log index.
    /// </summary>
    /// <param name="Hash">The SHA-256 of the token's secret.</param>
    /// <param name="User">The user who logged in.</param>
    /// <param name="IssuedAt">The proposer's wall clock, in Unix seconds.</param>
    /// <param name="PasswordRevision">
    /// The <see cref="AuthUser.PasswordRevision"/> of the password that was verified. If the password has changed
    /// since, the command fails with <see cref="ApplyError.AuthFailed"/>.
    /// </param>
    public sealed record IssueToken(TokenHash Hash, string User, long IssuedAt, ulong PasswordRevision) : AuthCommand;

    /// <summary>
    /// Renews tokens that are in use, by advancing their <see cref="SimpleToken.IssuedAt"/>. It ignores unknown tokens
    /// and does not change the auth revision. It requires cluster feature level <see cref="AuthTable.RenewalLevel"/>.
    /// </summary>
    public sealed record RenewTokens(IReadOnlyList<TokenUse> Uses) : AuthCommand;
}
