using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Gives access to whichever member the process currently runs. When a node joins a cluster, a new member replaces the
/// old one in the same process, and callers that are waiting continue with the new member.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IHostedMember
{
    /// <summary>The member's status as of the last tick. During a restart, the last known status.</summary>
    MemberStatus Status { get; }

    /// <summary>The Raft status as of the last tick or role change. Cheap.</summary>
    RaftStatus Raft { get; }

    /// <summary>The metrics of the current member.</summary>
    NodeMetrics Metrics { get; }

    /// <summary>Collects the monitoring statistics that are not in the status. Returns null during a restart.</summary>
    MemberFigures? FindFigures();

    /// <summary>Proposes a validated, encoded command. Do not modify its bytes until the task completes.</summary>
    ValueTask<ProposeOutcome> ProposeAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout);

    /// <summary>
    /// Proposes a command, but may leave its reads (such as a transaction's ranges) for the caller to run. The caller
    /// must run and dispose any reads in <see cref="ApplyResult.Pending"/>.
    /// </summary>
    internal ValueTask<ProposeOutcome> ProposeDeferredAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout) =>
        ProposeAsync(encodedCommand, timeout);

    /// <summary>Requests a read index; see <see cref="Member.ReadIndex"/>.</summary>
    ValueTask<ReadOutcome> ReadIndexAsync(TimeSpan timeout);

    /// <summary>A view of the local state as it is now: consistent, maybe stale. Dispose it.</summary>
    /// <exception cref="MemberRestartingException">The store is temporarily unavailable.</exception>
    ReadView OpenView();

    /// <summary>
    /// Gets the latest users and roles that this member has applied, without opening a view. They can be stale. At
    /// startup they can even be older than before the restart, so <see cref="AuthTable.IsEnabled"/> may still be false.
    /// A read must therefore be authorized against <see cref="ReadView.Auth"/> of the view that it reads. A write is
    /// authorized again when it is applied.
    /// </summary>
    /// <exception cref="MemberRestartingException">The member is being replaced.</exception>
    internal AuthTable Auth
    {
        get
        {
            using var view = OpenView();
            return view.Auth;
        }
    }

    /// <inheritdoc cref="ClusterClock.NowMs"/>
    internal long ClusterTimeMs => 0;

    /// <summary>The cluster's feature level as applied here; 0 while the member is being replaced. Cheap.</summary>
    internal uint FeatureLevel => 0;

    /// <summary>
    /// Whether the cluster is about to start recording a time and an author for each revision: there is a leader and
    /// all members support that feature, but the cluster's feature level has not been raised yet.
    /// </summary>
    internal bool IsAboutToStamp => false;

    /// <summary>The cluster's quota and its pressure on space; null for a member that does not track them.</summary>
    internal SpaceMonitor? Space => null;

    /// <summary>The policies that this member has applied.</summary>
    /// <exception cref="MemberRestartingException">The member is being replaced.</exception>
    internal PolicyTable Policies
    {
        get
        {
            using var view = OpenView();
            return view.Root.Tables.Policies;
        }
    }

    /// <summary>
    /// How far the member still has to catch up before clients can rely on its keys, users and roles. Cheap to read.
    /// </summary>
    internal CatchUp CatchUp => CatchUp.Done;

    /// <summary>
    /// Whether the member is outside its cluster: it was removed, has lost state that it had acknowledged, or has an
    /// <see cref="IdentityConflict"/>. Cheap.
    /// </summary>
    internal bool HasLeft => Status.NodeState is NodeState.Removed or NodeState.WentBack;

    /// <summary>Whether the cluster continues without this member because its disk hangs. Cheap.</summary>
    internal DiskStall DiskStall => DiskStall.None;

    /// <summary>
    /// Whether the cluster continues without this member, because no entries reach it or its files are gone. Cheap.
    /// </summary>
    internal bool IsCutOff => false;

    /// <summary>Whether files in use were deleted or replaced. Cheap.</summary>
    internal bool HasLostFiles => false;

    /// <inheritdoc cref="PeerHub.FindRemoteEnds"/>
    internal IReadOnlyList<string> PeerRemoteEnds => [];

    /// <inheritdoc cref="StateInUse.IsApplyBlocked"/>
    internal bool IsApplyBlocked => false;

    /// <summary>The startup replay's progress through the committed log, in percent; null once it is done.</summary>
    internal int? ReplayPercent => null;

    /// <summary>Asks for entries of the log, committed or not; see <see cref="Member.ReadTail"/>.</summary>
    Task<CommittedEntry[]?> ReadTailAsync(LogIndex after, LogIndex upTo);

    /// <summary>The transaction conflicts that this member has seen: their counts and the most recent ones.</summary>
    ConflictBook Conflicts { get; }

    /// <summary>Notifies watchers of changes. It closes when the current member stops.</summary>
    /// <exception cref="MemberRestartingException">The member is restarting.</exception>
    WatchHub Watches { get; }

    /// <summary>Cancelled when the member that runs now stops or is replaced.</summary>
    internal CancellationToken Ended => Watches.Ended;

    /// <summary>The remaining time to live of a lease in seconds, by this member's clock.</summary>
    long SecondsLeft(in Lease lease);

    /// <summary>Waits until the published status satisfies a condition. Returns false on timeout.</summary>
    /// <exception cref="MemberRestartingException">The member is restarting.</exception>
    Task<bool> WaitForAsync(Func<MemberStatus, bool> holds, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Reclaims the space of compacted history at full speed until a wait for that has ended.</summary>
    internal Task AwaitReclaimAsync(Task waiting) => waiting;

    /// <summary>Waits until a leader is known. Returns false on timeout.</summary>
    Task<bool> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Requests a membership change; see <see cref="Member.Change"/>.</summary>
    Task<ChangeOutcome> ChangeAsync(MemberChange change, bool force, TimeSpan timeout);

    /// <summary>Transfers leadership; see <see cref="Member.TransferLeadership"/>.</summary>
    Task<TransferRefusal?> TransferLeadershipAsync(NodeId target, TimeSpan timeout);

    /// <summary>Begins an election now; see <see cref="Member.ForceElection"/>.</summary>
    Task<TransferRefusal?> ForceElectionAsync(TimeSpan timeout);

    /// <summary>
    /// Turns an empty node into a single-node cluster with this name and these URLs. Succeeds immediately if it already
    /// is one.
    /// </summary>
    Task<ChangeOutcome> BecomeClusterOfOneAsync(string name, IReadOnlyList<string> peerUrls);

    /// <summary>Takes a node that holds no data out of its cluster, and gives it a new identity.</summary>
    Task<ChangeOutcome> BecomeUnconfiguredAsync();

    /// <summary>
    /// Has the node loop call an observer after each tick and role change, for as long as the node runs. The observer
    /// must not block. Returns false if this member has no node loop.
    /// </summary>
    internal bool TryObserveStatus(Action observer) => false;
}
