using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>What a store can run out of.</summary>
internal enum Resource
{
    Quota,
    Memory,
    Disk,
}

/// <summary>What the store may use. Each size is <c>long.MaxValue</c> if it is unlimited or unknown.</summary>
/// <param name="QuotaBytes">The smallest quota of any member.</param>
/// <param name="MemoryBytes">The smallest memory alarm threshold of any member.</param>
/// <param name="DiskBytes">The size at which no majority of the members would have disk space left.</param>
/// <param name="CompactsEarly">Whether all members have the default retention, which may be shortened.</param>
/// <param name="InMemory">Whether values take memory too.</param>
internal sealed record SpaceLimits(
    long QuotaBytes = long.MaxValue, long MemoryBytes = long.MaxValue, long DiskBytes = long.MaxValue,
    bool CompactsEarly = false, bool InMemory = false);

/// <summary>A write that does not fit.</summary>
/// <param name="Prefix">The limited prefix whose share it exceeds; null for the store's quota or a user's part.</param>
/// <param name="Resource">What it lacks.</param>
/// <param name="Bytes">How much of that it takes.</param>
internal readonly record struct SpaceRequest(PrefixPolicy? Prefix, Resource Resource, long Bytes);

/// <summary>What one member has measured. It is the whole input of <see cref="SpacePolicy"/>.</summary>
/// <param name="Budget">The store and its limits.</param>
/// <param name="Cluster">The health reports of the reachable members.</param>
/// <param name="Self">This member.</param>
internal sealed record SpaceUsage(SpaceBudget Budget, ClusterVitals Cluster, NodeId Self)
{
    public bool Leads { get; init; }

    /// <summary>The writes that wait for space at this member.</summary>
    public IReadOnlyList<SpaceRequest> Waiting { get; init; } = [];

    /// <summary>A member of an earlier release that has asked this leader for an early compaction.</summary>
    public NodeId? Asking { get; init; }

    /// <summary>Whether the store's size last changed because of puts.</summary>
    public bool HasGrownByPuts { get; init; }

    /// <summary>The memory that this member's store uses; 0 while the last compaction may still free some.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>This member's memory alarm threshold.</summary>
    public long MemoryLimitBytes { get; init; } = long.MaxValue;

    /// <summary>This member's disk; null if it has none, or while the last compaction may still free some.</summary>
    public DiskUsage? Disk { get; init; }

    /// <summary>The member whose quota applies.</summary>
    public NodeId SmallestQuota => Cluster.All.MinBy(static report => report.QuotaBytes)!.Member;

    /// <summary>The revision up to which history is older than the retention.</summary>
    public long ExpiredRevision { get; init; }

    /// <summary>Whether <see cref="ExpiredRevision"/> has just been measured.</summary>
    public bool IsNewlyExpired { get; init; }

    /// <summary>The revision up to which history is older than <see cref="SpacePolicy.LongRetention"/>.</summary>
    public long LongExpiredRevision { get; init; }
}
