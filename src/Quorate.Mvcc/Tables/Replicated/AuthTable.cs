using System.Collections.Immutable;
using System.Text;

namespace Quorate.Mvcc;

/// <summary>
/// The replicated users, roles and simple tokens, and whether authentication is enabled. Immutable: a change makes a
/// new table that shares everything else. See docs/format/state.md.
/// </summary>
internal sealed partial class AuthTable : ReplicatedTable
{
    /// <summary>The feature level that introduces this table; see the remarks on <see cref="AuthCommand"/>.</summary>
    public const uint FeatureLevel = 5;

    /// <summary>The cluster feature level that introduces <see cref="AuthCommand.RenewTokens"/>.</summary>
    public const uint RenewalLevel = 6;

    /// <inheritdoc cref="AuthUser.RootName"/>
    public const string Root = AuthUser.RootName;

    /// <summary>The principal of a client without credentials.</summary>
    public const string Anonymous = "\0anonymous";

    /// <summary>The principal of the server itself, which may do everything.</summary>
    public const string System = "\0system";

    /// <summary>The table of a new cluster.</summary>
    public static readonly AuthTable Empty = new();

    private AuthTable()
    {
        Revision = 1;
        Users = NamedList<AuthUser>.Empty;
        Roles = NamedList<AuthRole>.Empty;
        Tokens = SimpleTokens.Empty;
        Grants = ImmutableSortedSet.Create<Grant>(Comparer<Grant>.Create(static (one, other) =>
        {
            var order = string.CompareOrdinal(one.Role, other.Role);
            return order != 0 ? order : string.CompareOrdinal(one.User, other.User);
        }));
    }

    private AuthTable(AuthTable other)
    {
        IsEnabled = other.IsEnabled;
        Revision = other.Revision;
        Users = other.Users;
        Roles = other.Roles;
        Tokens = other.Tokens;
        Grants = other.Grants;
        PermissionBytes = other.PermissionBytes;
    }

    /// <summary>Whether requests are authenticated and authorized.</summary>
    public bool IsEnabled { get; private init; }

    /// <summary>
    /// The auth revision. It starts at 1 and counts the changes to users and roles. As in etcd, disabling
    /// authentication counts as a change, but enabling it does not.
    /// </summary>
    public ulong Revision { get; private init; }

    /// <summary>The users, sorted by name.</summary>
    public NamedList<AuthUser> Users { get; private init; }

    /// <summary>The roles, sorted by name.</summary>
    public NamedList<AuthRole> Roles { get; private init; }

    /// <summary>
    /// The login tokens of etcd's "simple" type, which unlike JWTs are stored in the replicated state.
    /// </summary>
    public SimpleTokens Tokens { get; private init; }

    /// <summary>Whether authentication is disabled and there is no user or role.</summary>
    public bool IsEmpty => !IsEnabled && Users.Count == 0 && Roles.Count == 0;

    /// <inheritdoc/>
    internal override string Name => "auth";

    /// <inheritdoc/>
    internal override uint Level => FeatureLevel;

    // The users' roles indexed by role, so that deleting a role visits only the users who have it.
    private ImmutableSortedSet<Grant> Grants { get; init; }

    private long PermissionBytes { get; init; }

    /// <summary>
    /// Whether a name is reserved for <see cref="Anonymous"/> and <see cref="System"/>. No user can have it, and a name
    /// from a certificate or JWT must not be used as a principal if this is true.
    /// </summary>
    public static bool IsReserved(string name) => name.StartsWith('\0');

    /// <summary>
    /// The permissions of a principal, whether or not authentication is enabled. They are cached until the user or a
    /// role changes. An unknown user has <see cref="UserPermissions.None"/>.
    /// </summary>
    /// <param name="user">The principal.</param>
    /// <param name="authRevision">
    /// The auth revision at which the principal was authenticated. A user of the same name who was created later is a
    /// different user.
    /// </param>
    public UserPermissions PermissionsOf(ReadOnlySpan<char> user, ulong authRevision = ulong.MaxValue)
    {
        if (Users.Find(user) is { } found && found.CreateRevision <= authRevision)
        {
            return found.Resolve(Roles);
        }

        return user is System ? UserPermissions.System : UserPermissions.None;
    }

    /// <inheritdoc/>
    internal override bool Applies(byte kind) =>
        kind is CommandFormat.Auth or CommandFormat.IssueToken or CommandFormat.RenewTokens;

    /// <inheritdoc/>
    internal override uint LevelOf(byte kind) => kind == CommandFormat.RenewTokens ? RenewalLevel : Level;

    private static bool IsValidName(string name) =>
        name.Length > 0 && !IsReserved(name) && Encoding.UTF8.GetByteCount(name) <= AuthLimits.NameBytesMax;

    private readonly record struct Grant(string Role, string User);
}
