using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>Decides what a caller may do, for every API; see SECURITY.md.</summary>
/// <param name="member">Supplies the users and roles.</param>
/// <param name="authenticator">Identifies callers.</param>
/// <param name="guard">Protects admin calls while auth is off.</param>
internal sealed class Authorizer(IHostedMember member, Authenticator authenticator, AdminGuard guard)
{
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromSeconds(5);

    private volatile AuthTable _last = AuthTable.Empty;

    /// <summary>
    /// The latest users and roles. While the member restarts or after it has stopped, this is the last table that was
    /// read.
    /// </summary>
    public AuthTable Table
    {
        get
        {
            try
            {
                var table = member.Auth;
                return table == _last ? table : _last = table;
            }
            catch (Exception gone) when (gone is MemberRestartingException or ObjectDisposedException)
            {
                return _last;
            }
        }
    }

    /// <summary>
    /// Identifies the sender of a request and checks its access. Returns the caller, and an error if access is denied.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<(Caller Caller, Failure? Denial)> AdmitAsync(
        Credentials credentials, Access access, CancellationToken callerGone)
    {
        if (access == Access.Anyone)
        {
            return (await authenticator.AuthenticateAsync(new Credentials(credentials.Address), callerGone), null);
        }

        var notReady = member.CatchUp == CatchUp.Done ? null : await WaitForUsersAsync(credentials, access, callerGone);
        for (var isRetry = false; ; isRetry = true)
        {
            var table = Table;
            var caller = await authenticator.AuthenticateAsync(credentials, callerGone);
            var denial = notReady ?? await AuthorizeAsync(caller, access, callerGone);
            if (denial is null || isRetry || !table.IsEnabled || !await HasChangedAsync(table))
            {
                return (caller, denial);
            }
        }
    }

    /// <summary>
    /// Returns the caller of a key/value request if <see cref="AdmitAsync"/> would admit it without waiting, and
    /// otherwise null. Nothing is remembered between requests, so each is checked against the latest users.
    /// </summary>
    public Caller? TryAdmit(Credentials credentials, Access access) =>
        access == Access.Scoped && member.CatchUp == CatchUp.Done
        && authenticator.TryAuthenticate(credentials) is { } caller
        && Table is var table && (!table.IsEnabled || Check(caller, Privilege.AnyUser, table, view: null) is null)
            ? caller
            : null;

    /// <summary>Returns null if the caller has the required access, and otherwise the error.</summary>
    public ValueTask<Failure?> AuthorizeAsync(Caller caller, Access access, CancellationToken callerGone) =>
        Table is { IsEnabled: true } table
            ? access switch
            {
                Access.Anyone or Access.ScopedPerRequest => default,
                Access.Join => PeerAccess.AuthorizeAsync(caller, table, Check(caller, Privilege.Root, table, null)),
                Access.UserOrPeer =>
                    PeerAccess.AuthorizeAsync(caller, table, Check(caller, Privilege.AnyUser, table, null)),
                Access.User or Access.Scoped => new(Check(caller, Privilege.AnyUser, table, null)),
                _ => new(Check(caller, Privilege.Root, table, null)),
            }
            : access is Access.Admin or Access.Setup or Access.Join
                ? guard.AuthorizeAsync(caller.Credentials, access, callerGone)
                : default;

    /// <summary>
    /// Checks whether the caller would be allowed to make an admin request. Returns the error, or null if allowed.
    /// </summary>
    public ValueTask<Failure?> PredictAdminAsync(Caller caller, Credentials credentials, CancellationToken gone) =>
        Table.IsEnabled ? new(Check(caller, Privilege.Root)) : guard.AuthorizeAsync(credentials, Access.Admin, gone);

    /// <summary>Checks a permission. A follower catches up with the leader before it denies one.</summary>
    public ValueTask<Failure?> AuthorizeAsync(Caller caller, in Privilege needed)
    {
        var table = Table;
        return table.IsEnabled && Check(caller, needed) is { } denial
            ? CheckAgainAsync(caller, needed, table, denial)
            : default;
    }

    /// <summary>Whether the caller may run a command, according to this member's applied state.</summary>
    public bool Allows(Caller caller, Command command) =>
        !Table.IsEnabled || Check(caller, Privilege.Run(command)) is null;

    /// <summary>Whether auth is enabled and the caller has the root role.</summary>
    public bool IsRoot(Caller caller) => Table.IsEnabled && Check(caller, Privilege.Root) is null;

    /// <summary>
    /// Checks a permission against this member's applied state. Returns the error, or null if it is granted.
    /// </summary>
    public Failure? Check(Caller caller, in Privilege needed)
    {
        var table = Table;
        if (!table.IsEnabled || !needed.IsForCommand || !needed.NeedsView(PermissionsOf(caller, table)))
        {
            return Check(caller, needed, table, view: null);
        }

        try
        {
            using var view = member.OpenView();
            return Check(caller, needed, view);
        }
        catch (MemberRestartingException)
        {
            return CatchUpFailures.Of(CatchUp.Replaying);
        }
    }

    /// <summary>
    /// Checks a permission against the view that will be read. Returns the error, or null if it is granted.
    /// </summary>
    public static Failure? Check(Caller caller, in Privilege needed, ReadView view) =>
        Check(caller, needed, view.Auth, view);

    /// <summary>Null if the caller may read the keys of all these leases, else the error.</summary>
    public static Failure? CheckLeases(Caller caller, IEnumerable<long> leases, ReadView view)
    {
        var user = PermissionsOf(caller, view.Auth);
        return !view.Auth.IsEnabled || user.IsRoot || leases.All(id => CommandPolicy.CanReadLease(user, id, view))
            ? null
            : AuthFailures.Denied;
    }

    /// <summary>
    /// The caller's key permissions in a view. Used by calls that filter out the keys that the caller may not read.
    /// </summary>
    public static UserPermissions PermissionsIn(ReadView view, Caller caller) =>
        view.Auth.IsEnabled ? PermissionsOf(caller, view.Auth) : UserPermissions.Root;

    /// <summary>
    /// Adds the caller to the command's header, so that the state machine can authorize the command again when applying
    /// it.
    /// </summary>
    public CommandHead AddPrincipal(CommandHead head, Caller caller, Command command)
    {
        // The principal is the user that the command runs as. While auth is off, data commands omit it, which the state
        // machine treats as anonymous. Lease renewals always omit it, because several share one log entry. Only the
        // service layer authorizes them.
        var principal = command is LeaseRenewCommand ? null
            : ReferenceEquals(caller, Caller.Node) ? AuthTable.System
            : Table.IsEnabled ? (caller.User is { } user && !AuthTable.IsReserved(user) ? user : AuthTable.Anonymous)
            : command is CompactCommand or AlarmCommand or ReleaseCommand or LeaseRevokeCommand ? AuthTable.Anonymous
            : null;
        return principal is null ? head : head with { Principal = principal, AuthRevision = caller.AuthRevision };
    }

    private static Failure? Check(Caller caller, in Privilege needed, AuthTable table, ReadView? view)
    {
        if (!table.IsEnabled || ReferenceEquals(caller, Caller.Node))
        {
            return null;
        }

        var user = FindUser(caller, table);
        if (user is not null && needed.IsHeldBy(user, user.Resolve(table.Roles), view))
        {
            return null;
        }

        return caller.Error ?? (caller.User is null ? AuthFailures.Anonymous
            : user is null && caller.AuthRevision != ulong.MaxValue ? AuthFailures.InvalidToken
            : needed.NeedsRoot ? AuthFailures.NotRoot
            : KeyNeed.Deny(needed.Keys, PermissionsOf(caller, table)));
    }

    private static UserPermissions PermissionsOf(Caller caller, AuthTable table) =>
        ReferenceEquals(caller, Caller.Node) ? UserPermissions.System
        : FindUser(caller, table)?.Resolve(table.Roles) ?? UserPermissions.None;

    // Returns null if the user was deleted, or the password has changed since the caller authenticated. In both cases
    // the caller's open streams are closed. Token expiry is not checked here, so it leaves them open.
    private static AuthUser? FindUser(Caller caller, AuthTable table) =>
        caller is { Error: null, User: { } name } && table.Users.Find(name) is { } user
        && user.PasswordRevision <= caller.AuthRevision
            ? user
            : null;

    private async ValueTask<Failure?> CheckAgainAsync(
        Caller caller, Privilege needed, AuthTable table, Failure denial) =>
        await HasChangedAsync(table) ? Check(caller, needed) : denial;

    // Catches up with the leader, and returns whether the auth table has changed. This avoids denying a permission that
    // was just granted through another member, and that this member has not applied yet.
    private async ValueTask<bool> HasChangedAsync(AuthTable seen)
    {
        if (member.Raft.Leader != NodeId.None && member.Raft.Role != RaftRole.Leader)
        {
            await member.ReadIndexAsync(authenticator.CatchUpTimeout);
        }

        return Table is var now && (now.Revision != seen.Revision || now.IsEnabled != seen.IsEnabled);
    }

    private async ValueTask<Failure?> WaitForUsersAsync(
        Credentials credentials, Access access, CancellationToken callerGone)
    {
        var hasSecret = credentials is not { Token: null, Basic: null };
        try
        {
            return CanAdmit(access, hasSecret)
                || await member.WaitForAsync(_ => CanAdmit(access, hasSecret), ReplayTimeout, callerGone)
                    ? null
                    : CatchUpFailures.Of(member.CatchUp);
        }
        catch (MemberRestartingException)
        {
            return CatchUpFailures.Of(member.CatchUp);
        }
    }

    // Whether a request can be authorized now, or must wait for this member to catch up. Until then, the member's auth
    // table may wrongly show auth as disabled.
    // - Key/value requests with a token or password must wait, so that they are not treated as anonymous.
    // - Key/value requests without one are admitted, and wait later in the service layer.
    // - Status and join requests are admitted where possible, because restoring a quorum may need them.
    private bool CanAdmit(Access access, bool hasSecret) => (member.CatchUp, access) switch
    {
        (CatchUp.Done, _) => true,
        (CatchUp.Replaying, _) => false,
        (_, Access.Join) => true,
        (CatchUp.ConfirmingAuth, Access.UserOrPeer) => Table.IsEnabled,
        (_, Access.UserOrPeer) => true,
        (_, Access.Scoped or Access.ScopedPerRequest) => !hasSecret || member.HasLeft,

        // A node that has never been part of a running cluster has no users, and must accept setup requests.
        (CatchUp.Joining, not Access.Root) => true,
        _ => false,
    };
}
