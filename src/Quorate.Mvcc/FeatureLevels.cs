namespace Quorate.Mvcc;

/// <summary>
/// Feature levels define what the log and snapshots may contain. A level is added with new command kinds or tables. The
/// cluster's level is replicated: it rises through the log once every member supports the next one, and never falls.
/// </summary>
public static class FeatureLevels
{
    /// <summary>
    /// The constant 3. It never changes, because callers have compiled it in; use <see cref="Latest"/> for this build's
    /// level.
    /// </summary>
    public const uint Current = 3;

    /// <summary>The highest level that this build supports.</summary>
    public static uint Latest => 8;
}
