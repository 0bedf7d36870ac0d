using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>What Linux reports about a file. The methods return null on other systems, and after an error.</summary>
internal readonly partial record struct FileStatus(bool IsMountRoot, ulong Device, ulong Inode)
{
    private const int WorkingDirectory = -100, EmptyPathFlag = 0x1000;
    private const uint InodeMask = 0x100;
    private const ulong MountRootAttribute = 0x2000;

    // The size of struct statx and the offsets of its fields, in 64-bit words.
    private const int StatusWords = 32, AttributesWord = 1, InodeWord = 4, DeviceWord = 17;

    public static FileStatus? Of(string path) => Query(WorkingDirectory, path, flags: 0);

    /// <summary>The caller must keep the handle open during the call.</summary>
    public static FileStatus? Of(SafeFileHandle file) => Query((int)file.DangerousGetHandle(), "", EmptyPathFlag);

    private static FileStatus? Query(int directory, string path, int flags)
    {
        Span<ulong> status = stackalloc ulong[StatusWords];
        return OperatingSystem.IsLinux() && Statx(directory, path, flags, InodeMask, status) == 0
            ? new((status[AttributesWord] & MountRootAttribute) != 0, status[DeviceWord], status[InodeWord])
            : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<ulong> status);
}
