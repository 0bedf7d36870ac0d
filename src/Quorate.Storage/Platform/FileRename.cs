using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Storage;

/// <summary>Replaces a file atomically, even while a reader has it open.</summary>
internal static partial class FileRename
{
    private const uint DeleteAccess = 0x1_0000;
    private const int FileRenameInfoEx = 22;
    private const byte ReplaceWithPosixSemantics = 0x1 | 0x2;

    public static void Replace(string from, string to)
    {
        try
        {
            File.Move(from, to, overwrite: true);
        }
        catch (UnauthorizedAccessException) when (OperatingSystem.IsWindows())
        {
            // MoveFileEx rejects a target that is open, whatever its sharing mode.
            if (!TryPosixRename(from, Path.GetFullPath(to)))
            {
                throw;
            }
        }
    }

    // FILE_RENAME_INFO holds the flags, a directory handle, the name's length in bytes, and the name.
    private static bool TryPosixRename(string from, string to)
    {
        var name = MemoryMarshal.AsBytes(to.AsSpan());
        var lengthOffset = 2 * nint.Size;
        var info = new byte[lengthOffset + sizeof(int) + name.Length + sizeof(char)];
        info[0] = ReplaceWithPosixSemantics;
        MemoryMarshal.Write(info.AsSpan(lengthOffset), name.Length);
        name.CopyTo(info.AsSpan(lengthOffset + sizeof(int)));
        using var file = DiskSync.OpenOnWindows(from, DeleteAccess);
        return !file.IsInvalid && SetFileInformationByHandle(file, FileRenameInfoEx, info, info.Length);
    }

    [LibraryImport("kernel32.dll")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetFileInformationByHandle(
        SafeFileHandle file, int kind, ReadOnlySpan<byte> info, int length);
}
