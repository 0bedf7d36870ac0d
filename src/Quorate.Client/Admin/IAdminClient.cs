namespace Quorate.Client.Admin;

/// <summary>
/// Administration beyond etcd's API: the full status of a node, membership changes by name, and leadership transfer.
/// </summary>
/// <remarks>
/// These calls use Quorate's HTTP API on the client's endpoints, with the same timeouts and retries as all other
/// calls. They do not work with etcd or with an in-process client. A failure is a <see cref="QuorateException"/> with
/// <see cref="QuorateException.Details"/>. A change is retried only if it definitely was not applied; otherwise the
/// reason is <see cref="QuorateErrorReason.OutcomeUnknown"/>. By default, nodes accept changes only from a loopback
/// address or from a member's host.
/// </remarks>
public interface IAdminClient
{
    /// <summary>Gets the status of one node. Works without a leader.</summary>
    /// <param name="endpoint">The node, which need not be a configured endpoint; null for any that responds.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The node's status.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<NodeStatus> GetStatusAsync(string? endpoint = null, CancellationToken cancellationToken = default);

    /// <summary>Gets the cluster's busiest users, addresses and prefixes. Works without a leader.</summary>
    /// <param name="order">What to sort by.</param>
    /// <param name="limit">The number of rows of each kind, from 1 to 100.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The recent totals of the members that responded.</returns>
    /// <exception cref="QuorateException">The caller is not an administrator, or no node responds.</exception>
    /// <exception cref="NotSupportedException">A custom implementation of this interface does not offer it.</exception>
    Task<TopReport> GetTopAsync(
        TopOrder order = TopOrder.Requests, int limit = 10, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not report load.");

    /// <summary>Lists the members as one node sees them. Works without a leader.</summary>
    /// <param name="endpoint">
    /// The node, which returns an empty list if it is not in a cluster; null for any node that is in a cluster.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The members that the node knows.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MemberList> GetMembersAsync(string? endpoint = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Adds a running node. Returns once it is a learner; it is promoted automatically when it has caught up.
    /// </summary>
    /// <param name="member">The new member.</param>
    /// <param name="force">Whether to proceed even if the change puts the quorum at risk.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The result of the membership change.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MemberChange> AddMemberAsync(
        NewMember member, bool force = false, CancellationToken cancellationToken = default);

    /// <summary>
    /// Replaces a member with a running node. Returns once that node is a learner. When it has caught up, one
    /// configuration change promotes it and removes the old member, so fault tolerance never drops.
    /// </summary>
    /// <param name="nameOrId">The name or hexadecimal ID of the member to replace.</param>
    /// <param name="replacement">The name and peer URLs of the new member.</param>
    /// <param name="force">Whether to proceed even if the change puts the quorum at risk.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The result of the membership change.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MemberChange> ReplaceMemberAsync(
        string nameOrId, NewMember replacement, bool force = false, CancellationToken cancellationToken = default);

    /// <summary>Changes the peer URLs of a member.</summary>
    /// <param name="nameOrId">The member's name or hexadecimal ID.</param>
    /// <param name="peerUrls">The new peer URLs.</param>
    /// <param name="force">Whether to proceed even if the member does not respond at these URLs yet.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The result of the membership change.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MemberChange> UpdateMemberAsync(
        string nameOrId, IReadOnlyList<string> peerUrls, bool force = false,
        CancellationToken cancellationToken = default);

    /// <summary>Removes a member permanently.</summary>
    /// <param name="nameOrId">The member's name or hexadecimal ID.</param>
    /// <param name="force">Whether to proceed even if the change puts the quorum at risk.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The result of the membership change.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MemberChange> RemoveMemberAsync(
        string nameOrId, bool force = false, CancellationToken cancellationToken = default);

    /// <summary>
    /// Makes a member fail its readiness probe for a while, so that load balancers stop sending it connections before
    /// it is removed. The member keeps serving. The call returns as soon as the drain has begun.
    /// </summary>
    /// <param name="nameOrId">The member's name or hexadecimal ID.</param>
    /// <param name="duration">How long the probe fails, up to an hour. Zero ends an earlier drain.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="QuorateException">The request was rejected, or the member cannot be reached.</exception>
    /// <exception cref="NotSupportedException">A custom implementation of this interface does not offer it.</exception>
    Task DrainMemberAsync(string nameOrId, TimeSpan duration, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot drain a member.");

    /// <summary>Promotes a learner to a voter. Fails if the learner has not caught up.</summary>
    /// <param name="nameOrId">The learner's name or hexadecimal ID.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The result of the membership change.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<MemberChange> PromoteMemberAsync(string nameOrId, CancellationToken cancellationToken = default);

    /// <summary>Gets the leader. Fails with <see cref="QuorateErrorReason.NoLeader"/> if there is none.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The leader.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<LeaderInfo> GetLeaderAsync(CancellationToken cancellationToken = default);

    /// <summary>Transfers leadership to a voter.</summary>
    /// <param name="nameOrId">The voter's name or hexadecimal ID.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The leader.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<LeaderInfo> TransferLeadershipAsync(string nameOrId, CancellationToken cancellationToken = default);

    /// <summary>Makes the leader transfer leadership to the most up-to-date voter.</summary>
    /// <param name="followRedirect">
    /// Whether to go to the leader if the endpoint is a follower. If false, the call fails there with the code
    /// <c>not_leader</c>.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The leader.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<LeaderInfo> StepDownAsync(bool followRedirect = true, CancellationToken cancellationToken = default);

    /// <summary>Makes the node at the current endpoint start an election. Fails if it is the leader.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The leader.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<LeaderInfo> StartElectionAsync(CancellationToken cancellationToken = default);

    /// <summary>Lists the active alarms, with member names.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The active alarms.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<AlarmList> GetAlarmsAsync(CancellationToken cancellationToken = default);

    /// <summary>Disarms all alarms and returns the ones that were active.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The alarms that were disarmed.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<AlarmList> DisarmAlarmsAsync(CancellationToken cancellationToken = default);

    /// <summary>Gets the version of etcd's API that a node serves. Also works with etcd.</summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The version number.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<string> GetApiVersionAsync(CancellationToken cancellationToken = default);

    /// <summary>Gets the metrics of one node in the Prometheus text format. Also works with etcd.</summary>
    /// <param name="endpoint">The node.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The text of the metrics page.</returns>
    /// <exception cref="QuorateException">The request was rejected, or the cluster is unavailable.</exception>
    Task<string> GetMetricsAsync(string endpoint, CancellationToken cancellationToken = default);
}
