namespace Quorate.Server.Services;

/// <summary>Why a node cannot serve requests, in cases that an election will not fix.</summary>
/// <param name="Reason">
/// A machine-readable reason such as <c>quorum_lost</c>; null if the failure's code is enough.
/// </param>
/// <param name="Message">The cause and the remedy, as a sentence without a final period.</param>
internal sealed record Outage(string? Reason, string Message);
