using Microsoft.Extensions.Logging;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>Releases the pins that prevent a necessary compaction. Owned by the node loop.</summary>
internal sealed class PinRevoker(ILogger logger) : IProposalWaiter
{
    private static readonly CommandHead Head = new(AuthTable.System);

    /// <summary>Proposes to release the pins below a revision. Enqueue the compaction right afterwards.</summary>
    public void AddTo(Queue<ProposalRequest> proposals, ClaimTable claims, long revision, long deadline)
    {
        var pins = claims.PinsBelow(revision).ToList();
        foreach (var pin in pins)
        {
            var release = CommandCodec.ToBytes(new ReleaseCommand(pin.Terms.TransactionId), Head);
            proposals.Enqueue(new ProposalRequest(release, deadline, this));
        }

        if (pins.Count > 0)
        {
            logger.RevokingPins(revision, pins.Count);
        }
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome)
    {
        // If a release is lost, the compaction fails, and both are proposed again.
    }
}
