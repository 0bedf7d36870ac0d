using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>
/// Turns off copy-on-write for new files in a directory, like <c>chattr +C</c>. btrfs then overwrites existing blocks
/// in place, as ext4 does, so overwriting them succeeds even on a full disk.
/// </summary>
internal static partial class CopyOnWrite
{
    private const int ReadOnlyCloseOnExec = 0x80000;
    private const uint GetFlags = 0x8008_6601;
    private const uint SetFlags = 0x4008_6602;
    private const int NoCopyOnWrite = 0x0080_0000;

    /// <summary>Best effort: most file systems have no such attribute, and the WAL is correct without it.</summary>
    public static void Disable(string directory)
    {
        // Only x64 and Arm64 are supported, because the ioctl numbers differ on other architectures.
        if (!OperatingSystem.IsLinux()
            || RuntimeInformation.ProcessArchitecture is not (Architecture.X64 or Architecture.Arm64))
        {
            return;
        }

        var descriptor = Open(directory, ReadOnlyCloseOnExec);
        if (descriptor < 0)
        {
            return;
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        var flags = 0L;
        if (Control(handle, GetFlags, ref flags) == 0 && (flags & NoCopyOnWrite) == 0)
        {
            flags |= NoCopyOnWrite;
            _ = Control(handle, SetFlags, ref flags);
        }
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Control(SafeFileHandle file, nuint request, ref long flags);
}
