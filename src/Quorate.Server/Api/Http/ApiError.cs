using System.Text.Json;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>An error response of the HTTP API; see docs/develop/http-api.md for its fields.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">The machine-readable error code.</param>
/// <param name="Message">What is wrong, or what to do.</param>
internal sealed record ApiError(int Status, string Code, string Message)
{
    private const string LimitExceeded = "limit_exceeded";

    /// <summary>Whether the same request may be sent again.</summary>
    public bool Retryable { get; init; }

    /// <summary>Whether the request may have taken effect: <c>not_done</c> or <c>unknown</c>; null for reads.</summary>
    public string? Outcome { get; init; } = "not_done";

    /// <summary>The machine-readable reason why a cluster change or a transaction was rejected.</summary>
    public string? Reason { get; init; }

    /// <summary>The <c>Allow</c> header of a 405 response.</summary>
    public string? Allow { get; init; }

    /// <summary>Whether the response has a <c>Retry-After</c> header.</summary>
    public bool HasRetryAfter => Status is 429 or 503 && (Retryable || Code != LimitExceeded);

    /// <summary>Converts a service layer failure.</summary>
    public static ApiError Of(Failure rejection)
    {
        var (status, code) = NumberOf(rejection.Code);
        return new ApiError(status, code, rejection.Message)
        {
            Retryable = rejection.Retryable,
            Outcome = rejection.Effect switch
            {
                Effect.Asks => null,
                Effect.Unknown => "unknown",
                _ => "not_done",
            },
            Reason = rejection.Reason,
        };
    }

    /// <summary>The error for an invalid request.</summary>
    public static ApiError Invalid(string message) => Of(Failure.Invalid(message));

    /// <summary>The request did not arrive in time; nothing was done, and it may be sent again.</summary>
    public static ApiError TooSlow(string message) =>
        new(408, "invalid_argument", message) { Retryable = true };

    /// <summary>The error for a resource that does not exist.</summary>
    public static ApiError NotFound(string message) => Of(new Failure(FailureCode.NotFound, message));

    /// <summary>The error for a method that the path does not support.</summary>
    public static ApiError WrongMethod(string message, string allowed) =>
        new(405, "method_not_allowed", message) { Allow = allowed };

    /// <summary>The error for a response that cannot be represented in the requested format.</summary>
    public static ApiError NotAcceptable(string message) => new(406, "not_acceptable", message) { Outcome = null };

    /// <summary>Serializes the error as JSON, with the <c>leader</c> field set to null.</summary>
    public byte[] ToJson()
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, ResponseBuffer.Options))
        {
            json.WriteStartObject();
            json.WriteString("code", Code);
            json.WriteString("message", Message);
            json.WriteNull("leader");
            json.WriteBoolean("retryable", Retryable);
            json.WriteString("outcome", Outcome);
            if (Reason is { } reason)
            {
                json.WriteString("refusal", reason);
            }

            json.WriteEndObject();
        }

        return bytes.ToArray();
    }

    private static (int Status, string Code) NumberOf(FailureCode code) => code switch
    {
        FailureCode.InvalidArgument or FailureCode.LeaseTooLong => (400, "invalid_argument"),
        FailureCode.Unauthenticated => (401, "unauthenticated"),
        FailureCode.Forbidden => (403, "forbidden"),
        FailureCode.NotFound => (404, "not_found"),
        FailureCode.Conflict or FailureCode.Reserved or FailureCode.BasisLost => (409, "conflict"),
        FailureCode.HasData => (409, "has_data"),
        FailureCode.OtherCluster => (409, "other_cluster"),
        FailureCode.NameTaken => (409, "name_taken"),
        FailureCode.PreconditionFailed or FailureCode.Compacted or FailureCode.FutureRevision
            or FailureCode.KeyNotFound or FailureCode.LeaseNotFound or FailureCode.LeaseExists
            or FailureCode.NotHeld or FailureCode.Behind => (412, "precondition_failed"),
        FailureCode.TooLarge => (413, "too_large"),
        FailureCode.TooManyRequests or FailureCode.MemoryExhausted => (429, "too_many_requests"),
        FailureCode.LimitExceeded => (429, LimitExceeded),
        FailureCode.Unconfigured => (503, "unconfigured"),
        FailureCode.NoLeader => (503, "no_leader"),
        FailureCode.NotLeader => (503, "not_leader"),
        FailureCode.NoSpace => (503, "no_space"),
        FailureCode.QuotaExceeded => (507, "quota_exceeded"),
        FailureCode.Corrupt => (500, "corrupt"),
        FailureCode.Unreadable => (503, "unreadable"),
        FailureCode.ShuttingDown => (503, "shutting_down"),
        FailureCode.Timeout => (504, "timeout"),
        _ => (500, "internal"),
    };
}
