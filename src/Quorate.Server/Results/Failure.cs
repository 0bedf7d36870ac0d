using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>Why a call failed, as a machine-readable code and a message.</summary>
/// <param name="Code">The kind of failure.</param>
/// <param name="Message">What is wrong, or what to do.</param>
internal sealed record Failure(FailureCode Code, string Message)
{
    /// <summary>Marks the failure as retryable, even if its row in the table is not.</summary>
    public bool IsSafeToRetry { get; init; }

    /// <summary>The machine-readable reason that distinguishes failures with the same code.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Whether the call failed for lack of a leader or a quorum. The service layer then adds a diagnosis.
    /// </summary>
    public bool LacksLeaderOrQuorum { get; init; }

    /// <summary>Marks the request as partly applied, even if its code usually means that it had no effect.</summary>
    public bool IsPartlyDone { get; init; }

    /// <summary>
    /// The state machine's result for the failed command. Set only if the failure concerns a request id, a transaction,
    /// or a transaction's claim on a revision or on keys.
    /// </summary>
    public ApplyResult? Result { get; init; }

    /// <summary>
    /// Set if a revision cannot be reverted because some of its keys' history was compacted or purged. The caller can
    /// still revert the keys under this prefix.
    /// </summary>
    public byte[]? KeptPrefix { get; init; }

    /// <summary>The likely cause, if the failure is a timeout.</summary>
    public TimeoutCause Cause { get; init; }

    /// <summary>The failure's row in the table of errors.</summary>
    public DeclaredError Declared => ErrorTable.Of(Code, Reason, IsPartlyDone);

    /// <summary>Whether the call may have taken effect despite the failure.</summary>
    public Effect Effect => IsPartlyDone ? Effect.Unknown : Declared.Effect;

    /// <summary>Whether the same request may be sent again.</summary>
    public bool Retryable => IsSafeToRetry || Declared is { Retry: not RetryRule.No, Effect: not Effect.Unknown };

    /// <summary>A failure that has no other message than etcd's.</summary>
    public static Failure WithEtcdText(FailureCode code, string reason) =>
        new(code, ErrorTable.Of(code, reason).Text!) { Reason = reason };

    /// <summary>The failure for an invalid request.</summary>
    public static Failure Invalid(string message) => new(FailureCode.InvalidArgument, message);
}
