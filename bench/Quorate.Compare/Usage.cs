using System.Globalization;

namespace Quorate.Compare;

/// <summary>A cluster's resource counters, or their increase during one run. An unavailable counter is null.</summary>
/// <param name="CpuMicroseconds">User and kernel time of all nodes.</param>
/// <param name="AllocatedBytes">Allocations on the garbage-collected heaps of all nodes.</param>
/// <param name="DiskBytes">What all nodes have written to disk.</param>
/// <param name="LeaderDiskBytes">What the leader has written to disk.</param>
/// <param name="LeaderSyncs">Fsyncs of the leader's WAL.</param>
internal sealed record Usage(
    double CpuMicroseconds, double? AllocatedBytes, double? DiskBytes, double? LeaderDiskBytes, double? LeaderSyncs)
{
    public const string Missing = "n/a";

    public Usage Since(Usage before) => new(
        CpuMicroseconds - before.CpuMicroseconds, AllocatedBytes - before.AllocatedBytes, DiskBytes - before.DiskBytes,
        LeaderDiskBytes - before.LeaderDiskBytes, LeaderSyncs - before.LeaderSyncs);

    /// <summary>The sum, or null if a part is missing. LINQ's Sum would count that part as zero.</summary>
    public static double? Total(IEnumerable<double?> parts) => parts.Aggregate((double?)0, (sum, part) => sum + part);

    public static string Format(double? figure, string format) =>
        figure is { } value && double.IsFinite(value) ? value.ToString(format, CultureInfo.InvariantCulture) : Missing;

    /// <summary>Reads the allocation counter from Quorate's or etcd's metrics.</summary>
    public static double? ParseAllocatedBytes(string metrics) =>
        Find(metrics, "dotnet_gc_allocated_bytes_total") ?? Find(metrics, "go_memstats_alloc_bytes_total");

    public static double? ParseSyncs(string metrics) => Find(metrics, "etcd_disk_wal_fsync_duration_seconds_count");

    private static double? Find(string metrics, string name) =>
        Array.Find(metrics.Split('\n'), line => line.StartsWith(name + ' ', StringComparison.Ordinal)) is { } found
            ? double.Parse(found.Split(' ')[1], CultureInfo.InvariantCulture)
            : null;
}
