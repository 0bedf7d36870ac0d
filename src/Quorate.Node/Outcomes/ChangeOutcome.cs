using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The outcome of a membership change.</summary>
/// <param name="Kind">
/// Done means committed and applied locally. The automatic exit from a joint configuration may still follow.
/// </param>
/// <param name="Refused">The reason for a rejection.</param>
/// <param name="Words">The error message of a rejection, including what to do next.</param>
/// <param name="Member">The affected member; for an addition, the new member's id.</param>
public readonly record struct ChangeOutcome(OutcomeKind Kind, ChangeRefusal? Refused, string Words, NodeId Member)
{
    /// <summary>Whether the change is committed and applied.</summary>
    public bool IsDone => Kind == OutcomeKind.Done;

    /// <summary>The change is committed and applied, or there was nothing to change.</summary>
    public static ChangeOutcome Done(NodeId member) => new(OutcomeKind.Done, null, "", member);

    /// <summary>The change was rejected.</summary>
    public static ChangeOutcome NotDone(ChangeRefusal why, string words) =>
        new(OutcomeKind.NotDone, why, words, NodeId.None);

    /// <summary>The change may or may not take effect.</summary>
    public static ChangeOutcome Unknown(NodeId member) => new(OutcomeKind.Unknown, null, "", member);
}

/// <summary>
/// Receives the outcome of a membership change exactly once: from one of the member's loops, or synchronously on
/// rejection.
/// </summary>
public interface IChangeWaiter
{
    /// <summary>Called with the outcome.</summary>
    void Completed(in ChangeOutcome outcome);
}
