using System.Text;

namespace Quorate.Mvcc;

/// <content>Encodes auth commands and the rows of the auth table. The two have fields in common.</content>
internal ref partial struct CommandWriter
{
    public static int AuthRowLength(object row) => sizeof(byte) + row switch
    {
        AuthRole role => checked(NameLength(role.Name) + sizeof(int) + (int)role.Bytes),
        AuthUser user => NameLength(user.Name) + CountedLength(user.PasswordHash) + sizeof(byte) + (2 * sizeof(ulong))
            + sizeof(int) + user.Roles.Sum(NameLength),
        SimpleToken token => TokenHash.Bytes + NameLength(token.User) + (2 * sizeof(long)),

        // An AuthStateRow: whether auth is enabled, and its revision.
        _ => sizeof(byte) + sizeof(ulong),
    };

    public void WriteAuthRow(object row)
    {
        switch (row)
        {
            case AuthStateRow state:
                Byte((byte)AuthRowType.State);
                Flag(state.IsEnabled);
                Int64((long)state.Revision);
                break;
            case AuthRole role:
                WriteRole(role);
                break;
            case AuthUser user:
                WriteUser(user);
                break;
            case SimpleToken token:
                Byte((byte)AuthRowType.Token);
                token.Hash.Write(Take(TokenHash.Bytes));
                Name(token.User);
                Int64(token.IssuedAt);
                Int64((long)token.Index);
                break;
        }
    }

    private static int AuthLength(AuthCommand command) => sizeof(byte) + command switch
    {
        AuthCommand.AddUser(var user, var hash, _) => NameLength(user) + CountedLength(hash) + sizeof(byte),
        AuthCommand.DeleteUser(var user) => NameLength(user),
        AuthCommand.ChangePassword(var user, var hash) => NameLength(user) + CountedLength(hash),
        AuthCommand.GrantRole(var user, var role) => NameLength(user) + NameLength(role),
        AuthCommand.RevokeRole(var user, var role) => NameLength(user) + NameLength(role),
        AuthCommand.AddRole(var role) => NameLength(role),
        AuthCommand.DeleteRole(var role) => NameLength(role),
        AuthCommand.GrantPermission(var role, var permission) => NameLength(role) + permission.Bytes,
        AuthCommand.RevokePermission(var role, var key, var end) =>
            NameLength(role) + CountedLength(key) + CountedLength(end),

        // Enable and Disable have only the action byte.
        _ => 0,
    };

    private static int IssueTokenLength(AuthCommand.IssueToken issue) =>
        TokenHash.Bytes + NameLength(issue.User) + (2 * sizeof(long));

    private static int NameLength(string name) => sizeof(int) + Encoding.UTF8.GetByteCount(name);

    private static int CountedLength(ReadOnlyMemory<byte> bytes) => sizeof(int) + bytes.Length;

    private void WriteAuth(AuthCommand command)
    {
        switch (command)
        {
            case AuthCommand.Enable:
                Begin(AuthAction.Enable);
                break;
            case AuthCommand.Disable:
                Begin(AuthAction.Disable);
                break;
            case AuthCommand.AddUser(var user, var hash, var noPassword):
                Begin(AuthAction.AddUser, user);
                Counted(hash);
                Flag(noPassword);
                break;
            case AuthCommand.DeleteUser(var user):
                Begin(AuthAction.DeleteUser, user);
                break;
            case AuthCommand.ChangePassword(var user, var hash):
                Begin(AuthAction.ChangePassword, user);
                Counted(hash);
                break;
            case AuthCommand.GrantRole(var user, var role):
                Begin(AuthAction.GrantRole, user, role);
                break;
            case AuthCommand.RevokeRole(var user, var role):
                Begin(AuthAction.RevokeRole, user, role);
                break;
            case AuthCommand.AddRole(var role):
                Begin(AuthAction.AddRole, role);
                break;
            case AuthCommand.DeleteRole(var role):
                Begin(AuthAction.DeleteRole, role);
                break;
            case AuthCommand.GrantPermission(var role, var permission):
                Begin(AuthAction.GrantPermission, role);
                WritePermission(permission);
                break;
            case AuthCommand.RevokePermission(var role, var key, var end):
                Begin(AuthAction.RevokePermission, role);
                Counted(key);
                Counted(end);
                break;
        }
    }

    private void WriteIssueToken(AuthCommand.IssueToken issue)
    {
        issue.Hash.Write(Take(TokenHash.Bytes));
        Name(issue.User);
        Int64(issue.IssuedAt);
        Int64((long)issue.PasswordRevision);
    }

    private void WriteRenewTokens(AuthCommand.RenewTokens renew)
    {
        Int32(renew.Uses.Count);
        foreach (var use in renew.Uses)
        {
            use.Hash.Write(Take(TokenHash.Bytes));
            Int64(use.UsedAt);
        }
    }

    private void WriteRole(AuthRole role)
    {
        Byte((byte)AuthRowType.Role);
        Name(role.Name);
        Int32(role.Permissions.Count);
        foreach (var permission in role.Permissions)
        {
            WritePermission(permission);
        }
    }

    private void WriteUser(AuthUser user)
    {
        Byte((byte)AuthRowType.User);
        Name(user.Name);
        Counted(user.PasswordHash);
        Flag(user.NoPassword);
        Int64((long)user.CreateRevision);
        Int64((long)user.PasswordRevision);
        Int32(user.Roles.Count);
        foreach (var role in user.Roles)
        {
            Name(role);
        }
    }

    private void WritePermission(KeyPermission permission)
    {
        Int32((int)permission.Access);
        Counted(permission.Key);
        Counted(permission.RangeEnd);
    }

    private void Begin(AuthAction action, params scoped ReadOnlySpan<string> names)
    {
        Byte((byte)action);
        foreach (var name in names)
        {
            Name(name);
        }
    }

    private void Flag(bool isSet) => Byte(isSet ? (byte)1 : (byte)0);

    private void Name(string name)
    {
        var length = Encoding.UTF8.GetByteCount(name);
        Int32(length);
        Encoding.UTF8.GetBytes(name, Take(length));
    }
}
