namespace Quorate.Mvcc;

/// <summary>
/// What the log and snapshots may contain, counted up when command kinds or tables are added. The level in force is
/// part of the replicated state: it rises through the log once every member supports the next one, and never falls.
/// </summary>
public static class FeatureLevels
{
    /// <summary>
    /// Level 3. Programs have this constant compiled in, so it does not follow the build; <see cref="Latest"/> does.
    /// </summary>
    public const uint Current = 3;

    /// <summary>The highest level that this build supports.</summary>
    public static uint Latest => 7;
}
