using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Quorate.Storage;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Gives a new file the mode of the file that it replaces, and on Linux also the owner, group, ACL and SELinux label.
/// On Windows, <see cref="File.Replace(string, string, string)"/> keeps the ACL.
/// </summary>
internal static partial class FilePermissions
{
    private const string Acl = "system.posix_acl_access";
    private const int AttributeBytesMax = 64 * 1024;
    private const UnixFileMode Special = UnixFileMode.SetUser | UnixFileMode.SetGroup | UnixFileMode.StickyBit;

    /// <summary>Does nothing if the old file does not exist.</summary>
    /// <exception cref="OwnerException">This user cannot give the new file the old one's owner.</exception>
    /// <exception cref="IOException">The new file would be accessible to other users than the old one.</exception>
    public static void Copy(string old, FileStream file)
    {
        if (OperatingSystem.IsWindows() || !File.Exists(old))
        {
            return;
        }

        var mode = File.GetUnixFileMode(old) & ~Special;
        if (OperatingSystem.IsLinux())
        {
            var acl = ReadAttribute(old, Acl);

            // The group does not matter if its members have the same access as everyone else.
            CopyOwner(old, file, needsGroup: acl is not null || (((int)mode >> 3) & 7) != ((int)mode & 7));
            CopyAttributes(old, file.SafeFileHandle, acl);
        }

        // Some file systems have one mode for all files, and reject a change.
        if (File.GetUnixFileMode(file.SafeFileHandle) != mode)
        {
            File.SetUnixFileMode(file.SafeFileHandle, mode);
        }
    }

    [SupportedOSPlatform("linux")]
    private static void CopyOwner(string old, FileStream file, bool needsGroup)
    {
        if (FileOwner.Of(old) is not { } owner || FileOwner.Of(file.Name) is not { } own || owner == own)
        {
            return;
        }

        // As with Linux's fs.protected_regular, a user cannot get the export by creating its file in /tmp first.
        var directory = Path.GetDirectoryName(old)!;
        if (owner.User != own.User && owner.User != FileOwner.Of(directory)?.User
            && File.GetUnixFileMode(directory).HasFlag(UnixFileMode.StickyBit | UnixFileMode.OtherWrite))
        {
            throw new IOException("another user created it in a directory that all users share; choose another file");
        }

        if (Fchown(file.SafeFileHandle, owner.User, owner.Group) != 0 && (needsGroup || owner.User != own.User))
        {
            throw new OwnerException();
        }
    }

    private static void CopyAttributes(string old, SafeFileHandle file, byte[]? acl)
    {
        // The new file may have inherited the default ACL of its directory.
        _ = Fremovexattr(file, Acl);
        if (acl is not null && Fsetxattr(file, Acl, acl, (nuint)acl.Length, flags: 0) != 0)
        {
            throw new IOException($"its ACL cannot be kept: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        // The security policy or the file server may forbid setting these, and then chooses them itself.
        foreach (var name in (string[])["security.selinux", "system.nfs4_acl"])
        {
            _ = ReadAttribute(old, name) is { } value ? Fsetxattr(file, name, value, (nuint)value.Length, flags: 0) : 0;
        }
    }

    private static byte[]? ReadAttribute(string path, string name)
    {
        var value = new byte[AttributeBytesMax];
        return Getxattr(path, name, value, AttributeBytesMax) is > 0 and var length ? value[..(int)length] : null;
    }

    [LibraryImport("libc", EntryPoint = "fchown")]
    private static partial int Fchown(SafeFileHandle file, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "getxattr", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Getxattr(string path, string name, Span<byte> value, nuint size);

    [LibraryImport("libc", EntryPoint = "fsetxattr", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Fsetxattr(SafeFileHandle file, string name, Span<byte> value, nuint size, int flags);

    [LibraryImport("libc", EntryPoint = "fremovexattr", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Fremovexattr(SafeFileHandle file, string name);

    public sealed class OwnerException : Exception;
}
