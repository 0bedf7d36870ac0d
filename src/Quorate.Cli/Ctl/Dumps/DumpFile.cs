using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Shared;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Opens and writes import and export files. A new file is readable only by its owner.</summary>
internal static class DumpFile
{
    /// <summary>An import or export shows its progress only if it is larger than this.</summary>
    public const long QuietBytes = 1024 * 1024;

    private const int BufferBytes = 64 * 1024;

    /// <summary>The error for a key/value pair that is too large for any commit.</summary>
    public static InvalidDataException TooLarge(long line, long bytesMax) =>
        new($"line {line}: the pair exceeds the limit of {bytesMax} bytes; raise --max-request-bytes on the members");

    /// <summary>Opens a file, or standard input for null. A pipe is copied, so that it can be read twice.</summary>
    /// <exception cref="CommandException">It cannot be read.</exception>
    public static async Task<Stream> OpenAsync(
        string? name, CliContext context, CancellationToken cancellationToken)
    {
        try
        {
            if (name is null)
            {
                return await SpoolAsync(context.RawIn, context, cancellationToken);
            }

            var path = HomePath.Expand(name, context.Environment);
            if (Directory.Exists(path))
            {
                throw new IOException("it is a directory");
            }

            var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, BufferBytes);
            return file.CanSeek ? file : await SpoolAsync(file, context, cancellationToken);
        }
        catch (Exception e) when (IsOfFile(e))
        {
            throw new CommandException(TablePrinter.Printable($"\"{name ?? "-"}\" cannot be read: {e.Message}"));
        }
    }

    /// <summary>Replaces a file, and keeps its owner and permissions.</summary>
    /// <returns>Whether all users can read the file.</returns>
    /// <exception cref="CommandException">It cannot be written.</exception>
    public static async Task<bool> ReplaceAsync(string name, CliContext context, Func<Stream, Task> write)
    {
        try
        {
            var target = new FileInfo(HomePath.Expand(name, context.Environment));
            if (target is { Exists: true, DirectoryName: "/dev" or "/dev/fd" })
            {
                // Write to a device in place, because a rename would replace the device file itself.
                await using var device = target.Open(FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
                await write(device);
                return false;
            }

            var path = Resolve(target).FullName;
            try
            {
                await DurableFile.ReplaceAsync(path, write, prepare: file => FilePermissions.Copy(path, file));
            }
            catch (FilePermissions.OwnerException)
            {
                await OverwriteAsync(path, write);
            }

            return !OperatingSystem.IsWindows() && File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead);
        }
        catch (Exception e) when (IsOfFile(e))
        {
            throw new CommandException(TablePrinter.Printable($"\"{name}\" cannot be written: {e.Message}"));
        }
    }

    /// <summary>Writes a complete copy first, and then copies it into the file. That last step is not atomic.</summary>
    public static async Task OverwriteAsync(string path, Func<Stream, Task> write)
    {
        await using var target = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.Read, bufferSize: 0);
        await using var copy = DurableFile.CreatePrivate(
            $"{path}.{Path.GetRandomFileName()}.part", FileOptions.DeleteOnClose);
        await write(copy);
        var oldLength = target.Length;
        try
        {
            // Append the end first, so that a full disk leaves the old content.
            await CopyFromAsync(Math.Min(oldLength, copy.Length));
        }
        catch (IOException)
        {
            target.SetLength(oldLength);
            throw;
        }

        await CopyFromAsync(0);
        target.SetLength(copy.Length);
        DiskSync.File(target);

        Task CopyFromAsync(long position)
        {
            copy.Position = target.Position = position;
            return copy.CopyToAsync(target);
        }
    }

    /// <summary>Writes to standard output.</summary>
    /// <exception cref="CommandException">It cannot be written.</exception>
    public static async Task WriteOutputAsync(CliContext context, Func<Stream, Task> write)
    {
        try
        {
            var output = new BufferedStream(context.RawOut, BufferBytes);
            await write(output);
            await output.FlushAsync();
        }
        catch (IOException e)
        {
            throw new CommandException($"standard output cannot be written: {e.Message}");
        }
    }

    public static FileInfo Resolve(FileInfo file) =>
        file.LinkTarget is null ? file : new(file.ResolveLinkTarget(returnFinalTarget: true)!.FullName);

    public static bool IsOfFile(Exception e) => e is IOException or UnauthorizedAccessException or ArgumentException;

    private static Task<Stream> SpoolAsync(Stream pipe, CliContext context, CancellationToken cancellationToken) =>
        PipeCopy.CreateAsync(
            pipe, context.Environment("TMPDIR") is [_, ..] directory ? directory : Path.GetTempPath(),
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2, cancellationToken);
}
