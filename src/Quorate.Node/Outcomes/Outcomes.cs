using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The three possible outcomes of a proposal.</summary>
public enum OutcomeKind : byte
{
    /// <summary>Committed and applied.</summary>
    Done = 1,

    /// <summary>Not applied, and never will be.</summary>
    NotDone = 2,

    /// <summary>It may be applied now, later or never. Retry only if the operation is idempotent.</summary>
    Unknown = 3,
}

/// <summary>The outcome of a proposal.</summary>
public readonly struct ProposeOutcome
{
    private ProposeOutcome(OutcomeKind kind, ApplyResult result, RefusalReason? rejected, EntryId at)
    {
        Kind = kind;
        Result = result;
        Refused = rejected;
        At = at;
    }

    /// <summary>Done, not done or unknown.</summary>
    public OutcomeKind Kind { get; }

    /// <summary>The result of applying the command; valid only when done.</summary>
    public ApplyResult Result { get; }

    /// <summary>
    /// Why the proposal was rejected; null if it is done, unknown, or was replaced by another leader's entry.
    /// </summary>
    public RefusalReason? Refused { get; }

    /// <summary>The proposal's position in the log; valid only when done.</summary>
    public EntryId At { get; }

    /// <summary>Whether the proposal was committed and applied.</summary>
    public bool IsDone => Kind == OutcomeKind.Done;

    /// <summary>Committed and applied.</summary>
    public static ProposeOutcome Done(ApplyResult result, EntryId at) => new(OutcomeKind.Done, result, null, at);

    /// <summary>Not applied, and never will be.</summary>
    public static ProposeOutcome NotDone(RefusalReason? refused) =>
        new(OutcomeKind.NotDone, default, refused, default);

    /// <summary>The proposal may or may not be applied.</summary>
    public static ProposeOutcome Unknown() => new(OutcomeKind.Unknown, default, null, default);

    /// <summary>For example, <c>done 7@2</c>, <c>not done: NoLeader</c>, <c>unknown</c>.</summary>
    public override string ToString() => Kind switch
    {
        OutcomeKind.Done => $"done {At}",
        OutcomeKind.NotDone => $"not done: {Refused?.ToString() ?? "replaced"}",
        _ => "unknown",
    };
}

/// <summary>The outcome of a linearizable read's request for a read index.</summary>
/// <param name="Confirmed">Whether a view opened now includes every write acknowledged before the request.</param>
/// <param name="Refused">The reason for a rejection; null on success or timeout.</param>
/// <param name="Index">The index that a quorum confirmed, even if it was not applied in time; otherwise zero.</param>
public readonly record struct ReadOutcome(bool Confirmed, RefusalReason? Refused, LogIndex Index);

/// <summary>Waits for a proposal or a read.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IWaiter
{
    /// <summary>
    /// Whether the waiter's completion callback takes only microseconds, so that any thread may run it inline.
    /// </summary>
    bool IsBrief => false;
}

/// <summary>
/// Receives the outcome of a proposal exactly once: from one of the member's loops, or synchronously on rejection.
/// </summary>
public interface IProposalWaiter : IWaiter
{
    /// <summary>
    /// Whether the waiter is responsible for completing and disposing the result's deferred reads
    /// (<see cref="ApplyResult.Pending"/>).
    /// </summary>
    internal bool OwnsPendingResult => false;

    /// <summary>Called with the outcome.</summary>
    void Completed(in ProposeOutcome outcome);
}

/// <summary>
/// Receives the outcome of a read index request exactly once: from one of the member's loops, or synchronously on
/// rejection.
/// </summary>
public interface IReadWaiter : IWaiter
{
    /// <summary>Called with the outcome.</summary>
    void Completed(in ReadOutcome outcome);
}
