using Quorate.Storage;

namespace Quorate.Server;

/// <summary>Backups in a directory. A file gets its name only after it has been synced and verified.</summary>
internal sealed class BackupDirectory(string path) : IBackupDestination
{
    private const string PartialSuffix = ".partial";

    public bool IsShared => false;

    /// <summary>Creates the directory if necessary, and checks that it is writable.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="dataDirectory">The node's data directory, which must not contain it.</param>
    public static BackupDirectory Open(string path, string dataDirectory)
    {
        path = Path.GetFullPath(path);
        var relative = Path.GetRelativePath(dataDirectory, path);
        if (!Path.IsPathRooted(relative) && relative.Split(Path.DirectorySeparatorChar)[0] != "..")
        {
            throw new IOException($"--backup-dir {path} must be outside the data directory");
        }

        try
        {
            new RealFileSystem().CreateDirectory(path);
            File.Create(Path.Combine(path, Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).Dispose();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or StorageException)
        {
            throw new IOException($"cannot write to --backup-dir {path}: {error.Message}", error);
        }

        return new BackupDirectory(path);
    }

    public string PathOf(string name) => Path.Combine(path, name);

    // Checks file.Exists, because another member that shares the directory may delete a file during the listing.
    public IReadOnlyList<StoredFile> List(CancellationToken cancellationToken) =>
    [
        .. from file in new DirectoryInfo(path).EnumerateFiles()
           where file.Exists && !file.Name.EndsWith(PartialSuffix, StringComparison.Ordinal)
           select new StoredFile(file.Name, file.Length, file.LastWriteTimeUtc),
    ];

    public long Save(string name, Action<Stream> write, Func<long> expectedBytes, CancellationToken cancellationToken)
    {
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
        foreach (var file in new DirectoryInfo(path).GetFiles($".quorate-*{PartialSuffix}"))
        {
            if (isAbandoned(file.Name[1..^PartialSuffix.Length]))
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

    private static void VerifyFile(string location, string name, CancellationToken cancellationToken)
    {
        using var stored = File.OpenRead(location);
        BackupContent.Verify(name, stored, cancellationToken);
        if (!BackupContent.IsGzip(name))
        {
            // Opening the backup validates every page, which needs a file with random access.
            using var file = new RealFileSystem().Open(location, writable: false);
            _ = new BackupFile(file, cancellationToken);
        }
    }
}
