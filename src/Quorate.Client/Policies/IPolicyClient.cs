namespace Quorate.Client;

/// <summary>Manages history retention and limits. Only administrators can change them, and etcd lacks them.</summary>
/// <remarks>
/// A key is subject to every policy whose prefix it has. A write that exceeds a limit fails with
/// <see cref="QuorateErrorReason.LimitExceeded"/>. Clearing the last setting of a policy deletes it.
/// </remarks>
public interface IPolicyClient
{
    /// <summary>Creates or changes the policy of a prefix. A limit below the current usage deletes nothing.</summary>
    /// <param name="prefix">The prefix; empty for all keys.</param>
    /// <param name="settings">The settings to change.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The settings are invalid, or the call failed.</exception>
    Task<Answer> SetPrefixAsync(
        Bytes prefix, PrefixPolicySettings settings, CancellationToken cancellationToken = default);

    /// <summary>Creates or changes the policy of a user, who need not exist yet.</summary>
    /// <param name="user">The user's name, or the address of clients without a user name.</param>
    /// <param name="settings">The settings to change.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The response header.</returns>
    /// <exception cref="QuorateException">The settings are invalid, or the call failed.</exception>
    Task<Answer> SetUserAsync(string user, UserPolicySettings settings, CancellationToken cancellationToken = default);

    /// <summary>
    /// Deletes the policy of a prefix. The keys are not deleted, but history that was retained only because of this
    /// policy is discarded.
    /// </summary>
    /// <param name="prefix">The exact prefix of the policy.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Whether the policy existed.</returns>
    /// <exception cref="QuorateException">The call failed.</exception>
    Task<DeletePolicyAnswer> DeletePrefixAsync(Bytes prefix, CancellationToken cancellationToken = default);

    /// <summary>Deletes the policy of a user.</summary>
    /// <param name="user">The name or address in the policy.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>Whether the policy existed.</returns>
    /// <exception cref="QuorateException">The call failed.</exception>
    Task<DeletePolicyAnswer> DeleteUserAsync(string user, CancellationToken cancellationToken = default);

    /// <summary>Lists policies. An ordinary user sees its own, and those of the prefixes that it may read.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The policies with their current usage.</returns>
    /// <exception cref="QuorateException">The call failed.</exception>
    Task<PolicyListAnswer> ListAsync(CancellationToken cancellationToken = default);
}
