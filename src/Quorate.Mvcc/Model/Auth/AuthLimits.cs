namespace Quorate.Mvcc;

/// <summary>
/// The limits of the <see cref="AuthTable"/>. They are enforced when log entries are applied, so they are part of the
/// log format: changing one could change the result of an existing entry.
/// </summary>
internal static class AuthLimits
{
    /// <summary>The longest name of a user or role, in UTF-8.</summary>
    public const int NameBytesMax = 512;

    /// <summary>The longest password hash. A bcrypt hash has 60 bytes.</summary>
    public const int PasswordHashBytesMax = 1024;

    public const int UsersMax = 100_000;

    public const int RolesMax = 100_000;

    /// <summary>The maximum number of role grants, summed over all users.</summary>
    public const int RoleGrantsMax = 1_000_000;

    /// <summary>The maximum total size of all permissions; see <see cref="KeyPermission.Bytes"/>.</summary>
    public const int PermissionBytesMax = 32 << 20;

    /// <summary>
    /// The maximum number of simple (non-JWT) tokens per user. A further login evicts that user's oldest token.
    /// </summary>
    public const int TokensPerUserMax = 10_000;

    /// <summary>
    /// The maximum number of simple (non-JWT) tokens across all users. A further login evicts the oldest token.
    /// </summary>
    public const int TokensMax = 50_000;
}
