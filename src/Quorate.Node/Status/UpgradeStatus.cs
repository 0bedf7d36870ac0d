using Quorate.Raft;

namespace Quorate.Node;

/// <summary>The cluster's feature level and what keeps it from rising, as one member sees it.</summary>
/// <param name="Level">The cluster's level.</param>
/// <param name="Supported">The highest level that this build supports.</param>
/// <param name="HeldBy">The members whose settings allow no higher level: this one, or connected peers.</param>
internal sealed record UpgradeStatus(uint Level, uint Supported, IReadOnlyList<NodeId> HeldBy)
{
    /// <summary>Whether some member runs another build than this one.</summary>
    public bool IsMixed { get; init; }

    /// <summary>The state in <c>GET /status</c>; see docs/operations/upgrade.md.</summary>
    public string State => HeldBy.Count > 0 ? "held" : Level < Supported ? "pending" : IsMixed ? "mixed" : "finalized";
}
