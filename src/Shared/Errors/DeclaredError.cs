using Grpc.Core;
using Quorate.Client;

namespace Shared;

/// <summary>One row of <see cref="ErrorTable"/>.</summary>
/// <param name="Failure">The kind of failure in the service layer.</param>
/// <param name="Reason">Distinguishes the errors that share a code. JSON has it in the <c>refusal</c> field.</param>
/// <param name="Effect">Whether the call may have changed anything.</param>
/// <param name="Retry">Whether to send the call again.</param>
/// <param name="Client">The reason that the client reports, unless a write may have been applied.</param>
/// <param name="Grpc">The gRPC status; null if only the HTTP API has this error.</param>
/// <param name="Text">The gRPC message, which etcd's clients match exactly; null to send the failure's own.</param>
/// <param name="CliCode">The code in <c>--json</c>, if scripts know the error by another one.</param>
/// <param name="IsRecorded">
/// Whether the error proves that no earlier attempt of a write succeeded. It arises only when the write's log entry is
/// applied, and the server would have returned an earlier success that it recorded under the same write id.
/// </param>
internal sealed record DeclaredError(
    FailureCode Failure, string? Reason, Effect Effect, RetryRule Retry, QuorateErrorReason Client, StatusCode? Grpc,
    string? Text = null, string? CliCode = null, bool IsRecorded = false)
{
    /// <summary>The HTTP status.</summary>
    public int Status { get; init; }

    /// <summary>The code in the HTTP API, the gRPC trailer and <c>--json</c>.</summary>
    public string Code { get; init; } = "";
}

/// <summary>Whether a failed call may have changed anything.</summary>
internal enum Effect
{
    /// <summary>The call found nothing to act on. The HTTP error response reports no <c>outcome</c>.</summary>
    Asks,

    /// <summary>The call had no effect, and never will.</summary>
    NotDone,

    /// <summary>The call may have taken effect, or may still do so.</summary>
    Unknown,
}

/// <summary>Whether a failed call may succeed if it is sent again.</summary>
internal enum RetryRule
{
    No,

    /// <summary>It may, but the gRPC client leaves that decision to its caller.</summary>
    Later,

    /// <summary>The client resends it, unless that could apply a write twice.</summary>
    Resend,
}
