namespace Quorate.Node;

/// <summary>
/// The pending requests of one group. The node loop adds them, and the apply loop completes most of them. Each table
/// has its own lock.
/// </summary>
internal sealed record GroupWaiters(ProposalTable Proposals, PendingReads Reads);
