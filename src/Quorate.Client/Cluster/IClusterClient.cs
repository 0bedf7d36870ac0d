namespace Quorate.Client;

/// <summary>Lists and changes the members of the cluster.</summary>
public interface IClusterClient
{
    /// <summary>Lists the members.</summary>
    /// <param name="isStaleAllowed">
    /// Whether the member may respond from its local state, without contacting a quorum.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The current members.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MembersAnswer> GetMembersAsync(
        bool isStaleAllowed = false, CancellationToken cancellationToken = default);

    /// <summary>Registers a member that has not started yet. It joins the cluster when it first responds.</summary>
    /// <param name="peerUrls">The URLs at which other members reach it.</param>
    /// <param name="isLearner">Whether it remains a learner until it is promoted.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The new member and the updated member list.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<AddedMemberAnswer> AddMemberAsync(
        IEnumerable<string> peerUrls, bool isLearner = false, CancellationToken cancellationToken = default);

    /// <summary>Permanently removes a member, and returns the remaining members.</summary>
    /// <param name="id">The ID of the member to remove.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The current members.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MembersAnswer> RemoveMemberAsync(ulong id, CancellationToken cancellationToken = default);

    /// <summary>Changes the peer URLs of a member. Restart the member at the new URLs afterwards.</summary>
    /// <param name="id">The ID of the member to update.</param>
    /// <param name="peerUrls">The new URLs at which other members reach it.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The current members.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MembersAnswer> UpdateMemberAsync(
        ulong id, IEnumerable<string> peerUrls, CancellationToken cancellationToken = default);

    /// <summary>Promotes a learner to a voter. Fails if the learner has not caught up with the leader.</summary>
    /// <param name="id">The ID of the learner.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The current members.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MembersAnswer> PromoteMemberAsync(ulong id, CancellationToken cancellationToken = default);
}
