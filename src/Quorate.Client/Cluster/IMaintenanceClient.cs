namespace Quorate.Client;

/// <summary>
/// Provides operations for monitoring and maintenance. A method that takes an endpoint contacts only that endpoint.
/// </summary>
public interface IMaintenanceClient
{
    /// <summary>Gets the status of a member. Does not require a quorum.</summary>
    /// <param name="endpoint">One of <see cref="IQuorateClient.Endpoints"/>, or any other member address.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The member's version, leader, log position, size and errors.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<StatusAnswer> GetStatusAsync(string endpoint, CancellationToken cancellationToken = default);

    /// <summary>
    /// Computes a hash of all versions of all keys up to a revision. Members with identical data return the same hash.
    /// </summary>
    /// <param name="endpoint">One of <see cref="IQuorateClient.Endpoints"/>, or any other member address.</param>
    /// <param name="revision">The last revision to include, or 0 for the current revision.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The hash and the revisions that it covers.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<HashAnswer> HashKvAsync(
        string endpoint, long revision = 0, CancellationToken cancellationToken = default);

    /// <summary>Waits until a member has reclaimed the space used by compacted history.</summary>
    /// <param name="endpoint">One of <see cref="IQuorateClient.Endpoints"/>, or any other member address.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>A task that completes when the space has been reclaimed.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task DefragmentAsync(string endpoint, CancellationToken cancellationToken = default);

    /// <summary>Downloads a snapshot file from a member and verifies its SHA-256 checksum.</summary>
    /// <param name="endpoint">One of <see cref="IQuorateClient.Endpoints"/>, or any other member address.</param>
    /// <param name="destination">
    /// The stream to write to. A <see cref="FileStream"/> is synced to disk before the method returns; a failed fsync
    /// throws <see cref="IOException"/>.
    /// </param>
    /// <param name="progress">
    /// A callback that receives the number of bytes downloaded and the total, after each chunk.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The size and version of the snapshot.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    /// <remarks>
    /// The call timeout applies to each chunk. If the method fails, discard the data that was written.
    /// </remarks>
    Task<SavedSnapshot> SaveSnapshotAsync(
        string endpoint, Stream destination, Action<long, long>? progress = null,
        CancellationToken cancellationToken = default);

    /// <summary>Transfers leadership to a voter. The current leader must be one of the client's endpoints.</summary>
    /// <param name="id">The ID of the new leader.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>A task that completes when leadership has been transferred.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task MoveLeaderAsync(ulong id, CancellationToken cancellationToken = default);

    /// <summary>Lists the active alarms of the cluster.</summary>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The active alarms.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<AlarmListAnswer> GetAlarmsAsync(CancellationToken cancellationToken = default);

    /// <summary>Disarms an alarm. The response contains the alarm if it was active.</summary>
    /// <param name="alarm">The alarm to disarm.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The alarm that was disarmed, if any.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<AlarmListAnswer> DisarmAsync(MemberAlarm alarm, CancellationToken cancellationToken = default);

    /// <summary>Validates, enables or cancels a downgrade.</summary>
    /// <param name="step">The action to perform.</param>
    /// <param name="version">The target version, for example <c>3.6</c>. Omit it to cancel.</param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <returns>The version of the cluster.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<DowngradeAnswer> DowngradeAsync(
        DowngradeStep step, string version = "", CancellationToken cancellationToken = default);
}
