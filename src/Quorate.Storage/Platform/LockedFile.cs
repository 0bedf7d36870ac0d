using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>Reads a file on which another process holds an advisory lock, which .NET's own methods refuse.</summary>
internal static partial class LockedFile
{
    private const int ReadOnly = 0;

    /// <summary>Opens the file. Its owner may change it at any time.</summary>
    public static IFile Open(string path) =>
        !OperatingSystem.IsWindows() && OpenDescriptor(path, ReadOnly) is >= 0 and var descriptor
            ? new RealFile(path, new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Read)
            : new RealFileSystem().Open(path, writable: false);

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenDescriptor(string path, int flags);
}
