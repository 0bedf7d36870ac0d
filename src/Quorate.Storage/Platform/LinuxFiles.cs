using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>File operations of 64-bit Linux for which .NET has no API. They throw <see cref="IOException"/>.</summary>
internal static partial class LinuxFiles
{
    public static bool IsSupported => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    public static void CreateHardLink(string existing, string link) => Check(Link(existing, link));

    /// <summary>
    /// Creates a file and reserves its blocks. Unlike .NET's preallocation, it fails if the file system cannot do that.
    /// </summary>
    public static void Allocate(string path, long bytes)
    {
        using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
        Check(Fallocate(file, mode: 0, offset: 0, bytes));
    }

    private static void Check(int result)
    {
        if (result != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
        }
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string link);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int Fallocate(SafeFileHandle file, int mode, long offset, long length);
}
