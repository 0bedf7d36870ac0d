using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>The user and group that own a file. Only Linux is supported.</summary>
internal readonly partial record struct FileOwner(uint User, uint Group)
{
    private const int WorkingDirectory = -100;
    private const uint UserAndGroup = 0x8 | 0x10;

    // The size of struct statx and the offsets of its uid and gid, in 32-bit words. Unlike struct stat, its layout is
    // the same on every architecture.
    private const int StatusWords = 64, UserWord = 5, GroupWord = 6;

    /// <summary>Returns null if the owner cannot be determined.</summary>
    public static FileOwner? Of(string path)
    {
        Span<uint> status = stackalloc uint[StatusWords];
        return OperatingSystem.IsLinux() && Statx(WorkingDirectory, path, flags: 0, UserAndGroup, status) == 0
            ? new FileOwner(status[UserWord], status[GroupWord])
            : null;
    }

    /// <summary>If this process runs as root, gives a new file or directory to the owner of its parent.</summary>
    public static void Inherit(string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Environment.IsPrivilegedProcess && Of(Path.GetDirectoryName(full)!) is { User: not 0 } owner)
        {
            // Ignore a failure, so that it cannot prevent a recovery: some file systems have no owners, and a user
            // namespace may not map this owner. If the node later cannot open the file, its error explains the fix.
            _ = Lchown(full, owner.User, owner.Group);
        }
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "lchown", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Lchown(string path, uint user, uint group);
}
