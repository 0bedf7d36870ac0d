namespace Quorate.Raft;

/// <summary>
/// Which entries of a proposal batch or an append message the core added to its log. The node then creates log records
/// for the proposals, or stores the records that came with the message.
/// </summary>
/// <param name="Skipped">How many entries of the input precede the first appended one.</param>
/// <param name="First">The index of the first appended entry.</param>
/// <param name="Count">The number of consecutive entries appended.</param>
/// <param name="Term">For proposals, the term that the core assigned.</param>
/// <param name="Refused">For <see cref="RaftCore.Propose"/>: the reason for a rejection, or null.</param>
/// <param name="ForwardTo">
/// For <see cref="RaftCore.Propose"/> on a follower: the leader to forward the proposals to.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StepOutcome(
    int Skipped, LogIndex First, int Count, Term Term, RefusalReason? Refused, NodeId ForwardTo)
{
    /// <summary>Nothing entered the log.</summary>
    public static readonly StepOutcome None;
}
