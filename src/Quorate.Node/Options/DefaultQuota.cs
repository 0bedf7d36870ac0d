using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Computes the storage quota when none is configured; see docs/operations/maintenance.md.</summary>
internal static class DefaultQuota
{
    /// <summary>
    /// etcd's default quota. On disk, our default is at least this unless the disk is small. In memory, our default is
    /// at most this.
    /// </summary>
    public const long EtcdBytes = 2 * GiB;

    private const long GiB = 1L << 30;

    /// <summary>
    /// Returns half of the file system's size, because segments can take 1.5 times the store's size until they are
    /// rewritten. Free space does not count, and the result is rounded down to whole GiB, so that a restart finds the
    /// same quota. A small disk gets etcd's default, but at most three quarters of its size.
    /// </summary>
    public static long OnDisk(DiskRoom? disk) => disk is { TotalBytes: > 0 and var total }
        ? Math.Max(Math.Min(EtcdBytes, total / 4 * 3), total / 2 / GiB * GiB)
        : EtcdBytes;

    /// <summary>Returns the default quota of an in-memory member: half of the memory limit.</summary>
    public static long InMemory(long? limitBytes) => Math.Min(EtcdBytes, (limitBytes ?? long.MaxValue) / 2);
}
