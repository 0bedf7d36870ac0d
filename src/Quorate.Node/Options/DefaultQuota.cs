namespace Quorate.Node;

/// <summary>Computes the storage quota when none is configured; see docs/reference/space.md.</summary>
internal static class DefaultQuota
{
    /// <summary>
    /// etcd's default quota. By default, a member that stores its data on disk gets at least this much, unless the disk
    /// is small. An in-memory member gets at most this much.
    /// </summary>
    public const long EtcdBytes = 2 * GiB;

    private const long GiB = 1L << 30;

    /// <summary>
    /// Returns the default quota of a member on disk: half of the file system's size, rounded down to whole GiB. A
    /// small disk gets etcd's default instead, capped at three quarters of the disk.
    /// </summary>
    /// <remarks>
    /// Only half is used because segment files can take 1.5 times the store's size until they are rewritten. Rounding
    /// the result and ignoring free space keep the quota the same across restarts.
    /// </remarks>
    public static long OnDisk(long? diskBytes)
    {
        var total = diskBytes ?? 0;
        if (total <= 0)
        {
            return EtcdBytes;
        }

        var threeQuarters = total / 4 * 3;
        var halfInWholeGiB = total / 2 / GiB * GiB;
        return Math.Max(Math.Min(EtcdBytes, threeQuarters), halfInWholeGiB);
    }

    /// <summary>
    /// Returns the default quota of an in-memory member: half of the memory limit, capped at etcd's default.
    /// </summary>
    public static long InMemory(long? limitBytes) => Math.Min(EtcdBytes, (limitBytes ?? long.MaxValue) / 2);
}
