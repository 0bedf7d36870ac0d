namespace Quorate.Node;

/// <summary>How aggressively a member discards checkpoints and WAL to free disk space.</summary>
internal enum DiskPressure
{
    /// <summary>There is enough free space, so nothing is dropped.</summary>
    None,

    /// <summary>
    /// Free space is near the reserve: drop older checkpoints, and WAL that no connected follower needs.
    /// </summary>
    Low,

    /// <summary>A write does not fit: also drop the WAL that followers need.</summary>
    Full,
}
