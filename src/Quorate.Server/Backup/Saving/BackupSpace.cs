using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// Decides how much of a local disk backups may use. If they share a disk with the data directory, the data has
/// priority.
/// </summary>
/// <param name="path">The backup directory.</param>
/// <param name="dataDirectory">The node's data directory.</param>
/// <param name="reserveBytes">The free space below which the node rejects puts.</param>
/// <param name="measure">Measures the file system of a directory.</param>
internal sealed class BackupSpace(string path, string dataDirectory, long reserveBytes, Func<string, DiskRoom?> measure)
{
    private const long HeadroomBytesMax = 2L << 30;
    private const long ToleranceBytes = 1 << 20;

    /// <summary>Returns the size of a backup's changes folder, which is deleted with it.</summary>
    public Func<SavedBackup, long> MeasureChanges { get; init; } = static _ => 0;

    /// <summary>Returns the oldest backups to delete so that a new one of this size fits.</summary>
    /// <exception cref="IOException">Deleting all that may be deleted would not be enough.</exception>
    public IReadOnlyList<SavedBackup> PlanFor(long bytes, BackupHistory history)
    {
        if (Measure() is not var (free, floor, isDataDisk))
        {
            return [];
        }

        var victims = isDataDisk ? Oldest(history, floor + bytes - free) : [];
        return free + victims.Sum(SizeOf) >= floor + bytes
            ? victims
            : throw new IOException(
                $"{path} has {free >> 20} MiB free, but the backup needs {(bytes >> 20) + 1} MiB more and must leave "
                + $"{floor >> 20} MiB{(isDataDisk ? " for the data on the same disk" : "")}; free some space, or move "
                + "--backup-dir to another disk or to S3");
    }

    /// <summary>
    /// Returns the oldest backups to delete in order to free space for a growing data directory on the same disk.
    /// </summary>
    public IReadOnlyList<SavedBackup> PlanForData(BackupHistory history) =>
        Measure() is (var free, var floor, IsDataDisk: true) ? Oldest(history, floor - free) : [];

    private long SizeOf(SavedBackup backup) => backup.Bytes + MeasureChanges(backup);

    private List<SavedBackup> Oldest(BackupHistory history, long bytes)
    {
        var victims = new List<SavedBackup>();
        foreach (var backup in history.Superseded.TakeWhile(_ => bytes > 0))
        {
            victims.Add(backup);
            bytes -= SizeOf(backup);
        }

        return victims;
    }

    // The two directories count as being on one disk if they report about the same free space. Unlike comparing
    // devices, this also detects subvolumes and datasets that share a storage pool.
    private (long Free, long Floor, bool IsDataDisk)? Measure()
    {
        var (before, backups, after) = (measure(dataDirectory), measure(path), measure(dataDirectory));
        if (backups is not { TotalBytes: > 0 } disk)
        {
            return null;
        }

        var isDataDisk = before is { FreeBytes: var first } && after is { FreeBytes: var second }
            && Math.Abs(disk.FreeBytes - first) <= Math.Abs(second - first) + ToleranceBytes;
        var headroom = isDataDisk ? Math.Min(disk.TotalBytes / 4, HeadroomBytesMax) : 0;
        return (disk.FreeBytes, disk.Reserve(reserveBytes) + headroom, isDataDisk);
    }
}
