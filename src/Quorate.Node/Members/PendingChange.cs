using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A membership change in the <see cref="ChangeQueue"/>, and its progress.</summary>
internal sealed class PendingChange(
    ProposalId proposal, NodeId requester, MemberChange change, bool force, long deadlineTick)
{
    public ProposalId Proposal { get; } = proposal;

    public NodeId Requester { get; } = requester;

    public MemberChange Change { get; } = change;

    public bool Force { get; } = force;

    public long DeadlineTick { get; } = deadlineTick;

    /// <summary>The ticket on which a local caller awaits the result; null if the change was forwarded.</summary>
    public ChangeTicket? Ticket { get; init; }

    /// <summary>The URLs to probe before the change is proposed.</summary>
    public IReadOnlyList<string> Urls { get; set; } = [];

    /// <summary>The index of the URL being probed.</summary>
    public int UrlAt { get; set; }

    /// <summary>The id of the pending probe of one of the <c>Urls</c>; 0 if no probe is pending.</summary>
    public ulong ProbeId { get; set; }

    /// <summary>The tick at which the probe of the current URL started.</summary>
    public long AskedAt { get; set; }

    /// <summary>The handshake message of the node that responded at one of the <c>Urls</c>.</summary>
    public PeerHello? Found { get; set; }

    /// <summary>The id to assign if the change adds a member.</summary>
    public NodeId NewId { get; set; }

    /// <summary>The member that the change affects. It is determined again each time the change is evaluated.</summary>
    public NodeId Member { get; set; }

    /// <summary>Whether a quorum has confirmed this member's leadership since the change was requested.</summary>
    public bool IsLeadConfirmed { get; set; }

    /// <summary>The tick at which to ask a quorum again to confirm this member's leadership.</summary>
    public long ConfirmAgainAt { get; set; }

    /// <summary>Why the change is still waiting. This becomes the error if it times out.</summary>
    public (ChangeRefusal Why, string Words) WaitReason { get; set; } =
        (ChangeRefusal.NoLeader, "timed out waiting for a leader to accept the change");

    public ChangeRequest ToRequest(uint timeoutMs) => new(Proposal, Change, Force, timeoutMs);

    /// <inheritdoc/>
    public override string ToString() => $"{Change} asked of {Requester}, waits: {WaitReason.Words}";
}
