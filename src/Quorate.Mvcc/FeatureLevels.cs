namespace Quorate.Mvcc;

/// <summary>
/// What may stand in the log and in snapshots, counted up with each command kind or table that is added. The level in
/// force is part of the replicated state: it rises through the log once every member can, and never falls.
/// </summary>
public static class FeatureLevels
{
    /// <summary>The highest level that this build knows.</summary>
    public const uint Current = 3;
}
