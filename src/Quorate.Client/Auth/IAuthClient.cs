namespace Quorate.Client;

/// <summary>Manages authentication, users, roles and permissions.</summary>
/// <remarks>
/// While authentication is enabled, these operations need the <c>root</c> role, except that any user can log in and
/// read their own user and roles. A change that was sent but not confirmed fails with
/// <see cref="QuorateErrorReason.OutcomeUnknown"/> and is not repeated.
/// </remarks>
public interface IAuthClient
{
    /// <summary>Enables authentication. The user <c>root</c> must exist and have the role <c>root</c>.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<Answer> EnableAsync(CancellationToken cancellationToken = default);

    /// <summary>Disables authentication. Users and roles are kept.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<Answer> DisableAsync(CancellationToken cancellationToken = default);

    /// <summary>Reports whether authentication is enabled.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The authentication status.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<AuthStatusAnswer> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Checks a password and returns a token for use elsewhere. This client's own identity does not change; set
    /// <see cref="QuorateClientOptions.Credentials"/> for that.
    /// </summary>
    /// <param name="user">The user name.</param>
    /// <param name="password">The user's password.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The token.</returns>
    /// <exception cref="QuorateException">
    /// The password is wrong, authentication is disabled, or the call failed.
    /// </exception>
    Task<TokenAnswer> AuthenticateAsync(string user, string password, CancellationToken cancellationToken = default);

    /// <summary>Adds a user without any roles.</summary>
    /// <param name="user">The user name.</param>
    /// <param name="password">
    /// The password, or <see langword="null"/> for a user who can only authenticate with a client certificate.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The user already exists, or the call failed.</exception>
    Task<Answer> AddUserAsync(string user, string? password, CancellationToken cancellationToken = default);

    /// <summary>Gets the roles of a user.</summary>
    /// <param name="user">The user name.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The names of the user's roles.</returns>
    /// <exception cref="QuorateException">The user does not exist, or the call failed.</exception>
    Task<UserAnswer> GetUserAsync(string user, CancellationToken cancellationToken = default);

    /// <summary>Lists the names of all users.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The user names.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<UserListAnswer> ListUsersAsync(CancellationToken cancellationToken = default);

    /// <summary>Deletes a user and invalidates the user's tokens.</summary>
    /// <param name="user">The user name.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The user does not exist, or the call failed.</exception>
    Task<Answer> DeleteUserAsync(string user, CancellationToken cancellationToken = default);

    /// <summary>Changes a user's password and invalidates the user's tokens.</summary>
    /// <param name="user">The user name.</param>
    /// <param name="password">The new password.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The user does not exist, or the call failed.</exception>
    Task<Answer> ChangePasswordAsync(string user, string password, CancellationToken cancellationToken = default);

    /// <summary>Grants a role to a user.</summary>
    /// <param name="user">The user name.</param>
    /// <param name="role">The role name.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<Answer> GrantRoleAsync(string user, string role, CancellationToken cancellationToken = default);

    /// <summary>Revokes a role from a user.</summary>
    /// <param name="user">The user name.</param>
    /// <param name="role">The role name.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<Answer> RevokeRoleAsync(string user, string role, CancellationToken cancellationToken = default);

    /// <summary>Adds a role without any permissions.</summary>
    /// <param name="role">The role name.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The role already exists, or the call failed.</exception>
    Task<Answer> AddRoleAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Gets the permissions of a role.</summary>
    /// <param name="role">The role name.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The key ranges of the role, and its access to each.</returns>
    /// <exception cref="QuorateException">The role does not exist, or the call failed.</exception>
    Task<RoleAnswer> GetRoleAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Lists the names of all roles.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The role names.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<RoleListAnswer> ListRolesAsync(CancellationToken cancellationToken = default);

    /// <summary>Deletes a role and revokes it from all users.</summary>
    /// <param name="role">The role name.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The role does not exist, or the call failed.</exception>
    Task<Answer> DeleteRoleAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Grants a role access to keys, replacing any permission that it has for the same range.</summary>
    /// <param name="role">The role name.</param>
    /// <param name="keys">A key or a range of keys.</param>
    /// <param name="access">What the role may do with them.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The role does not exist, or the call failed.</exception>
    Task<Answer> GrantPermissionAsync(
        string role, KeyRange keys, KeyAccess access, CancellationToken cancellationToken = default);

    /// <summary>Revokes a permission from a role.</summary>
    /// <param name="role">The role name.</param>
    /// <param name="keys">Exactly the key or range that was granted.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The role does not exist, or the call failed.</exception>
    Task<Answer> RevokePermissionAsync(string role, KeyRange keys, CancellationToken cancellationToken = default);
}
