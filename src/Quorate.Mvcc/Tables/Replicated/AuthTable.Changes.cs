namespace Quorate.Mvcc;

/// <content>Applies commands, with the outcomes and the order of checks of etcd 3.7.</content>
internal sealed partial class AuthTable
{
    /// <summary>
    /// Applies the command at log index <paramref name="index"/>. A null command stands for a malformed one.
    /// </summary>
    public AuthTable Apply(AuthCommand? command, ulong index, out ApplyError error)
    {
        var change = command switch
        {
            AuthCommand.Enable => Enable(),
            AuthCommand.Disable => Disable(),
            AuthCommand.AddUser add => AddUser(add),
            AuthCommand.DeleteUser delete => DeleteUser(delete.User),
            AuthCommand.ChangePassword password => ChangePassword(password.User, password.PasswordHash),
            AuthCommand.GrantRole grant => GrantRole(grant.User, grant.Role),
            AuthCommand.RevokeRole revoke => RevokeRole(revoke.User, revoke.Role),
            AuthCommand.AddRole add => AddRole(add.Role),
            AuthCommand.DeleteRole delete => DeleteRole(delete.Role),
            AuthCommand.GrantPermission grant => GrantPermission(grant.Role, grant.Permission),
            AuthCommand.RevokePermission revoke => RevokePermission(revoke),
            AuthCommand.IssueToken issue => IssueToken(issue, index),
            AuthCommand.RenewTokens renew => RenewTokens(renew.Uses),
            _ => ApplyError.Malformed,
        };
        error = change.Table is { IsOverLimit: true } ? ApplyError.AuthTableFull : change.Error;
        return error == ApplyError.None ? change.Table! : this;
    }

    private bool IsOverLimit => Users.Count > AuthLimits.UsersMax || Roles.Count > AuthLimits.RolesMax
        || Grants.Count > AuthLimits.RoleGrantsMax || PermissionBytes > AuthLimits.PermissionBytesMax;

    private Change Enable()
    {
        if (IsEnabled)
        {
            return this;
        }

        if (Users.Find(Root) is not { } root)
        {
            return ApplyError.RootUserMissing;
        }

        if (!root.Roles.Contains(Root))
        {
            return ApplyError.RootRoleMissing;
        }

        return new AuthTable(this) { IsEnabled = true };
    }

    private AuthTable Disable() => IsEnabled
        ? new AuthTable(this) { IsEnabled = false, Revision = Revision + 1, Tokens = SimpleTokens.Empty }
        : this;

    private Change AddUser(AuthCommand.AddUser add)
    {
        var hash = add.NoPassword ? [] : add.PasswordHash.ToArray();
        var user = new AuthUser(add.User, hash, add.NoPassword, Revision + 1, Revision + 1);
        if (add.User.Length == 0)
        {
            return ApplyError.UserNameEmpty;
        }

        if (!IsValidName(add.User))
        {
            return ApplyError.InvalidAuthName;
        }

        if (Users.Find(add.User) is not null)
        {
            return ApplyError.UserExists;
        }

        if (hash.Length > AuthLimits.PasswordHashBytesMax)
        {
            return ApplyError.PasswordHashTooLong;
        }

        return new AuthTable(this) { Revision = Revision + 1, Users = Users.With(user) };
    }

    // The root user cannot be deleted while authentication is enabled; see Enable.
    private Change DeleteUser(string name)
    {
        if (IsEnabled && name == Root)
        {
            return ApplyError.InvalidAuthManagement;
        }

        if (Users.Find(name) is not { } user)
        {
            return ApplyError.UserNotFound;
        }

        return new AuthTable(this)
        {
            Revision = Revision + 1,
            Users = Users.Without(user),
            Grants = Grants.Except(user.Roles.Select(role => new Grant(role, name))),
            Tokens = Tokens.WithoutUser(name),
        };
    }

    private Change ChangePassword(string name, ReadOnlyMemory<byte> passwordHash)
    {
        if (Users.Find(name) is not { } user)
        {
            return ApplyError.UserNotFound;
        }

        // A user who was created without a password never gets one, although the command succeeds.
        var hash = user.NoPassword ? [] : passwordHash.ToArray();
        if (hash.Length > AuthLimits.PasswordHashBytesMax)
        {
            return ApplyError.PasswordHashTooLong;
        }

        return new AuthTable(this)
        {
            Revision = Revision + 1,
            Users = Users.With(user with { PasswordHash = hash, PasswordRevision = Revision + 1 }),
            Tokens = Tokens.WithoutUser(name),
        };
    }

    private Change GrantRole(string name, string role)
    {
        if (Users.Find(name) is not { } user)
        {
            return ApplyError.UserNotFound;
        }

        // The root role is built in, so it can be granted without being created.
        if (role != Root && Roles.Find(role) is null)
        {
            return ApplyError.RoleNotFound;
        }

        if (user.Roles.Contains(role))
        {
            return this;
        }

        return new AuthTable(this)
        {
            Revision = Revision + 1,
            Users = Users.With(user with { Roles = user.Roles.Add(role) }),
            Grants = Grants.Add(new Grant(role, user.Name)),
        };
    }

    private Change RevokeRole(string name, string role)
    {
        if (IsEnabled && name == Root && role == Root)
        {
            // Authentication requires a root user with the root role; see Enable.
            return ApplyError.InvalidAuthManagement;
        }

        if (Users.Find(name) is not { } user)
        {
            return ApplyError.UserNotFound;
        }

        if (!user.Roles.Contains(role))
        {
            return ApplyError.RoleNotGranted;
        }

        return new AuthTable(this)
        {
            Revision = Revision + 1,
            Users = Users.With(user with { Roles = user.Roles.Remove(role) }),
            Grants = Grants.Remove(new Grant(role, name)),
        };
    }

    private Change AddRole(string name)
    {
        if (name.Length == 0)
        {
            return ApplyError.RoleNameEmpty;
        }

        if (!IsValidName(name))
        {
            return ApplyError.InvalidAuthName;
        }

        if (Roles.Find(name) is not null)
        {
            return ApplyError.RoleExists;
        }

        return new AuthTable(this) { Revision = Revision + 1, Roles = Roles.With(new AuthRole(name, [])) };
    }

    private Change DeleteRole(string name)
    {
        if (IsEnabled && name == Root)
        {
            return ApplyError.InvalidAuthManagement;
        }

        if (Roles.Find(name) is not { } role)
        {
            return ApplyError.RoleNotFound;
        }

        // Grants are sorted by role and user. Searching for the empty user name, which never exists, finds where this
        // role's grants begin.
        var users = Users;
        var grants = Grants.ToBuilder();
        for (var at = ~Grants.IndexOf(new Grant(name, "")); at < Grants.Count && Grants[at].Role == name; at++)
        {
            var user = users.Find(Grants[at].User)!;
            users = users.With(user with { Roles = user.Roles.Remove(name) });
            grants.Remove(Grants[at]);
        }

        return new AuthTable(this)
        {
            Revision = Revision + 1,
            Users = users,
            Roles = Roles.Without(role),
            Grants = grants.ToImmutable(),
            PermissionBytes = PermissionBytes - role.Bytes,
        };
    }

    private Change GrantPermission(string name, KeyPermission permission)
    {
        if (!permission.HasValidRange)
        {
            return ApplyError.InvalidAuthManagement;
        }

        if (Roles.Find(name) is not { } role)
        {
            return ApplyError.RoleNotFound;
        }

        return Replace(role, role.Grant(permission));
    }

    private Change RevokePermission(AuthCommand.RevokePermission revoke)
    {
        if (Roles.Find(revoke.Role) is not { } role)
        {
            return ApplyError.RoleNotFound;
        }

        if (role.Revoke(revoke.Key.Span, revoke.RangeEnd.Span) is not { } changed)
        {
            return ApplyError.PermissionNotGranted;
        }

        return Replace(role, changed);
    }

    private AuthTable Replace(AuthRole role, AuthRole changed) => new(this)
    {
        Revision = Revision + 1,
        Roles = Roles.With(changed),
        PermissionBytes = PermissionBytes - role.Bytes + changed.Bytes,
    };

    private Change IssueToken(AuthCommand.IssueToken issue, ulong index)
    {
        if (!IsEnabled)
        {
            return ApplyError.AuthNotEnabled;
        }

        if (Users.Find(issue.User) is not { NoPassword: false } user)
        {
            return ApplyError.AuthFailed;
        }

        // The password was verified before this command was proposed, and may have changed since. A token that already
        // exists is rejected too, because its hash must identify one login.
        if (user.PasswordRevision != issue.PasswordRevision || Tokens.Find(issue.Hash) is not null)
        {
            return ApplyError.AuthFailed;
        }

        var token = new SimpleToken(issue.Hash, user.Name, issue.IssuedAt, index);
        return new AuthTable(this) { Tokens = Tokens.With(token) };
    }

    private AuthTable RenewTokens(IReadOnlyList<TokenUse> uses) =>
        new(this) { Tokens = uses.Aggregate(Tokens, static (tokens, use) => tokens.Renew(use)) };

    /// <summary>The table that results from a command, or the error that rejected it.</summary>
    private readonly record struct Change(AuthTable? Table, ApplyError Error)
    {
        public static implicit operator Change(AuthTable table) => new(table, ApplyError.None);

        public static implicit operator Change(ApplyError error) => new(null, error);
    }
}
