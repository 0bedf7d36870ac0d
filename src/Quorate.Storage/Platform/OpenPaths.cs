using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>Finds out whether a path still leads to a file that is in use. An I/O error counts as no change.</summary>
internal static class OpenPaths
{
    public static bool IsMissing(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error is FileNotFoundException or DirectoryNotFoundException;
        }
    }

    /// <summary>Whether the path leads to another file than the handle. Only Linux is supported.</summary>
    public static bool IsReplaced(string path, SafeFileHandle handle) =>
        FileStatus.Of(path) is { } named && FileStatus.Of(handle) is { } open
        && (named.Device, named.Inode) != (open.Device, open.Inode);
}
