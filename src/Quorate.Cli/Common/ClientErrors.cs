using Quorate.Client;

namespace Quorate.Cli.Common;

/// <summary>How the command line classifies the client's errors.</summary>
internal static class ClientErrors
{
    /// <summary>The error code for a transaction that conflicted with another write, or expired.</summary>
    public const string TransactionLost = "transaction_lost";

    /// <summary>The code of a response that did not come from a Quorate node.</summary>
    public const string BadResponse = "bad_answer";

    extension(QuorateException fault)
    {
        /// <summary>The error code for <c>--json</c>; the same codes as in the HTTP API.</summary>
        public string Code => fault.Details?.Code ?? CodeOf(fault.Reason);

        public bool OutcomeIsUnknown => fault.Reason == QuorateErrorReason.OutcomeUnknown;

        /// <summary>Whether the node is temporarily unable to accept the request.</summary>
        public bool IsBusy => fault.Reason == QuorateErrorReason.TooManyRequests
            || (fault.Reason is QuorateErrorReason.Refused or QuorateErrorReason.NoSpace
                && fault.Details is { Retryable: true });

        /// <summary>Whether the request was not applied and may succeed later, so even a write can be resent.</summary>
        public bool IsTransient =>
            fault.IsBusy || fault.Reason is QuorateErrorReason.Unreachable or QuorateErrorReason.NoLeader;

        /// <summary>Whether the node rejected the request and any other node would do the same.</summary>
        public bool IsRejection =>
            !fault.IsTransient && !fault.OutcomeIsUnknown && fault.Reason != QuorateErrorReason.Timeout;

        /// <summary>Whether the credentials are missing or invalid, or lack a permission.</summary>
        public bool IsAccessDenied =>
            fault.Reason is QuorateErrorReason.Unauthenticated or QuorateErrorReason.PermissionDenied;

        /// <summary>Whether access was denied or the TLS handshake failed.</summary>
        public bool IsAboutSecurity => fault.IsAccessDenied || fault.Reason == QuorateErrorReason.TlsHandshakeFailed;

        public int ExitCode => fault.Reason switch
        {
            QuorateErrorReason.OutcomeUnknown or QuorateErrorReason.Timeout => ExitCodes.Timeout,
            QuorateErrorReason.NoLeader => ExitCodes.NoQuorum,
            _ => ExitCodes.Error,
        };

        /// <summary>The same error with another message.</summary>
        public QuorateException WithMessage(string message) =>
            new(fault.Reason, message, fault) { Endpoint = fault.Endpoint, Details = fault.Details };
    }

    private static string CodeOf(QuorateErrorReason reason) => reason switch
    {
        QuorateErrorReason.OutcomeUnknown or QuorateErrorReason.Timeout => "timeout",
        QuorateErrorReason.Unreachable => "unreachable",
        QuorateErrorReason.NoLeader => "no_leader",
        QuorateErrorReason.TooManyRequests => "too_many_requests",
        QuorateErrorReason.InvalidArgument => "invalid_argument",
        QuorateErrorReason.KeyNotFound or QuorateErrorReason.UserNotFound or QuorateErrorReason.RoleNotFound =>
            "not_found",
        QuorateErrorReason.LeaseNotFound => "lease_not_found",
        QuorateErrorReason.LeaseExists or QuorateErrorReason.UserExists or QuorateErrorReason.RoleExists => "conflict",
        QuorateErrorReason.Conflict or QuorateErrorReason.Expired => TransactionLost,
        QuorateErrorReason.Compacted => "compacted",
        QuorateErrorReason.FutureRevision => "future_revision",
        QuorateErrorReason.TooLarge => "too_large",
        QuorateErrorReason.NoSpace => "no_space",
        QuorateErrorReason.LimitExceeded => "limit_exceeded",
        QuorateErrorReason.PermissionDenied => "forbidden",
        QuorateErrorReason.Unauthenticated => "unauthenticated",
        QuorateErrorReason.TlsHandshakeFailed => "tls_handshake_failed",
        QuorateErrorReason.Internal or QuorateErrorReason.DataLoss => "internal",
        _ => "precondition_failed",
    };
}
