using System.Diagnostics;
using System.Globalization;
using System.IO.Enumeration;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>The standard Prometheus process metrics.</summary>
internal static class ProcessSeries
{
    private const string Limits = "/proc/self/limits";
    private const string MemoryPages = "/proc/self/statm";
    private const string Descriptors = "/proc/self/fd";
    private const string OpenFiles = "Max open files";

    private static readonly Lazy<long> StartedAt = new(ReadStartTime, LazyThreadSafetyMode.PublicationOnly);

    public static void Write(MetricsPage page)
    {
        var usage = File.Exists(MemoryPages) ? ReadUsageFromFiles() : ReadUsage();
        page.Gauge("process_start_time_seconds", "Process start time, as a Unix timestamp.", StartedAt.Value);
        page.Counter("process_cpu_seconds_total", "Total CPU time used.", Environment.CpuUsage.TotalTime.TotalSeconds);
        page.Gauge("process_resident_memory_bytes", "Resident memory size.", usage.ResidentBytes);
        page.Gauge("process_virtual_memory_bytes", "Virtual memory size.", usage.VirtualBytes);
        page.Gauge("process_open_fds", "Number of open file descriptors.", usage.OpenFiles);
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

    private static long ReadStartTime()
    {
        using var process = Process.GetCurrentProcess();
        return new DateTimeOffset(process.StartTime).ToUnixTimeSeconds();
    }

    private static (long VirtualBytes, long ResidentBytes, int OpenFiles) ReadUsage()
    {
        using var process = Process.GetCurrentProcess();
        return (process.VirtualMemorySize64, process.WorkingSet64, process.HandleCount);
    }

    // On Linux, the Process class would read a file for each thread, and examine each descriptor.
    private static (long VirtualBytes, long ResidentBytes, int OpenFiles) ReadUsageFromFiles()
    {
        var bytes = Array.ConvertAll(
            File.ReadAllText(MemoryPages).Split(' ')[..2],
            static pages => long.Parse(pages, CultureInfo.InvariantCulture) * Environment.SystemPageSize);
        var descriptors = new FileSystemEnumerable<bool>(
            Descriptors, static (ref _) => true, new EnumerationOptions { AttributesToSkip = 0 });
        return (bytes[0], bytes[1], descriptors.Count());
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
