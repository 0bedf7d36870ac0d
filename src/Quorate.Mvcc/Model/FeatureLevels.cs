namespace Quorate.Mvcc;

/// <summary>
/// Feature levels define what the log and snapshots may contain. A level is added with new command kinds or tables. The
/// cluster's level is replicated: it rises through the log once every member supports the next one, and never falls.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FeatureLevels
{
    /// <summary>
    /// Always 3, despite its name: the value is compiled into existing callers and cannot change. Use
    /// <see cref="Latest"/> for this build's level.
    /// </summary>
    public const uint Current = 3;

    /// <summary>The highest level that this build supports.</summary>
    public static uint Latest => 9;
}
