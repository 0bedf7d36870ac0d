using System.Text.Json;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>An error response of the HTTP API; see docs/reference/errors.md for its fields.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">The machine-readable error code.</param>
/// <param name="Message">What is wrong, or what to do.</param>
internal sealed record ApiError(int Status, string Code, string Message)
{
    /// <summary>Whether the same request may be sent again.</summary>
    public bool Retryable { get; init; }

    /// <summary>Whether the request may have taken effect: <c>not_done</c> or <c>unknown</c>; null for reads.</summary>
    public string? Outcome { get; init; } = "not_done";

    /// <summary>The machine-readable reason that distinguishes errors with the same code.</summary>
    public string? Reason { get; init; }

    /// <summary>The <c>Allow</c> header of a 405 response.</summary>
    public string? Allow { get; init; }

    /// <summary>Whether the response has a <c>Retry-After</c> header.</summary>
    public bool HasRetryAfter => Status is 429 or 503 && (Retryable || Code != "limit_exceeded");

    /// <summary>Converts a service layer failure.</summary>
    public static ApiError Of(Failure rejection) =>
        new(rejection.Declared.Status, rejection.Declared.Code, rejection.Message)
        {
            Retryable = rejection.Retryable,
            Outcome = rejection.Effect switch
            {
                Effect.Asks => null,
                Effect.Unknown => "unknown",
                _ => "not_done",
            },
            Reason = rejection.Reason ?? rejection.Declared.Reason,
        };

    /// <summary>The error for an invalid request.</summary>
    public static ApiError Invalid(string message) => Of(Failure.Invalid(message));

    /// <summary>The request did not arrive in time; nothing was done, and it may be sent again.</summary>
    public static ApiError TooSlow(string message) => Invalid(message) with { Status = 408, Retryable = true };

    /// <summary>The error for a resource that does not exist.</summary>
    public static ApiError NotFound(string message) => Of(new Failure(FailureCode.NotFound, message));

    /// <summary>The error for a method that the path does not support.</summary>
    public static ApiError WrongMethod(string message, string allowed) =>
        Of(new Failure(FailureCode.WrongMethod, message)) with { Allow = allowed };

    /// <summary>The error for a response that cannot be represented in the requested format.</summary>
    public static ApiError NotAcceptable(string message) => Of(new Failure(FailureCode.NotAcceptable, message));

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
}
