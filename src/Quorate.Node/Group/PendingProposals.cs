using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Proposes the node's own alarms and compactions, and counts those in flight. Their outcome is ignored: the caller
/// decides again from the store's state once they have ended.
/// </summary>
/// <remarks>
/// These commands bypass the leader's backlog limits, or a flood of puts could keep out the alarm that stops it. They
/// stay few because callers wait while <see cref="Any"/> is true. Lease expiries must not bypass the limits, because
/// renewals cannot.
/// </remarks>
internal sealed class PendingProposals(GroupContext context) : IProposalWaiter
{
    private int _count;

    public bool Any => Volatile.Read(ref _count) > 0;

    public void Add(Queue<ProposalRequest> proposals, Command command, CommandHead head = default)
    {
        Interlocked.Increment(ref _count);
        var deadline = context.Clock.Now + context.Options.ElectionTicks;
        proposals.Enqueue(new ProposalRequest(CommandCodec.ToBytes(command, head), deadline, this) { IsUrgent = true });
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Interlocked.Decrement(ref _count);
}
