using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>A backup in a <see cref="BackupDirectory"/>. It got its name only after it was verified.</summary>
internal sealed record SavedBackup(string Path, DateTimeOffset TakenAt, long Revision, long Bytes);

/// <summary>
/// The directory of scheduled backups. Members may share one: each touches only the files with its own id in their
/// names. File operations throw <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
/// </summary>
internal sealed partial class BackupDirectory
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    // One large fsync at the end would delay those of the WAL, if they share a disk.
    private const long SyncEveryBytes = 1 << 20;

    private readonly string _path;
    private readonly long _reserveBytes;

    private BackupDirectory(string path, long reserveBytes) => (_path, _reserveBytes) = (path, reserveBytes);

    /// <summary>Creates the directory if necessary, and checks that it is writable.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="dataDirectory">The node's data directory, which must not contain it.</param>
    /// <param name="reserveBytes">The free space that a backup must leave on its disk.</param>
    public static BackupDirectory Open(string path, string dataDirectory, long reserveBytes)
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

        return new BackupDirectory(path, reserveBytes);
    }

    /// <summary>A member's backups, by descending revision and time.</summary>
    public List<SavedBackup> List(NodeId member) =>
    [
        .. new DirectoryInfo(_path).EnumerateFiles($"{PrefixOf(member)}*").Select(Parse).OfType<SavedBackup>()
            .OrderByDescending(static backup => (backup.Revision, backup.TakenAt)),
    ];

    /// <summary>Writes, syncs and verifies a backup, and only then gives it its name.</summary>
    /// <exception cref="InvalidDataException">The file did not read back correctly.</exception>
    public SavedBackup Save(
        NodeId member, DateTimeOffset now, long revision, IEnumerable<(byte[] Bytes, long Remaining)> pieces,
        CancellationToken cancellationToken)
    {
        var partial = Path.Combine(_path, $".{PrefixOf(member)}partial");
        var time = now.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);
        var path = Path.Combine(_path, $"{PrefixOf(member)}{time}-r{revision}.db");
        try
        {
            // A crash may have left one.
            File.Delete(partial);
            var bytes = Write(partial, pieces);
            using (var file = new RealFileSystem().Open(partial, writable: false))
            {
                new BackupFile(file, cancellationToken)
                    .VerifyDigest(_ => cancellationToken.ThrowIfCancellationRequested());
            }

            File.Move(partial, path, overwrite: true);
            DiskSync.Directory(_path);
            return new SavedBackup(path, now, revision, bytes);
        }
        finally
        {
            File.Delete(partial);
        }
    }

    /// <summary>
    /// Deletes all but the newest backups. Those with a higher revision than the latest are neither counted nor
    /// deleted: they predate a restore or a loss of data, and may be the only copies.
    /// </summary>
    public void Prune(NodeId member, SavedBackup latest, int keep)
    {
        var older = List(member).Where(backup => backup.Revision <= latest.Revision && backup.Path != latest.Path);
        foreach (var backup in older.Skip(keep - 1))
        {
            File.Delete(backup.Path);
        }
    }

    private static string PrefixOf(NodeId member) => $"quorate-{member.Value:x16}-";

    private static SavedBackup? Parse(FileInfo file) =>
        NamePattern().Match(file.Name) is { Success: true, Groups: var parts }
        && DateTimeOffset.TryParseExact(
            parts[1].Value, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && long.TryParse(parts[2].Value, CultureInfo.InvariantCulture, out var revision)
            ? new SavedBackup(file.FullName, time, revision, file.Length)
            : null;

    [GeneratedRegex(@"^quorate-[0-9a-f]{16}-(\w+)-r([0-9]+)\.db\z")]
    private static partial Regex NamePattern();

    private long Write(string path, IEnumerable<(byte[] Bytes, long Remaining)> pieces)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(path, options);
        var synced = 0L;
        foreach (var (bytes, remaining) in pieces)
        {
            if (file.Position == 0)
            {
                RequireSpace(bytes.Length + remaining);
            }

            file.Write(bytes);
            if (file.Position - synced >= SyncEveryBytes)
            {
                DiskSync.File(file);
                synced = file.Position;
            }
        }

        DiskSync.File(file);
        return file.Position;
    }

    // If the disk is also that of the data, using its reserve would stop all puts.
    private void RequireSpace(long bytes)
    {
        if (DiskRoom.Measure(_path) is { } disk && bytes + disk.Reserve(_reserveBytes) is var needed
            && disk.FreeBytes < needed)
        {
            throw new IOException(
                $"{_path} has {disk.FreeBytes >> 20} MiB free, but the backup and --disk-reserve-bytes need "
                + $"{(needed >> 20) + 1} MiB; free some space, or lower --backup-keep and delete old backups");
        }
    }
}
