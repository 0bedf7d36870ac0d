using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Shared;

// Quorate.Client compiles this file too, since it may not reference Quorate.Storage.

/// <summary>
/// Makes files and directories durable by calling the operating system directly. <c>FileStream.Flush(true)</c> and
/// <c>RandomAccess.FlushToDisk</c> report success when fsync fails, and .NET cannot sync a directory.
/// <list type="bullet">
/// <item>Linux: <c>fsync</c>, or <c>fdatasync</c>, which does not wait for the journal when only timestamps
/// changed.</item>
/// <item>macOS: <c>F_FULLFSYNC</c>, because <c>fsync</c> does not flush the drive's cache there.</item>
/// <item>Windows: <c>FlushFileBuffers</c>, which needs write access to a directory too.</item>
/// </list>
/// Every method throws <see cref="IOException"/> on failure. On Unix its <see cref="Exception.HResult"/> is the errno.
/// </summary>
internal static partial class DiskSync
{
    private const int ReadOnly = 0;
    private const int CloseOnExecLinux = 0x80000;
    private const int CloseOnExecMac = 0x1000000;
    private const int FullSyncMac = 51;
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;
    private const int NoDevice = 19;
    private const int NoSuchControl = 25;
    private const int NotSupportedMac = 45;
    private const uint GenericWrite = 0x4000_0000;
    private const uint BackupSemantics = 0x200_0000;
    private const int InvalidFunctionWindows = unchecked((int)0x8007_0001);

    /// <summary>Whether the error means that this kind of file cannot be synced at all, such as a device.</summary>
    public static bool IsUnsupported(IOException fault) => fault.HResult is InvalidArgument or InvalidFunctionWindows
        || (OperatingSystem.IsMacOS() && fault.HResult is NotSupportedMac);

    /// <summary>Writes the buffer of a stream to its file, and syncs the file.</summary>
    public static void File(FileStream file)
    {
        file.Flush();
        Sync(file.SafeFileHandle);
    }

    /// <summary>Syncs the content and the length of a file.</summary>
    public static void Data(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux())
        {
            Sync(file);
            return;
        }

        while (FileDataSync(file) < 0)
        {
            ThrowUnlessInterrupted();
        }
    }

    /// <summary>Syncs a directory, which makes file creations, renames and deletions in it durable.</summary>
    public static void Directory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            DirectoryOnWindows(path);
            return;
        }

        var flags = ReadOnly | (OperatingSystem.IsMacOS() ? CloseOnExecMac : CloseOnExecLinux);
        int descriptor;
        while ((descriptor = Open(path, flags)) < 0)
        {
            ThrowUnlessInterrupted();
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        Sync(handle);
    }

    /// <summary>
    /// Opens a file or directory with access rights that .NET does not offer. The returned handle is invalid on
    /// failure.
    /// </summary>
    public static SafeFileHandle OpenOnWindows(string path, uint access)
    {
        // The extended-length path prefix lifts the Windows limit of 260 characters.
        var full = Path.GetFullPath(path);
        return CreateFile(
            full.StartsWith(@"\\", StringComparison.Ordinal) ? full : $@"\\?\{full}", access,
            FileShare.ReadWrite | FileShare.Delete, security: 0, FileMode.Open, BackupSemantics, template: 0);
    }

    // Ignores the errors that mean that the directory cannot be flushed at all: network shares do not support it, and a
    // parent directory may be read-only or held open by another program.
    private static void DirectoryOnWindows(string path)
    {
        const int invalidFunction = 1, accessDenied = 5, inUse = 32, notSupported = 50, invalidParameter = 87;
        using var handle = OpenOnWindows(path, GenericWrite);
        if ((handle.IsInvalid || !FlushFileBuffers(handle)) && Marshal.GetLastPInvokeError()
            is not (invalidFunction or accessDenied or inUse or notSupported or invalidParameter))
        {
            throw LastWindowsError();
        }
    }

    // Formatting the message may overwrite the last error, so the code is read first.
    private static IOException LastWindowsError()
    {
        var code = Marshal.GetHRForLastWin32Error();
        return new IOException(Marshal.GetLastPInvokeErrorMessage(), code);
    }

    private static void Sync(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
            if (!FlushFileBuffers(file))
            {
                throw LastWindowsError();
            }
        }
        else if (!OperatingSystem.IsMacOS() || !TryFullSync(file))
        {
            while (FileSync(file) < 0)
            {
                ThrowUnlessInterrupted();
            }
        }
    }

    // Returns false on a file system without F_FULLFSYNC, such as SMB, exFAT or FUSE; each has its own errno for that.
    // Throws on an I/O error, because a fallback to fsync would succeed and hide the error.
    private static bool TryFullSync(SafeFileHandle file)
    {
        while (FileControl(file, FullSyncMac) < 0)
        {
            if (Marshal.GetLastPInvokeError() is NotSupportedMac or NoSuchControl or InvalidArgument or NoDevice)
            {
                return false;
            }

            ThrowUnlessInterrupted();
        }

        return true;
    }

    // Only EINTR is safe to retry, because the call did nothing. A sync that failed otherwise must not be retried.
    private static void ThrowUnlessInterrupted()
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != Interrupted)
        {
            throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
        }
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FileSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FileDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FileControl(SafeFileHandle file, int command);

    [LibraryImport(
        "kernel32.dll", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFile(
        string path, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);
}
