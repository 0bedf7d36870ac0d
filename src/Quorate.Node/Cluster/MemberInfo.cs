using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A member as recorded in the cluster configuration.</summary>
/// <param name="Id">Its member id.</param>
/// <param name="Name">
/// Its name, unique in the cluster; at most 256 bytes of UTF-8. Empty for a member that has been registered but has
/// never started.
/// </param>
/// <param name="PeerUrls">The URLs of its peer listener, resolved on each connection attempt.</param>
public sealed record MemberInfo(NodeId Id, string Name, IReadOnlyList<string> PeerUrls)
{
    /// <summary>
    /// The member's directory id; 0 while unknown. A member that presents a different id has lost its data.
    /// </summary>
    public UInt128 Directory { get; init; }

    /// <summary>
    /// Whether the member is registered but has not started. It is in no quorum and gets no Raft messages.
    /// </summary>
    public bool IsAnnounced { get; init; }

    /// <summary>Whether automatic promotion is disabled for this learner.</summary>
    public bool StaysLearner { get; init; }

    /// <summary>The old member to remove once this member has caught up, or none.</summary>
    public NodeId Replaces { get; init; }

    /// <summary>Compares by value, including the order of the URLs.</summary>
    public bool Equals(MemberInfo? other) =>
        other is not null && Id == other.Id && Name == other.Name && Directory == other.Directory
        && IsAnnounced == other.IsAnnounced && StaysLearner == other.StaysLearner && Replaces == other.Replaces
        && PeerUrls.SequenceEqual(other.PeerUrls, StringComparer.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Id, Directory);

    /// <summary>For example, <c>"n1" (n8e9e05c5 at http://127.0.0.1:2380)</c>.</summary>
    public override string ToString() => $"\"{Name}\" ({Id} at {string.Join(',', PeerUrls)})";
}
