namespace Quorate.Storage;

/// <summary>Finds the boundaries between file systems.</summary>
internal static class MountPoints
{
    /// <summary>Whether a file system is mounted at a folder. Bind mounts are recognized from Linux 5.8 on.</summary>
    public static bool IsAt(string path)
    {
        var full = Path.GetFullPath(path);
        return FileStatus.Of(full) is { } status
            ? status.IsMountRoot || AreSeparate(full, Path.GetDirectoryName(full)!)
            : Directory.GetLogicalDrives().Contains(full);
    }

    /// <summary>Whether two folders are known to be on different file systems. Only Linux is supported.</summary>
    public static bool AreSeparate(string one, string other) =>
        FileStatus.Of(one) is { } first && FileStatus.Of(other) is { } second && first.Device != second.Device;
}
