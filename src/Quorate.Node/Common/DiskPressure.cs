namespace Quorate.Node;

/// <summary>How aggressively a member discards checkpoints and WAL to free disk space.</summary>
internal enum DiskPressure
{
    /// <summary>There is enough free space, so nothing is dropped.</summary>
    None,

    /// <summary>
    /// Free space is running low. Delete older checkpoints, and WAL files that no connected follower needs.
    /// </summary>
    Low,

    /// <summary>The disk is too full for a write. Delete even the WAL files that followers still need.</summary>
    Full,
}
