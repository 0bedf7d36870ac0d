using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The part of a member's health report that says whether it should lead.</summary>
/// <param name="Priority">Its leader priority.</param>
/// <param name="IsReady">Whether it is healthy and keeps up with applying entries.</param>
/// <param name="IsYielding">
/// Whether it has a reason of its own to give up leadership. Any other transfer was requested by an operator.
/// </param>
/// <param name="Connected">The members that it has a link to.</param>
internal sealed record Candidacy(int Priority, bool IsReady, bool IsYielding, IReadOnlyList<NodeId> Connected);
