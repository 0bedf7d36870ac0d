using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Whichever member runs here, for callers that outlive it: a node that is taken into a cluster goes on in the same
/// process as another member, and whoever waits, waits on.
/// </summary>
public interface IHostedMember
{
    /// <summary>A picture of the member as of the last tick; while it is restarted, the last one there was.</summary>
    MemberStatus Status { get; }

    /// <summary>The core as of the last tick or change of role; costs nothing.</summary>
    RaftStatus Raft { get; }

    /// <summary>What the loops of the member that runs now count.</summary>
    NodeMetrics Metrics { get; }

    /// <summary>Gathers what monitoring wants beside the status; null while the member is restarted.</summary>
    MemberFigures? FindFigures();

    /// <summary>Proposes an encoded command that was validated; its bytes stay as they are until it returns.</summary>
    ValueTask<ProposeOutcome> ProposeAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout);

    /// <summary>The same for a caller that completes and disposes <see cref="ApplyResult.Pending"/> itself.</summary>
    internal ValueTask<ProposeOutcome> ProposeDeferredAsync(ReadOnlyMemory<byte> encodedCommand, TimeSpan timeout) =>
        ProposeAsync(encodedCommand, timeout);

    /// <summary>Asks for a confirmed index; see <see cref="Member.ReadIndex"/>.</summary>
    ValueTask<ReadOutcome> ReadIndexAsync(TimeSpan timeout);

    /// <summary>A view of the local state as it is now: consistent, maybe stale. Dispose it.</summary>
    /// <exception cref="MemberRestartingException">There is none for a moment.</exception>
    ReadView OpenView();

    /// <summary>
    /// The latest users and roles that this member has applied, without opening a view. They can be stale, and at
    /// startup they can be older than before the restart, so even <see cref="AuthTable.IsEnabled"/> may not be set yet.
    /// Authorize a read against <see cref="ReadView.Auth"/> of the view that it uses. Apply authorizes writes again.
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

    /// <summary>What the current member must apply before it serves clients. Cheap.</summary>
    internal CatchUp CatchUp => CatchUp.Done;

    /// <summary>Whether the member was removed or rolled back, and therefore receives no more entries. Cheap.</summary>
    internal bool HasLeft => Status.NodeState is NodeState.Removed or NodeState.WentBack;

    /// <summary>How much of the log that was committed at startup is replayed; null once all is.</summary>
    internal int? ReplayPercent => null;

    /// <summary>Asks for entries of the log, committed or not; see <see cref="Member.ReadTail"/>.</summary>
    Task<CommittedEntry[]?> ReadTailAsync(LogIndex after, LogIndex upTo);

    /// <summary>The conflicts of transactions that the member has seen.</summary>
    ConflictBook Conflicts { get; }

    /// <summary>Who is told of changes; ends with the member that runs now.</summary>
    /// <exception cref="MemberRestartingException">There is no member for a moment.</exception>
    WatchHub Watches { get; }

    /// <summary>Cancelled when the member that runs now stops or is replaced.</summary>
    internal CancellationToken Ended => Watches.Ended;

    /// <summary>How much is left of a lease by the clock of this member, in seconds.</summary>
    long SecondsLeft(in Lease lease);

    /// <summary>Waits until a published status fulfils something; false when none did in time.</summary>
    /// <exception cref="MemberRestartingException">There is no member for a moment.</exception>
    Task<bool> WaitForAsync(Func<MemberStatus, bool> holds, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Waits until a leader is known; false when none was in time.</summary>
    Task<bool> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Asks for a change of the members; see <see cref="Member.Change"/>.</summary>
    Task<ChangeOutcome> ChangeAsync(MemberChange change, bool force, TimeSpan timeout);

    /// <summary>Hands leadership of this member over; see <see cref="Member.TransferLeadership"/>.</summary>
    Task<TransferRefusal?> TransferLeadershipAsync(NodeId target, TimeSpan timeout);

    /// <summary>Begins an election now; see <see cref="Member.ForceElection"/>.</summary>
    Task<TransferRefusal?> ForceElectionAsync(TimeSpan timeout);

    /// <summary>
    /// A node that holds nothing goes on as a cluster of one, under this name and reached at these URLs. Done at once
    /// if it already is.
    /// </summary>
    Task<ChangeOutcome> BecomeClusterOfOneAsync(string name, IReadOnlyList<string> peerUrls);

    /// <summary>A node that holds nothing goes on as one that belongs to no cluster, under new ids.</summary>
    Task<ChangeOutcome> BecomeUnconfiguredAsync();
}
