using Quorate.Client;
using Shared;

namespace Quorate.Cli.Errors;

/// <summary>How the command line classifies the client's errors.</summary>
internal static class ClientErrors
{
    /// <summary>The error code for a transaction that conflicted with another write, or expired.</summary>
    public const string TransactionLost = "transaction_lost";

    /// <summary>The code of a response that did not come from a Quorate node.</summary>
    public const string BadResponse = "bad_answer";

    extension(QuorateException fault)
    {
        /// <summary>The code that commands act on. It is the same for etcd and for all releases of Quorate.</summary>
        public string Code => fault.Details?.Code ?? CodeOf(fault.Reason);

        /// <summary>
        /// The code for <c>--json</c>: the server's, if it sent one. Scripts rely on a write with an unknown outcome
        /// having the code <c>timeout</c>.
        /// </summary>
        public string JsonCode => fault is { Details: null, ServerError: { } sent } && !fault.OutcomeIsUnknown
            ? ErrorTable.Find(sent.Code, sent.Refusal)?.CliCode ?? sent.Code
            : fault.Code;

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
        QuorateErrorReason.TlsHandshakeFailed => "tls_handshake_failed",
        QuorateErrorReason.Conflict or QuorateErrorReason.Expired => TransactionLost,
        not (QuorateErrorReason.Refused or QuorateErrorReason.Unsupported)
            when ErrorTable.Rows.Where(row => row.Client == reason).MinBy(row => row.Reason is not null) is { } found =>
            found.CliCode ?? found.Code,
        _ => "precondition_failed",
    };
}
