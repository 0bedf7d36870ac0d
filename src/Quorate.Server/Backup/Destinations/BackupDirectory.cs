using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>Backups in a directory. A file gets its name only after it has been synced and verified.</summary>
internal sealed class BackupDirectory(string path, BackupContent content) : IBackupDestination
{
    private const string PartialSuffix = ".partial";

    private volatile bool _mustCreate;
    private volatile bool _wasWritable;

    public bool IsShared => false;

    // A changes folder is created for its first file.
    private bool IsChanges { get; init; }

    // If the parent is gone too, its share may have been unmounted. That is an outage, and not an empty folder.
    private bool IsAbsentChanges => IsChanges && !Directory.Exists(path) && RequireParent();

    /// <summary>Validates the path, and tries to create the directory.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="dataDirectory">The node's data directory, which must not contain it.</param>
    /// <param name="content">Verifies the backups.</param>
    public static BackupDirectory Open(string path, string dataDirectory, BackupContent content)
    {
        path = Path.GetFullPath(path);
        var relative = Path.GetRelativePath(dataDirectory, path);
        if (!Path.IsPathRooted(relative) && relative.Split(Path.DirectorySeparatorChar)[0] != "..")
        {
            throw new IOException($"--backup-dir {path} must be outside the data directory");
        }

        // Only a wrong setting fails startup. Any other error may be an outage of a file share, and fails the backups.
        var directory = new BackupDirectory(path, content) { _mustCreate = true };
        _ = OptionalPath.TryCheck(() =>
        {
            for (var part = path; part is not null; part = Path.GetDirectoryName(part))
            {
                if (File.Exists(part) && new FileInfo(part).LinkTarget is null)
                {
                    throw new IOException($"cannot write to --backup-dir {path}: {part} is not a directory");
                }
            }

            try
            {
                directory.List(CancellationToken.None);
                directory.CheckWritable();
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or StorageException)
            {
                // The first backup attempt reports this.
            }
        });
        return directory;
    }

    public string PathOf(string name) => Path.Combine(path, name);

    public void CheckWritable()
    {
        if (!_wasWritable)
        {
            File.Create(PathOf(Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).Dispose();
            _wasWritable = true;
        }
    }

    public IBackupDestination ChangesOf(string backup) =>
        new BackupDirectory(PathOf(ChangesName.FolderOf(backup)), content) { IsChanges = true };

    public void RemoveLeftovers(CancellationToken cancellationToken)
    {
        DeleteUnfinished(static name => ChangesName.Parse(name) is not null, cancellationToken);
        if (Directory.Exists(path) && !Directory.EnumerateFileSystemEntries(path).Any())
        {
            Directory.Delete(path);
        }
    }

    public IReadOnlyList<StoredFile> List(CancellationToken cancellationToken)
    {
        if (IsAbsentChanges)
        {
            return [];
        }

        // A directory that disappears later is not created again, because its share may have been unmounted.
        if (_mustCreate)
        {
            new RealFileSystem().CreateDirectory(path);
            _mustCreate = false;
        }

        // Check file.Exists, because another member that shares the directory may delete a file during the listing.
        return
        [
            .. from file in new DirectoryInfo(path).EnumerateFiles()
               where file.Exists && !file.Name.EndsWith(PartialSuffix, StringComparison.Ordinal)
               select new StoredFile(file.Name, file.Length, file.LastWriteTimeUtc),
        ];
    }

    public IReadOnlyList<string> ListFolders(CancellationToken cancellationToken) =>
        [.. new DirectoryInfo(path).EnumerateDirectories().Select(static folder => folder.Name)];

    public long Save(string name, Action<Stream> write, Func<long> expectedBytes, CancellationToken cancellationToken)
    {
        if (IsAbsentChanges)
        {
            new RealFileSystem().CreateDirectory(path);
        }

        var partial = PathOf($".{name}{PartialSuffix}");
        try
        {
            Write(partial, write);
            VerifyFile(partial, name, cancellationToken);
            File.Move(partial, PathOf(name), overwrite: true);
            DiskSync.Directory(path);
            return new FileInfo(PathOf(name)).Length;
        }
        finally
        {
            File.Delete(partial);
        }
    }

    public void Verify(string name, long bytes, CancellationToken cancellationToken) =>
        VerifyFile(PathOf(name), name, cancellationToken);

    public void Delete(string name, CancellationToken cancellationToken) => File.Delete(PathOf(name));

    public void DeleteUnfinished(Func<string, bool> isAbandoned, CancellationToken cancellationToken)
    {
        foreach (var file in IsAbsentChanges ? [] : new DirectoryInfo(path).GetFiles($".?*{PartialSuffix}"))
        {
            if (isAbandoned(file.Name[..^PartialSuffix.Length].TrimStart('.')))
            {
                file.Delete();
            }
        }
    }

    public void Dispose()
    {
    }

    private static void Write(string partial, Action<Stream> write)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(partial, options);
        write(new SyncingStream(file));
        DiskSync.File(file);
    }

    private bool RequireParent() => Path.GetDirectoryName(path) is var parent && Directory.Exists(parent)
        ? true
        : throw new DirectoryNotFoundException($"the directory {parent} does not exist");

    private void VerifyFile(string location, string name, CancellationToken cancellationToken)
    {
        using var stored = File.OpenRead(location);
        content.Verify(name, stored, cancellationToken);
        if (content.IsRaw(name) && ChangesName.Parse(name) is not { IsBase: false })
        {
            // Opening the backup validates every page, which needs a file with random access.
            using var file = new RealFileSystem().Open(location, writable: false);
            _ = new BackupFile(file, BackupChecks.None, cancellationToken);
        }
    }
}
