using System.Buffers;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>
/// Writes whole pages of an open file with <c>O_DIRECT</c> on Linux. This bypasses the page cache, so that fsync has no
/// dirty pages to find and write back; see docs/adr/0025-direct-io.md. The writes still need an fsync to be durable.
/// Ordinary reads see the new bytes, because Linux drops its cached copies of the written pages.
/// </summary>
/// <param name="file">Opened for writing.</param>
internal sealed partial class DirectWriter(SafeFileHandle file) : IDisposable
{
    /// <summary>The alignment of offsets, lengths and addresses. No disk has larger sectors.</summary>
    public const int PageBytes = 4096;

    private const int ReadOnly = 0;
    private const int WriteOnly = 1;
    private const int CloseOnExec = 0x80000;
    private const int InvalidArgument = 22;

    private readonly Lock _gate = new();
    private SafeFileHandle? _direct;
    private bool _isRejected;

    /// <summary>Why writes fell back to the page cache on Linux; null if they did not, or on other systems.</summary>
    public string? FallbackReason { get; private set; }

    private static int? DirectFlag => (OperatingSystem.IsLinux(), RuntimeInformation.ProcessArchitecture) switch
    {
        (true, Architecture.X64) => 0x4000,
        (true, Architecture.Arm64) => 0x10000,
        _ => null,
    };

    /// <summary>Allocates zeroed memory that is aligned, and can therefore be written without a copy.</summary>
    public static unsafe Memory<byte> AllocatePages(int length)
    {
        var space = GC.AllocateArray<byte>(length + PageBytes, pinned: true);
        fixed (byte* address = space)
        {
            return space.AsMemory(BytesToNextPage(address), length);
        }
    }

    /// <summary>
    /// Writes the buffers consecutively. Returns false if they are not whole pages or direct I/O is unavailable; the
    /// caller must then write them normally.
    /// </summary>
    /// <exception cref="IOException">The write has failed.</exception>
    public bool TryWrite(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers)
    {
        var length = buffers.Sum(static buffer => buffer.Length);
        if (offset % PageBytes != 0 || length % PageBytes != 0 || FindHandle() is not { } direct)
        {
            return false;
        }

        try
        {
            Write(direct, offset, buffers, length);
            return true;
        }
        catch (IOException fault) when (fault.HResult == InvalidArgument)
        {
            // Some file systems accept O_DIRECT when opening a file, and then reject the write.
            FallbackReason = $"a write with O_DIRECT failed: {Marshal.GetPInvokeErrorMessage(InvalidArgument)}";
            Volatile.Write(ref _isRejected, true);
            return false;
        }
    }

    /// <summary>Reads from the device, not from the page cache. Returns false if that is not possible.</summary>
    public unsafe bool TryRead(long offset, Span<byte> target)
    {
        using var direct = Reopen(ReadOnly, out _);
        if (direct is null)
        {
            return false;
        }

        var skipped = (int)(offset % PageBytes);
        var length = (skipped + target.Length + PageBytes - 1) / PageBytes * PageBytes;
        var space = new byte[length + PageBytes];
        fixed (byte* address = space)
        {
            var pages = space.AsSpan(BytesToNextPage(address), length);
            try
            {
                return RandomAccess.Read(direct, pages, offset - skipped) >= skipped + target.Length
                    && pages.Slice(skipped, target.Length).TryCopyTo(target);
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isRejected = true;
            _direct?.Dispose();
        }
    }

    private static unsafe int BytesToNextPage(byte* address) => PageBytes - (int)((nuint)address % PageBytes);

    private static unsafe void Write(
        SafeFileHandle direct, long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers, int length)
    {
        if (buffers is [var only])
        {
            fixed (byte* address = only.Span)
            {
                var isAligned = (nuint)address % PageBytes == 0;
                if (isAligned)
                {
                    RandomAccess.Write(direct, only.Span, offset);
                    return;
                }
            }
        }

        var rented = ArrayPool<byte>.Shared.Rent(length + PageBytes);
        try
        {
            WriteAlignedCopy(direct, offset, buffers, rented);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    private static unsafe void WriteAlignedCopy(
        SafeFileHandle direct, long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers, byte[] space)
    {
        fixed (byte* address = space)
        {
            var pages = space.AsSpan(BytesToNextPage(address));
            var length = 0;
            foreach (var buffer in buffers)
            {
                buffer.Span.CopyTo(pages[length..]);
                length += buffer.Length;
            }

            RandomAccess.Write(direct, pages[..length], offset);
        }
    }

    private SafeFileHandle? FindHandle()
    {
        lock (_gate)
        {
            if (_direct is null && !_isRejected)
            {
                _direct = Reopen(WriteOnly, out var reason);
                _isRejected = _direct is null;
                FallbackReason = reason;
            }

            return _isRejected ? null : _direct;
        }
    }

    private SafeFileHandle? Reopen(int access, out string? reason)
    {
        if (DirectFlag is not { } flag)
        {
            reason = OperatingSystem.IsLinux() ? "O_DIRECT is used on x64 and Arm64 only" : null;
            return null;
        }

        // Reopen through the descriptor, because the name may refer to another file by now.
        var descriptor = Open($"/proc/self/fd/{file.DangerousGetHandle()}", access | CloseOnExec | flag);
        if (descriptor < 0)
        {
            reason = $"opening it with O_DIRECT failed: {Marshal.GetLastPInvokeErrorMessage()}";
            return null;
        }

        reason = null;
        return new SafeFileHandle(descriptor, ownsHandle: true);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);
}
