using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A membership change that a member forwards to the leader. It is sent once and processed once.</summary>
/// <param name="Proposal">The change's id, which its log entry will carry.</param>
/// <param name="Change">What to change.</param>
/// <param name="Force">Accepts the change even if too few of the remaining voters are connected.</param>
/// <param name="TimeoutMs">How long the change may wait in the queue.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangeRequest(ProposalId Proposal, MemberChange Change, bool Force, uint TimeoutMs);

/// <summary>
/// The leader's response to a forwarded membership change. Only the log shows whether it was committed.
/// </summary>
/// <param name="Proposal">The change's id.</param>
/// <param name="Verdict">The leader's decision.</param>
/// <param name="Refused">The reason for a rejection.</param>
/// <param name="Member">The affected member.</param>
/// <param name="Words">The error message, including what to do next.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangeAnswer(
    ProposalId Proposal, ChangeVerdict Verdict, ChangeRefusal? Refused, NodeId Member, string Words)
{
    /// <summary>The maximum encoded length of the message.</summary>
    public const int WordsBytesMax = 1024;
}

/// <summary>
/// The leader's decision on a membership change. The values are part of the format; see docs/format/peer.md.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ChangeVerdict : byte
{
    /// <summary>The change was appended to the leader's log.</summary>
    Taken = 1,

    /// <summary>The membership is already as requested.</summary>
    NothingToDo = 2,

    /// <summary>The change was rejected and will never take effect.</summary>
    Refused = 3,
}
