using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>Finds the boundaries between file systems.</summary>
internal static partial class MountPoints
{
    private const int WorkingDirectory = -100;
    private const ulong MountRootAttribute = 0x2000;

    // The size of struct statx and the offsets of its attributes and its device, in 64-bit words.
    private const int StatusWords = 32, AttributesWord = 1, DeviceWord = 17;

    /// <summary>Whether a file system is mounted at a folder. Bind mounts are recognized from Linux 5.8 on.</summary>
    public static bool IsAt(string path)
    {
        var full = Path.GetFullPath(path);
        return Query(full) is { } status
            ? status.IsMountRoot || AreSeparate(full, Path.GetDirectoryName(full)!)
            : Directory.GetLogicalDrives().Contains(full);
    }

    /// <summary>Whether two folders are known to be on different file systems. Only Linux is supported.</summary>
    public static bool AreSeparate(string one, string other) =>
        Query(one) is { } first && Query(other) is { } second && first.Device != second.Device;

    private static (bool IsMountRoot, ulong Device)? Query(string path)
    {
        Span<ulong> status = stackalloc ulong[StatusWords];
        return OperatingSystem.IsLinux() && Statx(WorkingDirectory, path, flags: 0, mask: 0, status) == 0
            ? ((status[AttributesWord] & MountRootAttribute) != 0, status[DeviceWord])
            : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<ulong> status);
}
