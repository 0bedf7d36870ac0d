using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>Reads what the operating system has in memory, and fails instead of waiting for the disk.</summary>
/// <remarks>Only Linux can do this, and not on every file system. Elsewhere every read fails.</remarks>
internal static unsafe partial class PageCache
{
    private const int NoWait = 8;

    private static bool _isSupported = OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>Fills <paramref name="target"/>, or returns false.</summary>
    public static bool TryRead(SafeFileHandle file, long offset, Span<byte> target)
    {
        try
        {
            fixed (byte* bytes = target)
            {
                var vector = stackalloc nint[] { (nint)bytes, target.Length };
                return _isSupported && ReadVector(file, vector, count: 1, offset, NoWait) == target.Length;
            }
        }
        catch (EntryPointNotFoundException)
        {
            // The C library lacks preadv2, as musl does before 1.2.5.
            _isSupported = false;
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "preadv2")]
    private static partial nint ReadVector(SafeFileHandle file, nint* vector, int count, long offset, int flags);
}
