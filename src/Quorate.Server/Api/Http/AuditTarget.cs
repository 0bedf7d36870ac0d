namespace Quorate.Server.Api.Http;

/// <summary>A request feature with which a handler names the target of a request for the audit log.</summary>
internal sealed record AuditTarget(string Text);
