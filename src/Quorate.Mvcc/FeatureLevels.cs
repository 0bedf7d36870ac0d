namespace Quorate.Mvcc;

/// <summary>
/// Feature levels define what the log and snapshots may contain. A level is added with new command kinds or tables. The
/// cluster's level is replicated: it rises through the log once every member supports the next one, and never falls.
/// </summary>
public static class FeatureLevels
{
    /// <summary>
    /// Level 3. Programs have this constant compiled in, so it does not follow the build; <see cref="Latest"/> does.
    /// </summary>
    public const uint Current = 3;

    /// <summary>The highest level that this build supports.</summary>
    public static uint Latest => 8;
}
