using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using Quorate.Cli.Encryption;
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
/// Opens a snapshot from a file, a pipe, standard input or S3. It may be compressed and encrypted. Reading it needs
/// random access, so anything but a plain file is first copied to a temporary file that disappears with the process.
/// The copy of an encrypted snapshot is used only after its integrity check has passed.
/// </summary>
/// <param name="context">The process.</param>
/// <param name="source">A path, an S3 URL, or <c>-</c>.</param>
/// <param name="cipher">Decrypts the snapshot if it is encrypted; null if the user gave no key.</param>
/// <param name="dataDirectory">A directory, which need not exist yet, whose disk should hold the copy.</param>
internal sealed class SnapshotInput(
    CliContext context, string source, IBackupCipher? cipher, string? dataDirectory = null)
{
    private const int StepBytes = 1 << 20;

    // Enough to recognize each encoding.
    private const int StartBytes = 16;

    // Gzip may be both inside and outside of the encryption, as after `quorate snapshot save - | gzip`.
    private const int LayersMax = 3;

    private enum Layer
    {
        None,
        Gzip,
        OpenPgp,
        UnsupportedOpenPgp,
    }

    /// <summary>Returns what to do if the file is damaged, in place of the usual advice.</summary>
    public Func<string>? IfDamaged { get; init; }

    private string Name => source == "-" ? "standard input" : source;

    // Only a scheduled backup and its changes have it.
    private string? KeyIdInName =>
        BackupName.Parse(Path.GetFileName(source))?.KeyId ?? ChangesName.Parse(Path.GetFileName(source))?.KeyId;

    public static bool IsPath(string source) => source != "-" && !BackupUrl.IsUrl(source);

    /// <summary>
    /// Opens the snapshot and passes it to <c>use</c>. If the content is invalid, the error says where the snapshot was
    /// read from.
    /// </summary>
    public int Use(BackupChecks checks, Func<BackupFile, int> use) => UseFile(file =>
        use(ProgressDisplay.During(context, "checking", () => new BackupFile(file, checks, CancellationToken.None))));

    /// <summary>Like <see cref="Use"/>, but passes the decrypted and uncompressed file.</summary>
    public int UseFile(Func<IFile, int> use)
    {
        if (ChangesName.Parse(Path.GetFileName(source)) is { IsBase: false })
        {
            var merge = new MergeRequest(MergeRequest.DefaultOutput(cipher is not null), cipher, KeyFile: null);
            throw new CommandException(
                $"{Name} is an increment: first turn it into a backup with `{merge.Suggest(source, context)}`");
        }

        using var file = Open();
        return Check(() => use(file));
    }

    /// <summary>Runs code that reads the file. If the content is invalid, the error names the file.</summary>
    public T Check<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception fault) when (fault is InvalidDataException or StateFormatException)
        {
            throw new CommandException(
                $"{Name} is not a valid snapshot: {fault.Message.TrimEnd('.')}; "
                + (IfDamaged?.Invoke() ?? "use another copy, or save a new one"));
        }
    }

    /// <summary>Returns the decrypted and uncompressed file.</summary>
    public IFile Open() => Read(() => BackupUrl.IsUrl(source) ? Download(S3Url.Parse(source))
        : source != "-" ? OpenPath()
        : context.IsInteractive ? throw CommandException.Usage("pipe a snapshot into this command, or name one")
        : Copy(context.RawIn));

    /// <summary>Like <see cref="Open"/>, but appends the content to a file from <c>CreateTemporary</c>.</summary>
    public IFile AppendTo(IFile spool, Func<Stream> open) => Read(() =>
    {
        var start = spool.Length;
        using var stored = open();
        Append(spool, stored, progress: null);
        return new FileSlice(spool, start, spool.Length - start);
    });

    /// <summary>Creates a private file that disappears when it is closed.</summary>
    public IFile CreateTemporary()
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

    private IFile Read(Func<IFile> read) => Check(() =>
    {
        try
        {
            return read();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(fault.Message);
        }
        catch (DecryptionException)
        {
            throw NotDecrypted(cipher!.KeyId);
        }
    });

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
        Span<byte> start = stackalloc byte[StartBytes];
        return file.CanSeek && LayerOf(start[..RandomAccess.Read(file.SafeFileHandle, start, 0)]) == Layer.None
            ? new RealFileSystem().Open(source, writable: false)
            : Copy(file);
    }

    private CommandException NotOneFile()
    {
        var merge = new MergeRequest(MergeRequest.DefaultOutput(cipher is not null), cipher, KeyFile: null);
        return new(
            $"{source} is not a file: get the newest state there with `{merge.Suggest(source, context)}`, or choose a "
            + $"file from `{ShellLine.Of(context.Called, ["snapshot", "list", source])}`")
        {
            Code = "not_found",
        };
    }

    private CommandException NoKey() => new(
        $"{Name} is encrypted{(KeyIdInName is { } id ? $" with the key {id}" : "")}: add --{BackupKeyFile.Flag} FILE");

    private CommandException NotDecrypted(string keyId) => new(KeyIdInName switch
    {
        null => $"cannot decrypt {Name}: its key is not {keyId}, or it is damaged; use the key that it was saved with, "
            + "or another copy. If gpg encrypted it, try `gpg --decrypt`",
        var named when named == keyId =>
            $"cannot decrypt {Name}: the key {keyId} is right, but the file is damaged; "
            + (IfDamaged?.Invoke() ?? "use another copy or backup"),
        var named => $"cannot decrypt {Name}: it needs the key {named}, but the given key is {keyId}",
    });

    private IFile Copy(Stream stored)
    {
        var copy = CreateTemporary();
        try
        {
            using var progress = new ProgressDisplay(context);
            Append(copy, stored, progress);
            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    private void Append(IFile copy, Stream stored, ProgressDisplay? progress)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(StepBytes);
        try
        {
            Decode(stored, LayersMax, Fill);
        }
        catch (StorageException fault)
        {
            throw NoTemporaryFile(fault);
        }
        catch (InvalidDataException fault)
        {
            throw new InvalidDataException("its gzip data is damaged", fault);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        void Fill(Stream content)
        {
            var download = stored as S3Download;
            var length = copy.Length;
            while (content.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) is > 0 and var read)
            {
                copy.Write(length, buffer.AsSpan(0, read));
                length += read;
                progress?.Report("reading", download?.ReceivedBytes ?? length, download?.TotalBytes);
            }
        }
    }

    // Detects each layer by its first bytes, because a pipe has no file extension.
    private void Decode(Stream stored, int layersLeft, Action<Stream> read)
    {
        var reader = PipeReader.Create(stored, new StreamPipeReaderOptions(bufferSize: StepBytes, leaveOpen: true));
        var start = reader.ReadAtLeastAsync(StartBytes).AsTask().GetAwaiter().GetResult().Buffer;
        var layer = layersLeft > 0 ? LayerOf(start.FirstSpan) : Layer.None;
        reader.AdvanceTo(start.Start);
        using var content = reader.AsStream();
        switch (layer)
        {
            case Layer.Gzip:
                using (var gzip = new GZipStream(content, CompressionMode.Decompress))
                {
                    Decode(gzip, layersLeft - 1, read);
                }

                break;
            case Layer.OpenPgp:
                (cipher ?? throw NoKey()).Decrypt(content, decrypted => Decode(decrypted, layersLeft - 1, read));
                break;
            case Layer.UnsupportedOpenPgp:
                throw new CommandException(
                    $"{Name} is encrypted to a public key or has ASCII armor: decrypt it with `gpg --decrypt` first");
            default:
                read(content);
                break;
        }
    }

    private static Layer LayerOf(ReadOnlySpan<byte> start) => start switch
    {
        [0x1f, 0x8b, ..] => Layer.Gzip,
        _ when OpenPgpCipher.IsMessage(start) => Layer.OpenPgp,
        _ when OpenPgpCipher.IsUnsupportedMessage(start) => Layer.UnsupportedOpenPgp,
        _ => Layer.None,
    };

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
