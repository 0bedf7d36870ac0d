using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>What a member tells each of the others about its state and its disk; see docs/format/peer.md.</summary>
internal sealed record Vitals
{
    /// <summary>Whose they are.</summary>
    public required NodeId Member { get; init; }

    /// <summary>The last entry that it has applied, which is committed and on its disk.</summary>
    public EntryId Applied { get; init; }

    /// <summary>It has found its state corrupt, and takes part in nothing.</summary>
    public bool IsCorrupt { get; init; }

    /// <summary>It is well, knows that the receiver is not, and the cluster has raised the alarm for that.</summary>
    public bool AllowsRepair { get; init; }

    /// <summary>Its disk has less room than is to stay free.</summary>
    public bool IsShortOfRoom { get; init; }

    /// <summary>Its store uses so much memory that puts must stop.</summary>
    public bool IsShortOfMemory { get; init; }

    /// <summary>It has damaged values that are not repaired, so it cannot send a snapshot.</summary>
    public bool IsMissingValues { get; init; }

    /// <summary>Its memory is running low, history takes much of it, and its retention is the default.</summary>
    public bool WantsCompaction { get; init; }

    /// <summary>The size of the state from which on it takes no puts.</summary>
    public long QuotaBytes { get; init; } = long.MaxValue;

    /// <summary>Its rolling hash by index; none while it is corrupt, or has less than it once had.</summary>
    public HashMarks Entries { get; init; } = HashMarks.None;

    /// <summary>The compact revision for which <see cref="Records"/> hold.</summary>
    public Revision CompactRevision { get; init; }

    /// <summary>The hash of its records by revision, from its last complete run over them.</summary>
    public HashMarks Records { get; init; } = HashMarks.None;
}
