namespace Quorate.Node;

/// <summary>How much a member gives up to save disk space.</summary>
internal enum DiskPressure
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>Free space is near the reserve: older checkpoints, and WAL that no connected follower needs.</summary>
    Low,

    /// <summary>A write does not fit: also the WAL that followers need.</summary>
    Full,
}
