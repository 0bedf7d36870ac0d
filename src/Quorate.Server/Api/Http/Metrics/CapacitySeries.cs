using Quorate.Node;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>The metrics of the three limits at which puts are rejected: quota, memory and disk.</summary>
internal static class CapacitySeries
{
    public static void Write(MetricsPage page, MemberStatus status)
    {
        var quota = status.QuotaBytes ?? double.PositiveInfinity;
        page.Gauge("quorate_store_quota_bytes", "Configured storage quota.", quota);
        page.Gauge(
            "quorate_store_freeable_bytes", "Size of the history that is compacted when a write needs the space.",
            status.FreeableBytes);
        page.Gauge(
            "etcd_server_quota_backend_bytes",
            "Store size at which puts are rejected: the quota, or less if memory or disk is running out.",
            Math.Min(quota, EstimateCapacity(status)));
        page.Gauge(
            "quorate_store_memory_limit_bytes", "Memory use of the store at which puts are rejected.",
            status.Memory?.AlarmBytes ?? double.PositiveInfinity);
        page.Gauge(
            "quorate_store_memory_used_bytes", "Memory use of the store, as counted against its limit.",
            status.Memory?.UsedBytes ?? 0);
        if (status.Disk is { } disk)
        {
            page.Gauge("quorate_disk_size_bytes", "Size of the data directory's file system.", disk.SizeBytes);
            page.Gauge("quorate_disk_free_bytes", "Free space of the data directory's file system.", disk.FreeBytes);
            page.Gauge(
                "quorate_disk_headroom_bytes", "Bytes that can be written before the disk reserve is reached.",
                disk.HeadroomBytes);
        }
    }

    // Estimates the store size at which memory or disk space runs out. This lets etcd's alert rules, which only compare
    // the store's size with a quota, warn about memory and disk too. Fixed overhead makes the estimate far too low for
    // a small store, so the result is infinity while the store is below half of the estimate.
    private static double EstimateCapacity(MemberStatus status)
    {
        double size = Math.Max(1, status.StateBytes);
        var capacity = Math.Min(
            status.Memory is { UsedBytes: > 0 } memory ? size * memory.AlarmBytes / memory.UsedBytes : double.MaxValue,
            size + status.Disk?.HeadroomBytes ?? double.MaxValue);
        return capacity <= 2 * size ? Math.Ceiling(capacity) : double.PositiveInfinity;
    }
}
