namespace Quorate.Node;

/// <summary>Why a process must not serve clients, who would take it for a member that it is not.</summary>
/// <param name="Reason">The machine-readable reason.</param>
/// <param name="Message">The cause and the remedy, without a final period.</param>
internal sealed record IdentityConflict(string Reason, string Message);
