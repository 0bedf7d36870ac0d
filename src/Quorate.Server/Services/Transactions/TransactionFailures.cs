using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The errors of transactions, compaction pins, key reservations and request ids.</summary>
internal static class TransactionFailures
{
    /// <summary>
    /// The transaction read from uncommitted log entries, and a new leader may have replaced those entries.
    /// </summary>
    public static Failure BasisLost { get; } = new(
        FailureCode.BasisLost,
        "the leader changed, and the data that this transaction read may never be committed; retry the transaction");

    /// <summary>This member did not reach a revision in time.</summary>
    public static Failure Behind(Revision wanted) => new(
        FailureCode.Behind, $"timed out waiting for this member to apply revision {wanted}; use another member");

    /// <summary>Converts a transaction-related apply error to a failure; null for any other result.</summary>
    public static Failure? Of(in ApplyResult result)
    {
        const FailureCode Precondition = FailureCode.PreconditionFailed;
        (FailureCode Code, string? Words) reported = result switch
        {
            { Conflict: { } conflict } => (FailureCode.Conflict,
                $"a key that was read at revision {conflict.Base} was {(conflict.IsDeleted ? "deleted" : "written")} "
                + $"at revision {conflict.Revision}; retry the transaction"),
            { Error: ApplyError.BaseCompacted } => (Precondition,
                "the revision that the transaction read has been compacted; retry it, with a pin if it is "
                + "long-running"),
            { Error: ApplyError.ConditionFailed } => (Precondition, "a condition failed; nothing was written"),
            { Error: ApplyError.NotACounter } => (Precondition,
                "the value of an adjusted key is not an 8-byte counter; nothing was written"),
            { Error: ApplyError.RequestIdReused } => (Precondition,
                "this request id was already used for a different request; resend that request unchanged, or use a new "
                + "id"),
            { Error: ApplyError.RequestIdForgotten } => (Precondition,
                "the outcome of the first attempt is no longer recorded; read the keys before retrying"),
            { Error: ApplyError.Reserved } => (FailureCode.Reserved,
                "these keys are temporarily reserved by a priority transaction; try again"),
            // The pin may be gone by now if this is the stored result of an earlier attempt.
            { Error: ApplyError.Pinned } => (Precondition, result.Claims?.OldestPin is { } pin
                ? $"revision {pin.Revision} is pinned by transaction {pin.TransactionId:x16} \"{pin.Label}\"; compact "
                    + "only up to that revision, or wait for the transaction to finish"
                : "a transaction had pinned an earlier revision"),
            { Error: ApplyError.TooManyClaims } => (Precondition,
                $"the limit of {TransactionLimits.PinsMax} pins or {TransactionLimits.ReservationsMax} reservations is "
                + "reached; try again when a transaction has finished"),
            _ => default,
        };
        return reported.Words is null ? null : new Failure(reported.Code, reported.Words)
        {
            Reason = Failures.ToSnakeCase(result.Error.ToString()),
            Result = result,
        };
    }
}
