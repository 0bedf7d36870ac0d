using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>The C library's heap, which holds the store's memory.</summary>
internal static partial class NativeHeap
{
    private static bool _canTrim = OperatingSystem.IsLinux();

    /// <summary>Returns freed memory to the system. glibc otherwise keeps what lies between blocks in use.</summary>
    public static void Trim()
    {
        try
        {
            _ = _canTrim ? MallocTrim(pad: 0) : 0;
        }
        catch (EntryPointNotFoundException)
        {
            // musl returns large blocks when they are freed.
            _canTrim = false;
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int MallocTrim(nuint pad);
}
