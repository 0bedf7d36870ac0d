namespace Quorate.Mvcc;

/// <content>The table in snapshots: one row for the state, then one for each role, user and token.</content>
internal sealed partial class AuthTable
{
    // Flat estimates, so that the size is known without visiting every row.
    private const long BytesPerUserOrRole = 256;
    private const long BytesPerGrant = 64;

    /// <inheritdoc/>
    internal override int Rows => 1 + Roles.Count + Users.Count + Tokens.All.Count;

    /// <summary>The approximate size of the users and roles. Tokens are left out, because logins create them.</summary>
    public long EstimatedBytes =>
        ((Users.Count + Roles.Count) * BytesPerUserOrRole) + (Grants.Count * BytesPerGrant) + PermissionBytes;

    /// <summary>A table with the contents of a backup, given in any order. It has no tokens.</summary>
    /// <exception cref="StateFormatException">A name is repeated or invalid, or a limit is exceeded.</exception>
    public static AuthTable Import(
        bool isEnabled, ulong revision, IEnumerable<AuthRole> roles, IEnumerable<AuthUser> users)
    {
        var table = Empty.WithState(new AuthStateRow(isEnabled, revision));
        table = roles.Aggregate(table, static (before, role) => before.WithRole(role));
        return users.Aggregate(table, static (before, user) => before.WithUser(user));
    }

    /// <inheritdoc/>
    internal override int RowLength(int row) => CommandWriter.AuthRowLength(RowAt(row));

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target) => new CommandWriter(target).WriteAuthRow(RowAt(row));

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits) =>
        new CommandReader(row.ToArray()).ReadAuthRow() switch
        {
            AuthStateRow state => WithState(state),
            AuthRole role => WithRole(role),
            AuthUser user => WithUser(user),
            SimpleToken token => WithToken(token),
            _ => throw StateFormatException.Broken(Name, "has only complete rows of a known type"),
        };

    // The rows are in this order: one for the state, then the roles, the users and the tokens.
    private object RowAt(int row) =>
        row == 0 ? new AuthStateRow(IsEnabled, Revision)
        : row <= Roles.Count ? Roles[row - 1]
        : row <= Roles.Count + Users.Count ? Users[row - 1 - Roles.Count]
        : Tokens.All[row - 1 - Roles.Count - Users.Count];

    private AuthTable WithState(AuthStateRow state)
    {
        Require(this == Empty && state.Revision > 0, "starts with its state, with a revision of at least 1");
        return new AuthTable(this) { IsEnabled = state.IsEnabled, Revision = state.Revision };
    }

    private AuthTable WithRole(AuthRole role)
    {
        RequireNewName(role.Name, Roles.Find(role.Name));
        return WithinLimits(
            new AuthTable(this) { Roles = Roles.With(role), PermissionBytes = PermissionBytes + role.Bytes });
    }

    private AuthTable WithUser(AuthUser user)
    {
        RequireNewName(user.Name, Users.Find(user.Name));
        Require(user.Roles.All(IsValidName), "has users whose roles have valid names");
        Require(
            user.PasswordHash.Length <= AuthLimits.PasswordHashBytesMax,
            $"has password hashes of at most {AuthLimits.PasswordHashBytesMax} bytes");
        Require(
            user.CreateRevision <= user.PasswordRevision && user.PasswordRevision <= Revision,
            "has no user that is newer than the auth revision");
        return WithinLimits(new AuthTable(this)
        {
            Users = Users.With(user),
            Grants = Grants.Union(user.Roles.Select(role => new Grant(role, user.Name))),
        });
    }

    private AuthTable WithToken(SimpleToken token)
    {
        var user = Users.Find(token.User);
        Require(IsEnabled && user is not null, "has tokens only of its users, and only while it is enabled");
        Require(Tokens.Find(token.Hash) is null, "has each token once");
        Require(
            token.Index > (Tokens.All is [.., var last] ? last.Index : 0) && token.Index < ulong.MaxValue,
            "has its tokens by ascending log index");
        return new AuthTable(this) { Tokens = Tokens.With(token with { User = user!.Name }) };
    }

    private void RequireNewName(string name, INamed? existing)
    {
        Require(this != Empty, "starts with its state");
        Require(existing is null, "has each user and role once");
        Require(
            IsValidName(name), $"has names of 1 to {AuthLimits.NameBytesMax} bytes that do not start with a zero byte");
    }

    private AuthTable WithinLimits(AuthTable table)
    {
        Require(!table.IsOverLimit, "stays within the limits on users, roles and permissions");
        return table;
    }
}
