namespace Quorate.Client.Admin;

/// <summary>The cluster's feature level. A member can be rolled back only to a release that supports it.</summary>
public sealed class FeatureLevelStatus
{
    /// <summary>The cluster's level.</summary>
    public int Current { get; init; }

    /// <summary>The highest level that the node's release supports.</summary>
    public int Supported { get; init; }

    /// <summary>
    /// <c>held</c> by <c>--max-feature-level</c>, <c>pending</c> until all members are upgraded and running,
    /// <c>mixed</c> while members at the same level run different builds, or <c>finalized</c>.
    /// </summary>
    public string? State { get; init; }

    /// <summary>The names of the members that hold the level, as far as the node is connected to them.</summary>
    public IReadOnlyList<string> HeldBy { get => field ?? []; init; }
}
