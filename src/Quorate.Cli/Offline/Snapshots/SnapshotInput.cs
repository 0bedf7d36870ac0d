using System.IO.Compression;
using System.IO.Pipelines;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.S3;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Mvcc;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>
/// Opens a snapshot from a file, a pipe, standard input or S3, compressed or not. Reading it needs random access, so
/// anything but a plain file is first copied to a temporary file that disappears with the process.
/// </summary>
/// <param name="context">The process.</param>
/// <param name="source">A path, an S3 URL, or <c>-</c>.</param>
/// <param name="dataDirectory">A directory, which need not exist yet, whose disk should hold the copy.</param>
internal sealed class SnapshotInput(CliContext context, string source, string? dataDirectory = null)
{
    private const int StepBytes = 1 << 20;

    private static ReadOnlySpan<byte> GzipMagic => [0x1f, 0x8b];

    private string Name => source == "-" ? "standard input" : source;

    public static bool IsPath(string source) => source != "-" && !BackupUrl.IsUrl(source);

    /// <summary>
    /// Opens the snapshot and passes it to <c>use</c>. If the content is invalid, the error says where the snapshot was
    /// read from.
    /// </summary>
    public int Use(Func<BackupFile, int> use) => UseFile(file => use(new BackupFile(file)));

    /// <summary>Like <see cref="Use"/>, but passes the uncompressed file.</summary>
    public int UseFile(Func<IFile, int> use)
    {
        try
        {
            using var file = Open();
            return use(file);
        }
        catch (Exception fault) when (fault is InvalidDataException or StateFormatException)
        {
            throw new CommandException(
                $"{Name} is not a valid snapshot: {fault.Message.TrimEnd('.')}; use another copy, or save a new one");
        }
    }

    private IFile Open()
    {
        try
        {
            return BackupUrl.IsUrl(source) ? Download(S3Url.Parse(source))
                : source != "-" ? OpenPath()
                : context.IsInteractive ? throw CommandException.Usage("pipe a snapshot into this command, or name one")
                : Copy(context.RawIn);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(fault.Message);
        }
    }

    private IFile Download(S3Url url)
    {
        if (url.Name.Length == 0)
        {
            throw NotOneFile();
        }

        using var bucket = new S3Destination(url.Parent, S3Settings.Read(context.Environment));
        using var download = bucket.Open(url.Name, CancellationToken.None);
        return Copy(download);
    }

    private IFile OpenPath()
    {
        if (!File.Exists(source))
        {
            throw Directory.Exists(source)
                ? NotOneFile()
                : new CommandException($"file not found: {source}") { Code = "not_found" };
        }

        using var file = new FileStream(source, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        Span<byte> start = stackalloc byte[GzipMagic.Length];
        return file.CanSeek && !start[..RandomAccess.Read(file.SafeFileHandle, start, 0)].SequenceEqual(GzipMagic)
            ? new RealFileSystem().Open(source, writable: false)
            : Copy(file);
    }

    private CommandException NotOneFile() => new(
        $"{source} is not a file: choose one from `{ShellLine.Of(context.Called, ["snapshot", "list", source])}`")
    {
        Code = "not_found",
    };

    private IFile Copy(Stream stored)
    {
        using var content = Decompress(stored);
        using var progress = new ProgressDisplay(context);
        var (copy, buffer, length) = (CreateTemporary(), new byte[StepBytes], 0L);
        try
        {
            while (content.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) is > 0 and var read)
            {
                copy.Write(length, buffer.AsSpan(0, read));
                length += read;
                var download = stored as S3Download;
                progress.Report("reading", download?.ReceivedBytes ?? length, download?.TotalBytes);
            }

            return copy;
        }
        catch (StorageException fault)
        {
            copy.Dispose();
            throw NoTemporaryFile(fault);
        }
        catch (InvalidDataException fault)
        {
            copy.Dispose();
            throw new InvalidDataException("its gzip data is damaged", fault);
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    // Detects gzip by its first bytes, because a pipe has no file extension.
    private static Stream Decompress(Stream stored)
    {
        var reader = PipeReader.Create(stored, new StreamPipeReaderOptions(bufferSize: StepBytes, leaveOpen: true));
        var start = reader.ReadAtLeastAsync(GzipMagic.Length).AsTask().GetAwaiter().GetResult().Buffer;
        var isGzip = start.FirstSpan.StartsWith(GzipMagic);
        reader.AdvanceTo(start.Start);
        return isGzip ? new GZipStream(reader.AsStream(), CompressionMode.Decompress) : reader.AsStream();
    }

    private IFile CreateTemporary()
    {
        var path = Path.Combine(FindTemporaryDirectory(), $".quorate-{Path.GetRandomFileName()}");
        try
        {
            DurableFile.CreatePrivate(path, FileOptions.None).Dispose();
            var file = new RealFileSystem().Open(path, writable: true);
            File.Delete(path);
            return file;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw NoTemporaryFile(fault);
        }
    }

    // Chooses the directory for the snapshot's temporary copy. Unless TMPDIR is set, prefers the data directory,
    // because in a container /tmp is often read-only or in memory. Windows uses the system's temporary directory
    // instead. There, a deleted file may stay listed while it is open, so the copy would make a new data directory look
    // non-empty.
    private string FindTemporaryDirectory()
    {
        var near = dataDirectory is null || OperatingSystem.IsWindows() ? null : Path.GetFullPath(dataDirectory);
        while (near is not null && !Directory.Exists(near))
        {
            near = Path.GetDirectoryName(near);
        }

        return context.Environment("TMPDIR") is { Length: > 0 } chosen ? chosen : near ?? Path.GetTempPath();
    }

    private CommandException NoTemporaryFile(Exception fault) => new(
        $"cannot write a temporary copy of {Name}: {fault.Message.TrimEnd('.')}; set TMPDIR to a writable directory "
        + "with enough free space");
}
