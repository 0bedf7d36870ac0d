namespace Quorate.Storage;

/// <summary>How full a file system is.</summary>
/// <param name="FreeBytes">What this process may still write.</param>
/// <param name="TotalBytes">Its size.</param>
public readonly record struct DiskRoom(long FreeBytes, long TotalBytes)
{
    /// <summary>Asks the file system that holds a directory; null when it does not say.</summary>
    public static DiskRoom? Measure(string directory)
    {
        try
        {
            var drive = new DriveInfo(Path.GetFullPath(directory));
            return new DiskRoom(drive.AvailableFreeSpace, drive.TotalSize);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
