namespace Quorate.Server;

/// <summary>An admin request or a denied request, for the <see cref="AuditLog"/>.</summary>
/// <param name="Credentials">The source of the request. No password or token is recorded.</param>
/// <param name="User">The authenticated user, if any.</param>
/// <param name="Action">The RPC, or the HTTP method and route.</param>
/// <param name="IsDenied">Whether the request had invalid or unchecked credentials, or lacked a permission.</param>
internal sealed record AuditEvent(Credentials Credentials, string? User, string Action, bool IsDenied)
{
    /// <summary>The error of a request whose client did not wait for the response.</summary>
    public const string Abandoned = "the client disconnected or cancelled the request";

    /// <summary>Whether the request may have taken effect despite its <see cref="Error"/>.</summary>
    public bool IsUnknown { get; init; }

    /// <summary>The value of the audit log's <c>result</c> field.</summary>
    public string Result => IsDenied ? "denied" : Error is null ? "ok" : IsUnknown ? "unknown" : "failed";

    /// <summary>The target of the request, such as a user, a member or a key.</summary>
    public string? Target { get; init; }

    /// <summary>Why the request failed; null if it succeeded.</summary>
    public string? Error { get; init; }
}
