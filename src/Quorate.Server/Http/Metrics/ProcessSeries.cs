using System.Diagnostics;
using System.Globalization;

namespace Quorate.Server.Http.Metrics;

/// <summary>The series of the process, by the names that Prometheus's own clients give them.</summary>
internal static class ProcessSeries
{
    private const string Limits = "/proc/self/limits";
    private const string OpenFiles = "Max open files";

    /// <summary>Writes them.</summary>
    public static void Write(MetricsPage page)
    {
        using var process = Process.GetCurrentProcess();
        var startedAt = new DateTimeOffset(process.StartTime).ToUnixTimeSeconds();
        page.Gauge("process_start_time_seconds", "When the process started.", startedAt);
        page.Counter("process_cpu_seconds_total", "Processor time.", Environment.CpuUsage.TotalTime.TotalSeconds);
        page.Gauge("process_resident_memory_bytes", "Memory in use.", process.WorkingSet64);
        page.Gauge("process_virtual_memory_bytes", "Addresses reserved.", process.VirtualMemorySize64);
        page.Gauge("process_open_fds", "Open files and sockets.", process.HandleCount);
        if (FindOpenFilesMax() is { } most)
        {
            page.Gauge("process_max_fds", "How many may be open.", most);
        }

        page.Gauge("dotnet_total_memory_bytes", "The managed heap.", GC.GetTotalMemory(forceFullCollection: false));
        page.Counter("dotnet_gc_allocated_bytes_total", "Allocated on it.", GC.GetTotalAllocatedBytes());
        page.Counter("dotnet_gc_pause_seconds_total", "Pauses to collect it.", GC.GetTotalPauseDuration().TotalSeconds);
    }

    // Only Linux tells it in a file. The soft limit stands first.
    private static long? FindOpenFilesMax()
    {
        var line = File.Exists(Limits)
            ? File.ReadLines(Limits).FirstOrDefault(static one => one.StartsWith(OpenFiles, StringComparison.Ordinal))
            : null;
        var soft = line?[OpenFiles.Length..].TrimStart().Split(' ')[0];
        return long.TryParse(soft, CultureInfo.InvariantCulture, out var most) ? most : null;
    }
}
