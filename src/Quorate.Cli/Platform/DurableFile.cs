using System.Text;
using Quorate.Server;
using Quorate.Storage;
using Shared;

namespace Quorate.Cli.Platform;

/// <summary>Writes a file so that it is either complete and durable, or as it was before.</summary>
internal static class DurableFile
{
    private const int BufferBytes = 64 * 1024;

    // A file name may have 255 bytes, and a temporary one needs some of them for its suffix.
    private const int StemBytesMax = 200;

    /// <summary>Writes a temporary file next to the target, syncs it, renames it and syncs the directory.</summary>
    /// <param name="path">The full path of the target.</param>
    /// <param name="write">Writes the content.</param>
    /// <param name="prepare">Sets up the temporary file before it is written.</param>
    /// <exception cref="IOException">A step failed. The message names the target, not the temporary file.</exception>
    public static Task ReplaceAsync(string path, Func<Stream, Task> write, Action<FileStream>? prepare = null) =>
        WriteAsync(path, write, prepare, replaces: true);

    /// <summary>Like <see cref="ReplaceAsync"/>, but fails if the target exists.</summary>
    public static Task CreateAsync(string path, Func<Stream, Task> write, Action<FileStream>? prepare = null) =>
        WriteAsync(path, write, prepare, replaces: false);

    private static async Task WriteAsync(
        string path, Func<Stream, Task> write, Action<FileStream>? prepare, bool replaces)
    {
        // The temporary name is unique, so that concurrent saves to one path do not overwrite each other.
        var isLong = Encoding.UTF8.GetByteCount(Path.GetFileName(path)) > StemBytesMax;
        var stem = isLong
            ? Path.Join(Path.GetDirectoryName(path), Path.GetRandomFileName())
            : $"{path}.{Path.GetRandomFileName()}";
        var part = $"{stem}.part";
        try
        {
            await using (var file = CreatePrivate(part, FileOptions.None))
            {
                prepare?.Invoke(file);
                await write(new SyncingStream(file));
                DiskSync.File(file);
            }

            Publish(part, path, previous: $"{stem}.old", replaces);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new IOException(fault.Message.Replace(part, path, StringComparison.Ordinal), fault);
        }
        finally
        {
            if (File.Exists(part))
            {
                File.Delete(part);
            }
        }
    }

    /// <summary>Creates a file that only its owner may read, since it holds every secret of the store.</summary>
    public static FileStream CreatePrivate(string path, FileOptions how)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            BufferSize = BufferBytes,
            Options = how,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new FileStream(path, options);
    }

    private static void Publish(string part, string path, string previous, bool replaces)
    {
        var existed = replaces && File.Exists(path);
        var canUndo = existed && TryReplace(part, path, previous);
        if (!canUndo)
        {
            File.Move(part, path, overwrite: replaces);
        }

        try
        {
            SyncName(path);
        }
        catch (IOException) when (canUndo)
        {
            File.Move(previous, path, overwrite: true);
            throw;
        }
        catch (IOException) when (!existed)
        {
            File.Delete(path);
            throw;
        }

        File.Delete(previous);
    }

    // Renames `part` to `path`. The old file is kept at the path `previous` until the rename is durable. Returns false
    // if the file cannot be replaced this way, for example because another user owns it.
    private static bool TryReplace(string part, string path, string previous)
    {
        try
        {
            File.Replace(part, path, previous, ignoreMetadataErrors: true);
            return true;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException && File.Exists(path))
        {
            File.Delete(previous);
            return false;
        }
    }

    private static void SyncName(string path)
    {
        try
        {
            DiskSync.Directory(Path.GetDirectoryName(path)!);
        }
        catch (IOException fault) when (DiskSync.IsUnsupported(fault) || SystemFault.IsForbidden(fault))
        {
            // Some network file systems cannot sync a directory, and a write-only directory cannot be opened.
        }
    }
}
