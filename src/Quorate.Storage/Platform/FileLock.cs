using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>An exclusive lock on a file. It is released when it is disposed or the process exits.</summary>
/// <remarks>
/// Windows enforces <see cref="FileShare.None"/>. On Unix .NET maps it to a best-effort <c>flock</c>: it ignores
/// errors such as ENOLCK, and <c>DOTNET_SYSTEM_IO_DISABLEFILELOCKING</c> turns it off. So <c>flock</c> is also called
/// directly. It must stay <c>flock</c>: earlier releases hold that kind of lock, and <c>fcntl</c> locks ignore it.
/// </remarks>
internal sealed partial class FileLock : IDisposable
{
    private const int Exclusive = 2;
    private const int NonBlocking = 4;
    private const int Unlock = 8;

    private readonly string _path;
    private readonly SafeFileHandle _file;

    private FileLock(string path, SafeFileHandle file)
    {
        _path = path;
        _file = file;
    }

    /// <inheritdoc cref="OpenPaths.IsReplaced"/>
    public bool IsReplaced => OpenPaths.IsReplaced(_path, _file);

    /// <summary>Locks a file, creating it if needed. Returns null if it is already locked.</summary>
    /// <exception cref="StorageException">The file system does not provide locks.</exception>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public static FileLock? TryAcquire(string path)
    {
        SafeFileHandle file;
        try
        {
            file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException fault) when (SystemFault.IsTaken(fault, PathRules.Current))
        {
            return null;
        }

        // On Windows, FileShare.None is the lock.
        var isLocked = OperatingSystem.IsWindows() || Flock(file, Exclusive | NonBlocking) == 0;
        if (isLocked)
        {
            return new FileLock(path, file);
        }

        var errno = Marshal.GetLastPInvokeError();
        var error = new IOException(Marshal.GetPInvokeErrorMessage(errno), errno);
        file.Dispose();
        return SystemFault.IsTaken(error, PathRules.Current)
            ? null
            : throw new StorageException(
                path,
                $"Cannot lock {path}: {error.Message}. Without the lock, two processes could corrupt the data "
                + "directory. Move it to a local file system, or enable locking on this one (NFS needs its lock "
                + "service).",
                error);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Unlock explicitly. Closing may not release the lock, because a child process shares the descriptor between
        // fork and exec.
        if (!OperatingSystem.IsWindows() && !_file.IsClosed)
        {
            _ = Flock(_file, Unlock);
        }

        _file.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Flock(SafeFileHandle file, int operation);
}
