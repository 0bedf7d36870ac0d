namespace Quorate.Client;

/// <summary>Leader election among clients, compatible with etcd's client libraries.</summary>
public interface IElectionClient
{
    /// <summary>Waits until the caller is the leader. Candidates are elected in order of arrival.</summary>
    /// <param name="name">The election. It uses the keys under <c>name/</c>; do not store data there.</param>
    /// <param name="value">The value that observers see, such as the leader's address.</param>
    /// <param name="options">The TTL or lease to use.</param>
    /// <param name="cancellationToken">Stops waiting and leaves the queue.</param>
    /// <returns>The leadership. Dispose it to resign.</returns>
    /// <exception cref="QuorateException">
    /// The cluster was unavailable when the caller joined the queue, or the caller lost its place (<c>NotHeld</c>).
    /// </exception>
    Task<ILeadership> CampaignAsync(
        Bytes name, Bytes value, HoldOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Gets the current leader and its value.</summary>
    /// <param name="name">The election.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>A response whose <c>Leader</c> is null if there is no leader.</returns>
    /// <exception cref="QuorateException">The cluster is unavailable, or rejected the request.</exception>
    Task<LeaderAnswer> GetLeaderAsync(Bytes name, CancellationToken cancellationToken = default);

    /// <summary>Streams the current leader, and then every change of the leader or of its value.</summary>
    /// <param name="name">The election.</param>
    /// <param name="cancellationToken">Stops observing.</param>
    /// <returns>An endless sequence. It has no element for a period without a leader.</returns>
    /// <exception cref="QuorateException">
    /// The first read failed, or undelivered changes were compacted (<c>Compacted</c>).
    /// </exception>
    IAsyncEnumerable<LeaderAnswer> ObserveAsync(Bytes name, CancellationToken cancellationToken = default);
}
