using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Tracks a proposed membership change, and passes the outcome of its log entry to the caller. If the change is
/// rejected or changes nothing, the <see cref="ChangeQueue"/> notifies the caller instead.
/// </summary>
internal sealed class ChangeTicket(MemberChange change, IChangeWaiter waiter) : IProposalWaiter
{
    private volatile bool _isCompleted;

    public MemberChange Change { get; } = change;

    public IChangeWaiter Waiter { get; } = waiter;

    public ProposalId Proposal { get; set; }

    /// <summary>The affected member, once it is known from the leader's response or our log.</summary>
    public NodeId Member { get; set; }

    /// <summary>Whether the proposal has an outcome and the waiter has been completed.</summary>
    public bool IsCompleted => _isCompleted;

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        _isCompleted = true;
        Waiter.Completed(outcome.Kind switch
        {
            OutcomeKind.Done => ChangeOutcome.Done(Member),
            OutcomeKind.Unknown => ChangeOutcome.Unknown(Member),
            _ => ChangeOutcome.NotDone(
                ChangeRefusal.NoLeader, "the change was dropped because the leader changed before it was committed"),
        });
    }
}
