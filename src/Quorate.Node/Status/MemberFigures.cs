using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A member's monitoring statistics that are not part of its status. Collected on demand.</summary>
/// <param name="Peers">The traffic statistics of each peer.</param>
/// <param name="Store">Sizes of the store.</param>
/// <param name="Work">Counts of the operations applied to the store.</param>
/// <param name="Leases">The number of leases.</param>
/// <param name="Waiting">Proposals and linearizable reads of this member that are not answered yet.</param>
/// <param name="Watchers">The total number of watchers, and how many are catching up.</param>
public sealed record MemberFigures(
    IReadOnlyList<PeerFigures> Peers, StateMachineStats Store, AppliedWork Work, int Leases,
    (int Proposals, int Reads) Waiting, (int All, int Behind) Watchers)
{
    /// <summary>Leases granted, renewed, revoked and expired.</summary>
    internal LeaseCounters LeaseCounters { get; init; } = new();

    /// <summary>The policies of prefixes, with their usage.</summary>
    internal IEnumerable<PrefixReport> Prefixes { get; init; } = [];

    /// <summary>The memory that the value cache has filled.</summary>
    internal long ValueCacheBytes { get; init; }

    /// <summary>When the scrubber last finished verifying all values, in Unix seconds; 0 if it never has.</summary>
    internal long ScrubCompletedAt { get; init; }

    /// <summary>The leader priorities that peers have reported.</summary>
    internal IReadOnlyList<(NodeId Member, int Priority)> LeaderPriorities { get; init; } = [];

    /// <summary>The cluster's feature level, and the members that hold it.</summary>
    internal UpgradeStatus? Upgrade { get; init; }
}
