using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Proposes commands of the node itself, and counts those in flight. Their outcome is ignored: the caller decides again
/// from the store's state once they have ended.
/// </summary>
internal sealed class PendingProposals(GroupContext context) : IProposalWaiter
{
    private int _count;

    public bool Any => Volatile.Read(ref _count) > 0;

    public void Add(Queue<ProposalRequest> proposals, Command command, CommandHead head = default)
    {
        Interlocked.Increment(ref _count);
        var deadline = context.Clock.Now + context.Options.ElectionTicks;
        proposals.Enqueue(new ProposalRequest(CommandCodec.ToBytes(command, head), deadline, this));
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Interlocked.Decrement(ref _count);
}
