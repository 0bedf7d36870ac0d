namespace Quorate.Storage;

/// <summary>Classifies the I/O errors of each operating system.</summary>
internal static class SystemFault
{
    private const int NoSpaceUnix = 28;
    private const int PermissionUnix = 13;
    private const int QuotaLinux = 122;
    private const int QuotaMac = 69;
    private const int WindowsError = unchecked((int)0x8007_0000);
    private const int DiskFullWindows = WindowsError | 112;
    private const int HandleDiskFullWindows = WindowsError | 39;
    private const int QuotaWindows = WindowsError | 1295;
    private const int WouldBlockLinux = 11;
    private const int WouldBlockMac = 35;
    private const int SharingWindows = WindowsError | 32;
    private const int LockWindows = WindowsError | 33;

    /// <summary>Whether the error means that the disk is full. Only such errors may be retried.</summary>
    public static bool IsDiskFull(IOException fault, SystemKind system) => system switch
    {
        SystemKind.Windows => fault.HResult is DiskFullWindows or HandleDiskFullWindows or QuotaWindows,
        SystemKind.MacOS => fault.HResult is NoSpaceUnix or QuotaMac,
        _ => fault.HResult is NoSpaceUnix or QuotaLinux,
    };

    /// <summary>Whether the error means that permission was denied.</summary>
    public static bool IsForbidden(Exception? fault) =>
        fault is UnauthorizedAccessException or IOException { HResult: PermissionUnix };

    /// <summary>Whether the error means that another process has locked the file.</summary>
    public static bool IsTaken(IOException fault, SystemKind system) => system switch
    {
        SystemKind.Windows => fault.HResult is SharingWindows or LockWindows,
        SystemKind.MacOS => fault.HResult is WouldBlockMac,
        _ => fault.HResult is WouldBlockLinux,
    };

    /// <summary>Runs a call, and converts an I/O error to an exception that names the path.</summary>
    public static T Guard<T>(string path, string verb, Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw Of(path, verb, fault);
        }
    }

    /// <summary>Converts an I/O error to an exception that names the path.</summary>
    public static StorageException Of(string path, string verb, Exception fault) =>
        fault is IOException io && IsDiskFull(io, PathRules.Current)
            ? new DiskFullException(path, fault)
            : new StorageException(path, $"Cannot {verb} {path}: {fault.Message}", fault);

    /// <summary>Runs a call without a result, and converts an I/O error to an exception that names the path.</summary>
    public static void Guard(string path, string verb, Action call) => Guard(path, verb, () =>
    {
        call();
        return true;
    });
}
