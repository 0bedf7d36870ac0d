using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>A user. Immutable, apart from a cache.</summary>
/// <param name="Name">The user's name.</param>
/// <param name="PasswordHash">The bcrypt hash, which the store does not interpret; empty if there is none.</param>
/// <param name="NoPassword">Whether the user can authenticate only with a certificate.</param>
/// <param name="CreateRevision">The auth revision that the creation of this user resulted in.</param>
/// <param name="PasswordRevision">The auth revision of the last password change, or of the user's creation.</param>
internal sealed record AuthUser(
    string Name, ReadOnlyMemory<byte> PasswordHash, bool NoPassword, ulong CreateRevision, ulong PasswordRevision)
    : INamed
{
    /// <summary>The name of the administrator, and of the role that allows everything.</summary>
    public const string RootName = "root";

    private static readonly ImmutableSortedSet<string> NoRoles = ImmutableSortedSet.Create(NameOrder.Comparer);

    [NonSerialized]
    private Resolved? _resolved;

    /// <summary>The names of the user's roles, sorted.</summary>
    public ImmutableSortedSet<string> Roles { get; init; } = NoRoles;

    /// <summary>
    /// Returns the user's permissions, given the definitions of all roles, and caches them. Thread-safe: at worst, two
    /// threads compute the same result.
    /// </summary>
    public UserPermissions Resolve(NamedList<AuthRole> roles)
    {
        var resolved = _resolved;
        if (resolved is null || resolved.Names != Roles || resolved.Roles != roles)
        {
            _resolved = resolved = new Resolved(Roles, roles, ComputePermissions(roles));
        }

        return resolved.Permissions;
    }

    private UserPermissions ComputePermissions(NamedList<AuthRole> roles) => Roles.Contains(RootName)
        ? UserPermissions.Root
        : UserPermissions.Of([.. Roles.Select(name => roles.Find(name)).OfType<AuthRole>()]);

    private sealed record Resolved(
        ImmutableSortedSet<string> Names, NamedList<AuthRole> Roles, UserPermissions Permissions);
}
