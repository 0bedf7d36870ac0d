using System.Text.Json.Serialization;

namespace Quorate.Client.Admin;

/// <summary>The machine-readable fields of an error.</summary>
/// <param name="Code">
/// The error code of the HTTP API, such as <c>no_leader</c>. The client adds <c>unreachable</c> and
/// <c>tls_handshake_failed</c> for a failed connection, and <c>bad_answer</c> for a response that did not come from a
/// Quorate node.
/// </param>
/// <param name="Retryable">Whether it is safe to repeat the call, and it may then succeed.</param>
/// <param name="Refusal">Why the call was rejected, such as <c>last_voter</c>; otherwise null.</param>
/// <param name="Leader">The leader, if the node knew of one.</param>
public sealed record ErrorDetails(
    string Code, bool Retryable = false, string? Refusal = null, LeaderHint? Leader = null);

/// <summary>The leader named in an error.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Address">Its peer address.</param>
/// <param name="Url">Its client URL.</param>
public sealed record LeaderHint([property: JsonPropertyName("id")] string? Name, string? Address, string? Url);
