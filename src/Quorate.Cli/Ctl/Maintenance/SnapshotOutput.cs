using Quorate.Cli.Encryption;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.S3;
using Quorate.Server;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary>
/// Where <c>snapshot save</c> writes. A file or an S3 object is replaced only by a complete one. Pipes and devices are
/// written in place, and links are followed.
/// </summary>
internal sealed class SnapshotOutput : IDisposable
{
    private const int LinksMax = 40;

    private readonly CliContext _context;
    private readonly BackupContent _content;
    private readonly string _name;
    private readonly string _path = "";
    private readonly S3Url? _url;
    private readonly FileStream? _pipe;

    /// <summary>Opens the output. For a named pipe, this waits for a reader.</summary>
    public SnapshotOutput(string name, IBackupCipher? cipher, CliContext context)
    {
        (_name, _context) = (name, context);
        _content = new BackupContent(cipher);
        if (BackupUrl.IsUrl(name))
        {
            _url = S3Url.Parse(name) is { Name.Length: > 0 } url
                ? url
                : throw CommandException.Usage($"name the object to create, such as {name.TrimEnd('/')}/backup.db");
            BackupKeyOption.CheckName(_url.ToString(), cipher);
            return;
        }

        _path = name == "-" ? name : FollowLinks(HomePath.Expand(name, context.Environment));
        IsStandardOutput = _path is "-" or "/dev/stdout" or "/dev/fd/1" or "/proc/self/fd/1";
        if (IsStandardOutput && context.OutputIsTerminal)
        {
            throw CommandException.Usage("a snapshot is binary: redirect standard output to a file or a pipe");
        }

        _pipe = IsStandardOutput ? null : OpenIfPipe(new FileInfo(_path));

        // A pipe or a device needs no suffix, because its name is often not the user's choice.
        if (!IsStream || BackupContent.IsEncrypted(name))
        {
            BackupKeyOption.CheckName(name, cipher);
        }
    }

    public bool IsStandardOutput { get; }

    /// <inheritdoc cref="BackupContent.KeyId"/>
    public string? KeyId => _content.KeyId;

    /// <summary>Whether the output is a stream, such as a pipe, where a partial write cannot be undone.</summary>
    public bool IsStream => IsStandardOutput || _pipe is not null;

    /// <summary>Blocks until the content is written.</summary>
    public void Write(Action<Stream> write, Func<long> expectedBytes, CancellationToken cancellationToken)
    {
        if (_url is not null)
        {
            using var bucket = new S3Destination(_url.Parent, S3Settings.Read(_context.Environment))
            {
                Content = _content,
            };
            bucket.Save(
                _url.Name, target => _content.Write(_url.Name, target, write), expectedBytes, cancellationToken);
            DeleteEarlierAttempts(bucket, _url.Name, cancellationToken);
        }
        else if (IsStream)
        {
            _content.Write(_name, _pipe ?? (Stream)new StandardOutput(_context), write);
        }
        else
        {
            DurableFile.ReplaceAsync(_path, file =>
            {
                _content.Write(_name, file, write);
                return Task.CompletedTask;
            }).GetAwaiter().GetResult();
        }
    }

    public void Dispose() => _pipe?.Dispose();

    private static void DeleteEarlierAttempts(S3Destination bucket, string name, CancellationToken cancellationToken)
    {
        try
        {
            bucket.DeleteUnfinished(other => other == name, cancellationToken);
        }
        catch (Exception fault) when (fault is IOException or OperationCanceledException)
        {
            // Only the cleanup of unfinished S3 uploads failed, perhaps because the credentials do not allow listing
            // them. Ignore that, because the snapshot itself is saved.
        }
    }

    // Follows symbolic links, but stops at /dev/fd/N and the like, whose target (such as pipe:[7]) is not a path.
    private static string FollowLinks(string path)
    {
        var file = new FileInfo(path);
        for (var links = 0; !IsDevice(file) && file.LinkTarget is { } target; links++)
        {
            file = links < LinksMax
                ? new FileInfo(Path.Combine(file.DirectoryName!, target))
                : throw new IOException("too many levels of symbolic links");
        }

        return file.FullName;
    }

    private static bool IsDevice(FileInfo file) => file.DirectoryName?.Split('/') is
        ["", "dev"] or ["", "dev", "fd" or "pts"] or ["", "proc", _, "fd"];

    // Opens the file if it is a named pipe or a device, and otherwise returns null. .NET does not report file types, so
    // an empty file that cannot seek is treated as a pipe.
    private static FileStream? OpenIfPipe(FileInfo file)
    {
        if (!file.Exists || (file.Length > 0 && !IsDevice(file)))
        {
            return null;
        }

        var stream = new FileStream(file.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        if (IsDevice(file) || !stream.CanSeek)
        {
            return stream;
        }

        stream.Dispose();
        return null;
    }

    // Wraps standard output so that writing to a broken pipe throws. .NET would ignore that error.
    private sealed class StandardOutput(CliContext context) : SequentialStream(FileAccess.Write)
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (context.IsOutputClosed())
            {
                throw new IOException("the reader closed the pipe");
            }

            context.RawOut.Write(buffer);
            context.RawOut.Flush();
        }
    }
}
