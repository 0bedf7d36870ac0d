namespace Quorate.Client;

/// <summary>Who belongs to the cluster.</summary>
public interface IClusterClient
{
    /// <summary>The members.</summary>
    /// <param name="isStaleAllowed">Whether the member that is asked may answer without asking a majority.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<MembersAnswer> GetMembersAsync(
        bool isStaleAllowed = false, CancellationToken cancellationToken = default);

    /// <summary>Records a member before its process exists. It is taken in when it first answers.</summary>
    /// <param name="peerUrls">Where the other members reach it.</param>
    /// <param name="isLearner">Whether it stays a learner until it is promoted.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<AddedMemberAnswer> AddMemberAsync(
        IEnumerable<string> peerUrls, bool isLearner = false, CancellationToken cancellationToken = default);

    /// <summary>Removes a member for ever, and tells those that remain.</summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<MembersAnswer> RemoveMemberAsync(ulong id, CancellationToken cancellationToken = default);

    /// <summary>Records another address for a member, which is then to be restarted there.</summary>
    /// <param name="id">The member.</param>
    /// <param name="peerUrls">Where the other members reach it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<MembersAnswer> UpdateMemberAsync(
        ulong id, IEnumerable<string> peerUrls, CancellationToken cancellationToken = default);

    /// <summary>Makes a learner a voter. It is refused while the learner has not caught up.</summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<MembersAnswer> PromoteMemberAsync(ulong id, CancellationToken cancellationToken = default);
}
