namespace Quorate.Server;

/// <summary>An admin request or a denied request, for the <see cref="AuditLog"/>.</summary>
/// <param name="Credentials">Where it came from. No secret in them is recorded.</param>
/// <param name="User">The authenticated user, if any.</param>
/// <param name="Action">The RPC, or the HTTP method and route.</param>
/// <param name="IsDenied">Whether it had invalid or unchecked credentials, or lacked a permission.</param>
internal sealed record AuditEvent(Credentials Credentials, string? User, string Action, bool IsDenied)
{
    /// <summary>The error of a request whose client did not wait for the response.</summary>
    public const string Abandoned = "the client disconnected or cancelled the request";

    /// <summary>Whether it may have taken effect despite its <see cref="Error"/>.</summary>
    public bool IsUnknown { get; init; }

    /// <summary>The outcome, as the log spells it.</summary>
    public string Result => IsDenied ? "denied" : Error is null ? "ok" : IsUnknown ? "unknown" : "failed";

    /// <summary>What it applied to, such as a user, a member or a key.</summary>
    public string? Target { get; init; }

    /// <summary>Why it failed; null if it succeeded.</summary>
    public string? Error { get; init; }
}
