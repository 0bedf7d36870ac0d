using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// An invitation to join another cluster, whose committed configuration lists this node's directory id.
/// </summary>
/// <param name="Cluster">The cluster.</param>
/// <param name="Member">The member id assigned to this node.</param>
/// <param name="Name">The name assigned to this node; empty to keep its current name.</param>
public sealed record Invitation(UInt128 Cluster, NodeId Member, string Name)
{
    /// <summary>The name and address of the member that sent the invitation.</summary>
    public string From { get; init; } = "";

    /// <summary>For example, <c>member n4f "n2" of cluster 2a</c>.</summary>
    public override string ToString() => $"member {Member} \"{Name}\" of cluster {Cluster:x32}";
}
