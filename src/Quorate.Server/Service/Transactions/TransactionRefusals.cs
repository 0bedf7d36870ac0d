using Quorate.Mvcc;

namespace Quorate.Server.Service;

/// <summary>What callers are told of transactions, claims and request ids.</summary>
internal static class TransactionRefusals
{
    /// <summary>The uncommitted entries that a transaction has read cannot be shown to be committed.</summary>
    public static Refusal BasisLost { get; } = new(
        RefusalCode.BasisLost, "the leader changed, and what this transaction has read may never be; begin it anew");

    /// <summary>This member did not come to a revision in time.</summary>
    public static Refusal Behind(Revision wanted) => new(
        RefusalCode.Behind, $"revision {wanted} was not committed and applied here in time; ask another member")
    {
        HarmlessToRepeat = true,
    };

    /// <summary>Why a command had no effect; null when that has nothing to do with transactions.</summary>
    public static Refusal? Of(in ApplyResult result)
    {
        const RefusalCode Precondition = RefusalCode.PreconditionFailed;
        (RefusalCode Code, string? Words) told = result switch
        {
            { Conflict: { } conflict } => (RefusalCode.Conflict,
                $"a key that was read at revision {conflict.Base} was {(conflict.IsDeleted ? "deleted" : "written")} "
                + $"at revision {conflict.Revision}; run the transaction anew"),
            { Error: ApplyError.BaseCompacted } => (Precondition,
                "the revision that the transaction has read is compacted; run it anew, with a pin if it takes long"),
            { Error: ApplyError.ConditionFailed } => (Precondition, "a condition does not hold; nothing was written"),
            { Error: ApplyError.NotACounter } => (Precondition,
                "a key that is adjusted holds no counter, which is 8 bytes; nothing was written"),
            { Error: ApplyError.RequestIdReused } => (Precondition,
                "this request id was given to another request; repeat that one unchanged, or take a new id"),
            { Error: ApplyError.RequestIdForgotten } => (Precondition,
                "so many requests came since the first try that its outcome is forgotten; read before you repeat it"),
            { Error: ApplyError.Reserved } => (RefusalCode.Reserved,
                "a transaction with priority has reserved these keys for a moment; try again"),
            { Error: ApplyError.Pinned } => (Precondition, result.Claims?.OldestPin is { } pin
                ? $"revision {pin.Revision} is pinned by the transaction {pin.TransactionId:x16} \"{pin.Label}\"; "
                    + "compact up to it, or wait for its end"
                : "a transaction had pinned an earlier revision"),
            { Error: ApplyError.TooManyClaims } => (Precondition,
                $"there are {TransactionLimits.PinsMax} pins and {TransactionLimits.ReservationsMax} reservations "
                + "at most; try again when a transaction has ended"),
            _ => default,
        };
        return told.Words is null ? null : new Refusal(told.Code, told.Words)
        {
            Reason = Refusals.WordOf(result.Error.ToString()),
            HarmlessToRepeat = result.Error is ApplyError.Reserved or ApplyError.TooManyClaims,
            Result = result,
        };
    }
}
