using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>The C library's heap, which holds the store's memory.</summary>
internal static partial class NativeHeap
{
    private const int PopulateWrite = 23;
    private const int MmapThreshold = -3, LargeBlockBytes = 128 << 10;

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
            // musl has no malloc_trim. It returns large blocks to the system when they are freed.
            _canTrim = false;
        }
    }

    /// <summary>
    /// Makes glibc return each large block to the system when it is freed, in the whole process. By default it starts
    /// to keep them for reuse, which is faster, but holds tens of megabytes after a burst of large values.
    /// </summary>
    public static void StopKeepingLargeBlocks()
    {
        try
        {
            _ = OperatingSystem.IsLinux() ? SetOption(MmapThreshold, LargeBlockBytes) : 0;
        }
        catch (EntryPointNotFoundException)
        {
            // musl has no mallopt, and does not keep large blocks.
        }
    }

    /// <summary>
    /// Faults in all whole pages of a memory block with one call, which costs half as much as a page fault for each.
    /// Needs Linux 5.14.
    /// </summary>
    public static void Prefault(nint address, nint length)
    {
        nint page = Environment.SystemPageSize;
        var first = (address + page - 1) & -page;
        var end = (address + length) & -page;
        _ = OperatingSystem.IsLinux() && end > first ? Advise(first, end - first, PopulateWrite) : 0;
    }

    /// <inheritdoc cref="Prefault(nint, nint)"/>
    public static unsafe void Prefault(Span<byte> block)
    {
        fixed (byte* address = block)
        {
            Prefault((nint)address, block.Length);
        }
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nint address, nint length, int advice);

    [LibraryImport("libc", EntryPoint = "mallopt")]
    private static partial int SetOption(int option, int value);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int MallocTrim(nuint pad);
}
