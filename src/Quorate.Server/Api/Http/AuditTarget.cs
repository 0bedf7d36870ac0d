namespace Quorate.Server.Api.Http;

/// <summary>A request feature with which a handler names the target of a request for the audit log.</summary>
internal sealed record AuditTarget(string Text)
{
    /// <summary>Whether the request is a revert, copy or move, which is recorded like an admin request.</summary>
    public bool IsEdit { get; init; }
}
