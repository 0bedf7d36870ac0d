using System.Net;
using Quorate.Client.Calls;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Admin;

/// <summary>A failed attempt of an admin call. <see cref="Caller"/> catches it and decides whether to retry.</summary>
internal sealed class HttpFault(
    QuorateErrorReason reason, string message, ErrorDetails details, Exception? cause = null)
    : Exception(message, cause), ICallFault
{
    private const string Unreachable = "unreachable";
    private const string BadResponse = "bad_answer";

    public QuorateErrorReason Reason => reason;

    public bool IsNotDone { get; init; } = true;

    public bool IsTransient { get; init; }

    /// <summary>The leader that a redirect led to, if that is where the attempt failed.</summary>
    public string? RedirectTarget { get; private init; }

    /// <summary>Whether the failed request was a write and may have reached the server.</summary>
    public bool IsWrite { get; private init; }

    public Exception? TransportError => RedirectTarget is null ? InnerException : null;

    public string? ServerMessage => reason == QuorateErrorReason.Unreachable ? null : Message;

    /// <summary>No connection was made, so nothing was sent.</summary>
    public static HttpFault NotConnected(string message, Exception cause) =>
        new(QuorateErrorReason.Unreachable, message, new(Unreachable, Retryable: true), cause) { IsTransient = true };

    public static HttpFault TimedOut(string endpoint) =>
        new(QuorateErrorReason.Timeout, $"request to {endpoint} timed out", new("timeout"))
        {
            IsNotDone = false,
            IsTransient = true,
        };

    public static HttpFault NoLeader(string message, string code) =>
        new(QuorateErrorReason.NoLeader, message, new(code, Retryable: true)) { IsTransient = true };

    public static HttpFault NotQuorate(string endpoint) => new(
        QuorateErrorReason.Unsupported, $"{endpoint} responded, but it is not a Quorate node", new(BadResponse));

    public static HttpFault Of(string endpoint, Exception cause, bool isWrite)
    {
        if (cause is not HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError })
        {
            return new(QuorateErrorReason.Unreachable, $"lost the connection to {endpoint}", new(Unreachable), cause)
            {
                IsWrite = isWrite,
                IsNotDone = false,
                IsTransient = true,
            };
        }

        var why = cause.InnerException is TlsFailure failure ? failure.Message : CallFault.Describe(cause);
        return NotConnected($"cannot reach {endpoint}: {why}", cause);
    }

    /// <summary>Classifies an error response. A proxy's response has no <paramref name="error"/>.</summary>
    public static HttpFault Of(string endpoint, HttpStatusCode status, ErrorBody? error)
    {
        var code = error?.Code ?? (status == HttpStatusCode.GatewayTimeout ? "timeout" : BadResponse);
        var reason = code switch
        {
            // IAdminClient reports these as rejections that can be retried, because the node did respond.
            "shutting_down" or "unreadable" => QuorateErrorReason.Refused,
            "limit_exceeded" when error is { Retryable: true } => QuorateErrorReason.TooManyRequests,
            _ => ErrorTable.Find(code)?.Client ?? QuorateErrorReason.Refused,
        };
        var isInDoubt = reason == QuorateErrorReason.Timeout || error?.Outcome == "unknown"
            || (error?.Code is null && status >= HttpStatusCode.InternalServerError);
        var details = new ErrorDetails(code, error?.Retryable ?? false, error?.Refusal, error?.Leader);
        return new(reason, $"{endpoint}: {error?.Message ?? $"unexpected HTTP status {(int)status}"}", details)
        {
            IsNotDone = !isInDoubt,
            IsTransient = reason is QuorateErrorReason.NoLeader or QuorateErrorReason.Timeout || details.Retryable,
        };
    }

    /// <summary>Returns this connection failure with a message that mentions the redirect that led to it.</summary>
    public HttpFault AfterRedirect(string from, string to, string role) =>
        new(reason, $"{from} redirected to {role}; {Message}", details, InnerException)
        {
            IsTransient = true,
            RedirectTarget = to,
        };

    public QuorateException ToException(Endpoint asked) =>
        new(reason, asked.AddWithheldCredentialsHint(reason, Message), InnerException)
        {
            Endpoint = RedirectTarget ?? asked.Name,
            Details = details,
        };

    public QuorateException ToUnknownOutcome(Endpoint asked) =>
        new(QuorateErrorReason.OutcomeUnknown, $"{Message}; the change may still take effect", InnerException)
        {
            Endpoint = asked.Name,
            Details = details with { Retryable = false },
        };
}
