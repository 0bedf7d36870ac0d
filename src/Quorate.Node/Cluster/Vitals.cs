using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// The health report that a member sends to each peer about its state and disk; see docs/format/peer.md.
/// </summary>
internal sealed record Vitals
{
    /// <summary>The member that sent the report.</summary>
    public required NodeId Member { get; init; }

    /// <summary>The last entry that the sender has applied, which is committed and on its disk.</summary>
    public EntryId Applied { get; init; }

    /// <summary>Whether the sender has found its state corrupt and has stopped participating in Raft.</summary>
    public bool IsCorrupt { get; init; }

    /// <summary>
    /// Whether the receiver may start repairing its corrupt state. The sender allows this only if it is healthy itself,
    /// and has seen both the receiver's report of the corruption and the resulting alarm.
    /// </summary>
    public bool AllowsRepair { get; init; }

    /// <summary>
    /// Whether the receiver's process is the first of that member to connect to the sender's process. If not, the
    /// receiver has restarted while the sender kept running. Earlier releases always send false.
    /// </summary>
    public bool IsFirstContact { get; init; }

    /// <summary>Whether the sender's free disk space is below the reserve.</summary>
    public bool IsShortOfSpace { get; init; }

    /// <summary>Whether the sender's store uses so much memory that puts must stop.</summary>
    public bool IsShortOfMemory { get; init; }

    /// <summary>
    /// Whether the sender has damaged values that are not repaired, so that it cannot send a snapshot.
    /// </summary>
    public bool IsMissingValues { get; init; }

    /// <summary>Whether the sender runs an earlier release, and asks the leader for an early compaction.</summary>
    public bool WantsCompaction { get; init; }

    /// <summary>Whether the operator has set the sender's retention, which forbids early compaction.</summary>
    public bool HasSetRetention { get; init; }

    /// <summary>The memory that the sender's store may use.</summary>
    public long MemoryLimitBytes { get; init; } = long.MaxValue;

    /// <inheritdoc cref="DiskUsage.HeadroomBytes"/>
    public long DiskHeadroomBytes { get; init; } = long.MaxValue;

    /// <summary>The state size at which the sender rejects puts.</summary>
    public long QuotaBytes { get; init; } = long.MaxValue;

    /// <summary>
    /// The hash of the sender's state at each of several log indexes. Empty while that state is corrupt, or while the
    /// sender is still catching up on log entries that it lost.
    /// </summary>
    public HashMarks Entries { get; init; } = HashMarks.None;

    /// <summary>The compact revision for which <see cref="Records"/> is valid.</summary>
    public Revision CompactRevision { get; init; }

    /// <summary>The hashes of the sender's records by revision, from its last complete scrub.</summary>
    public HashMarks Records { get; init; } = HashMarks.None;

    /// <summary>Whether the sender should lead; null if its release has no leader priorities.</summary>
    public Candidacy? Candidacy { get; init; }

    /// <summary>The stalled members that the sender knows of.</summary>
    public StallReport Stalls { get; init; } = StallReport.None;
}
