namespace Quorate.Server;

/// <summary>The memory that this process may use.</summary>
internal static class ProcessMemory
{
    private const long DefaultHighLoadPercent = 90;

    // Measuring resident memory reads a file, so the result is reused for this long.
    private const int ReuseMilliseconds = 100;

    private static readonly Lazy<long?> LimitBytes = new(FindLimitBytes);

    private static long _headroomBytes = long.MaxValue / 2;
    private static long _measureAgainAt;

    /// <summary>
    /// How far the used memory is below three quarters of a limit; negative if it is above. The last quarter is kept
    /// for requests.
    /// </summary>
    public static long HeadroomOf(long limitBytes, long usedBytes) => (limitBytes / 4 * 3) - usedBytes;

    /// <summary>The <see cref="HeadroomOf"/> this process's resident memory.</summary>
    public static long MeasureHeadroomBytes()
    {
        if (Environment.TickCount64 is var now && now >= Volatile.Read(ref _measureAgainAt)
            && LimitBytes.Value is { } limit)
        {
            Volatile.Write(ref _measureAgainAt, now + ReuseMilliseconds);
            Volatile.Write(ref _headroomBytes, HeadroomOf(limit, Environment.WorkingSet));
        }

        return Volatile.Read(ref _headroomBytes);
    }

    /// <summary>The share of a limit that is resident now; 0 if the limit is unknown.</summary>
    public static double MeasureResidentShare(long? limitBytes) => (double)Environment.WorkingSet / limitBytes ?? 0;

    /// <summary>
    /// The limit of the container, cgroup or job object, or else physical memory; null if the runtime does not know it.
    /// </summary>
    /// <remarks>
    /// The limit is computed from the GC's high memory load threshold, because the runtime does not expose it directly.
    /// The GC heap limit is no substitute: it is smaller, and does not cover the store's native memory.
    /// </remarks>
    public static long? FindLimitBytes()
    {
        var percent = GC.GetConfigurationVariables().GetValueOrDefault("GCHighMemPercent") is long set and > 0
            ? set
            : DefaultHighLoadPercent;
        var mebibytes = Math.Round(GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes * 100.0 / percent / (1 << 20));
        return mebibytes > 0 ? (long)mebibytes << 20 : null;
    }
}
