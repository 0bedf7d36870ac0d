namespace Quorate.Node;

/// <summary>Counts the connections to a peer that failed while the other one worked.</summary>
/// <param name="Lost">How often the connection that carries this member's data was closed.</param>
/// <param name="TimedOut">How often the peer's data stopped arriving on one connection.</param>
internal readonly record struct LinkFailures(int Lost, int TimedOut);
