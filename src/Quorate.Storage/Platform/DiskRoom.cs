namespace Quorate.Storage;

/// <summary>How full a file system is.</summary>
/// <param name="FreeBytes">What this process may still write.</param>
/// <param name="TotalBytes">The size of the file system.</param>
public readonly record struct DiskRoom(long FreeBytes, long TotalBytes)
{
    // Some network file systems report nearly 8 EiB. Sums of such sizes must not overflow.
    private const long SizeMax = 1L << 60;

    // The reserve is at most a twentieth of the file system, so that a small disk remains usable.
    private const int ReserveDivisor = 20;

    /// <summary>The space to keep free: what was asked for, but at most 5% of the file system.</summary>
    internal long Reserve(long wantedBytes) => Math.Min(wantedBytes, TotalBytes / ReserveDivisor);

    /// <summary>Measures the file system that holds a directory. Returns null if that fails.</summary>
    public static DiskRoom? Measure(string directory)
    {
        try
        {
            var drive = new DriveInfo(Path.GetFullPath(directory));
            return new DiskRoom(Math.Min(drive.AvailableFreeSpace, SizeMax), Math.Min(drive.TotalSize, SizeMax));
        }
        catch (Exception fault)
            when (fault is IOException or UnauthorizedAccessException or ArgumentException or OverflowException)
        {
            return null;
        }
    }
}
