using System.Diagnostics;
using System.Globalization;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>The standard Prometheus process metrics.</summary>
internal static class ProcessSeries
{
    private const string Limits = "/proc/self/limits";
    private const string OpenFiles = "Max open files";

    public static void Write(MetricsPage page)
    {
        using var process = Process.GetCurrentProcess();
        var startedAt = new DateTimeOffset(process.StartTime).ToUnixTimeSeconds();
        page.Gauge("process_start_time_seconds", "Process start time, as a Unix timestamp.", startedAt);
        page.Counter("process_cpu_seconds_total", "Total CPU time used.", Environment.CpuUsage.TotalTime.TotalSeconds);
        page.Gauge("process_resident_memory_bytes", "Resident memory size.", process.WorkingSet64);
        page.Gauge("process_virtual_memory_bytes", "Virtual memory size.", process.VirtualMemorySize64);
        page.Gauge("process_open_fds", "Number of open file descriptors.", process.HandleCount);
        if (FindOpenFilesMax() is { } most)
        {
            page.Gauge("process_max_fds", "Limit on open file descriptors.", most);
        }

        page.Gauge(
            "dotnet_total_memory_bytes", "Size of the managed heap.", GC.GetTotalMemory(forceFullCollection: false));
        page.Gauge(
            "dotnet_gc_committed_bytes",
            "Memory committed to the managed heap at the last collection, including garbage and free space.",
            GC.GetGCMemoryInfo().TotalCommittedBytes);
        page.Gauge(
            "dotnet_gc_live_bytes", "Size of the objects that survived the last full collection.",
            new[] { GCKind.Background, GCKind.FullBlocking }.Select(GC.GetGCMemoryInfo)
                .MaxBy(static collection => collection.Index).PromotedBytes);
        page.Counter(
            "dotnet_gc_allocated_bytes_total",
            "Total bytes allocated on the managed heap.", GC.GetTotalAllocatedBytes());
        page.Counter(
            "dotnet_gc_pause_seconds_total",
            "Total time paused for garbage collection.", GC.GetTotalPauseDuration().TotalSeconds);
    }

    // Only Linux has this file. The soft limit is the first column.
    private static long? FindOpenFilesMax()
    {
        var line = File.Exists(Limits)
            ? File.ReadLines(Limits).FirstOrDefault(static one => one.StartsWith(OpenFiles, StringComparison.Ordinal))
            : null;
        var soft = line?[OpenFiles.Length..].TrimStart().Split(' ')[0];
        return long.TryParse(soft, CultureInfo.InvariantCulture, out var most) ? most : null;
    }
}
