using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>
/// Adds scheduled backups to a destination and deletes old ones. It never deletes a backup that was written from a data
/// directory outside the current cluster. Its methods block, and only one may run at a time.
/// </summary>
/// <param name="destination">Where the backups are.</param>
/// <param name="space">Decides which backups to delete to free disk space; null for a remote destination.</param>
/// <param name="options">The schedule and retention.</param>
/// <param name="logger">Logs saved and deleted backups, and failed cleanups.</param>
internal sealed partial class BackupCatalog(
    IBackupDestination destination, BackupSpace? space, BackupOptions options, ILogger logger)
{
    private const long MeasureEveryBytes = 1 << 20;

    // A changes folder can have thousands of files. Deleting them all at once would delay the next increments.
    private const int DeletesPerStep = 20;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);

    // The files of failed saves, with their listed sizes. A save can fail after its file has appeared, for example
    // while it is read back. Such a file neither counts as a backup nor is deleted until it has been verified.
    private readonly Dictionary<string, long> _unverified = [];
    private readonly HashSet<string> _damaged = [];

    // The size that each backup had when it was saved or first listed.
    private readonly Dictionary<string, long> _sizes = [];
    private readonly HashSet<string> _resized = [];
    private volatile BackupHistory _history = new([]);

    // Deletes the expired backups as it is advanced.
    private IEnumerator<string>? _expiry;

    public IBackupDestination Destination => destination;

    /// <summary>The last good backup. Any thread may read it.</summary>
    public SavedBackup? Latest => _history.Latest;

    /// <summary>The number of failed saves whose files may still exist.</summary>
    public int Unverified => _unverified.Count + _damaged.Count;

    /// <summary>Returns null if backups are off. An unavailable destination does not fail startup.</summary>
    /// <exception cref="IOException">The path of a local directory is invalid.</exception>
    public static BackupCatalog? Open(BackupOptions options, MemberOptions settings, ILogger logger) => options switch
    {
        { OpenRemote: { } open } => new(open(), space: null, options, logger),
        { Directory: { } path } => OpenDirectory(path, options, settings, logger),
        _ => null,
    };

    /// <summary>Reloads the list of backups from the destination, and deletes the damaged ones.</summary>
    /// <returns>The names of all scheduled backups there, whichever cluster wrote them.</returns>
    public List<BackupName> Refresh(MemberStatus status, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var files = destination.List(cancellationToken);

        // Forget the unverified and damaged files that are gone, and update the sizes of the unverified ones.
        var unverified = files.Where(file => _unverified.ContainsKey(file.Name)).ToList();
        _unverified.Clear();
        unverified.ForEach(file => _unverified[file.Name] = file.Bytes);
        _damaged.IntersectWith(files.Select(static file => file.Name));
        CompareSizes(files);

        // Ignore backups that are dated far in the future. They come from a wrong clock, and would postpone new
        // backups.
        _history = new BackupHistory(
            from file in files
            let name = BackupName.Parse(file.Name)
            where name is not null && IsOwn(name, status) && name.TakenAt <= now + options.Interval
                && !_unverified.ContainsKey(file.Name) && !_damaged.Contains(file.Name) && !_resized.Contains(file.Name)
            select new SavedBackup(name, file.Bytes));
        foreach (var name in _damaged)
        {
            DeleteBestEffort(() => destination.Delete(name, cancellationToken));
        }

        return [.. files.Select(static file => BackupName.Parse(file.Name)).OfType<BackupName>()];
    }

    /// <summary>
    /// Saves a backup. Only after that succeeds, deletes the old backups that exceed the retention limit.
    /// <c>onSaved</c> runs in between.
    /// </summary>
    /// <returns>The new backup.</returns>
    public SavedBackup Save(
        MemberStatus status, DateTimeOffset now, long revision, IEnumerable<(byte[] Bytes, long Remaining)> pieces,
        Action<SavedBackup>? onSaved, CancellationToken cancellationToken)
    {
        DeleteBestEffort(() => destination.DeleteUnfinished(IsAbandoned, cancellationToken));
        var name = new BackupName(
            status.Raft.Self, (uint)status.DirectoryId, now, revision, options.Gzip, options.Content.KeyId);
        var file = name.ToString();

        // If the save throws, the file may exist all the same. Refresh then finds its size.
        _unverified[file] = 0;
        var saved = AddVerified(name, Write(destination, file, pieces, MakeSpace, cancellationToken));
        LogSaved(logger, destination.PathOf(file), revision, saved.Bytes);
        onSaved?.Invoke(saved);
        VerifyFailedSaves(cancellationToken);

        // The new backup is not the latest if another member's clock is ahead, but only it is known to be readable.
        var expired = _history.Beyond(options.Keep, options.KeepDaily, options.KeepWeekly);
        var reason = $"the retention is --backup-keep {options.Keep}, --backup-keep-daily {options.KeepDaily} and "
            + $"--backup-keep-weekly {options.KeepWeekly}";
        _expiry = Delete([.. expired.Where(backup => backup != saved)], reason, cancellationToken).GetEnumerator();
        DeleteExpired();
        return saved;

        void MakeSpace(long bytes) => Evict(space?.PlanFor(bytes, _history) ?? [], cancellationToken);

        bool IsAbandoned(string unfinished) => BackupName.Parse(unfinished) is { } other
            && (other.Member == status.Raft.Self || IsOwn(other, status) || now - other.TakenAt > AbandonedAfter);
    }

    /// <summary>
    /// Stores and verifies a base or an increment, and returns its size. It deletes no backup for that, and leaves disk
    /// space for the next one, because the newest changes folder cannot be deleted until then.
    /// </summary>
    public long WriteChanges(
        IBackupDestination folder, string file, IEnumerable<(byte[] Bytes, long Remaining)> pieces,
        CancellationToken cancellationToken) => Write(
        folder, file, pieces, bytes => space?.PlanFor(bytes + (Latest?.Bytes ?? 0), new BackupHistory([])),
        cancellationToken);

    /// <summary>Continues to delete the backups that the last save found expired. A failure ends that.</summary>
    public void DeleteExpired() => DeleteBestEffort(() =>
    {
        for (var count = 0; count < DeletesPerStep && _expiry is not null; count++)
        {
            if (!_expiry.MoveNext())
            {
                _expiry = null;
            }
        }
    });

    /// <summary>Deletes old backups if they share a disk with the data directory and it needs the space.</summary>
    public void YieldSpace(CancellationToken cancellationToken) =>
        Evict(space?.PlanForData(_history) ?? [], cancellationToken);

    /// <summary>Logs a failed delete: a bucket may forbid deletes on purpose, which must not stop backups.</summary>
    public void DeleteBestEffort(Action delete)
    {
        try
        {
            delete();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            LogNotPruned(logger, error.Message.TrimEnd('.'));
        }
    }

    private static BackupCatalog OpenDirectory(
        string path, BackupOptions options, MemberOptions settings, ILogger logger)
    {
        var directory = BackupDirectory.Open(path, settings.DataDirectory, options.Content);
        var space = new BackupSpace(path, settings.DataDirectory, settings.DiskReserveBytes, DiskRoom.Measure)
        {
            MeasureChanges = backup =>
                directory.ChangesOf(backup.Name.ToString()).List(CancellationToken.None).Sum(static file => file.Bytes),
        };
        return new(directory, space, options, logger);
    }

    private bool IsOwn(BackupName name, MemberStatus status) => name.IsFrom(status.Raft.Self, status.DirectoryId)
        || (destination.IsShared && status.Members.Any(member => name.IsFrom(member.Id, member.Directory)));

    // A backup whose size has changed no longer counts, so a new one takes its place. It is not deleted.
    private void CompareSizes(IReadOnlyList<StoredFile> files)
    {
        var listed = files.Where(file => BackupName.Parse(file.Name) is not null && !_unverified.ContainsKey(file.Name))
            .DistinctBy(static file => file.Name).ToDictionary(static file => file.Name, static file => file.Bytes);
        _sizes.Keys.Except(listed.Keys).ToList().ForEach(name => _sizes.Remove(name));
        _resized.IntersectWith(listed.Keys);
        foreach (var (name, bytes) in listed)
        {
            if (_sizes.TryAdd(name, bytes) || _sizes[name] == bytes)
            {
                _resized.Remove(name);
            }
            else if (_resized.Add(name))
            {
                LogResized(logger, destination.PathOf(name), bytes, _sizes[name]);
            }
        }
    }

    private SavedBackup AddVerified(BackupName name, long bytes)
    {
        var backup = new SavedBackup(name, bytes);
        _unverified.Remove(name.ToString());
        _sizes[name.ToString()] = bytes;
        _history = _history.With(backup);
        return backup;
    }

    // Runs after a backup was read back correctly, which shows that the destination's responses can be trusted.
    private void VerifyFailedSaves(CancellationToken cancellationToken)
    {
        foreach (var (file, bytes) in _unverified.ToArray())
        {
            try
            {
                destination.Verify(file, bytes, cancellationToken);
                AddVerified(BackupName.Parse(file)!, bytes);
            }
            catch (InvalidDataException)
            {
                _unverified.Remove(file);
                _damaged.Add(file);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The file stays unverified, and is checked again after the next backup.
                LogNotPruned(logger, error.Message.TrimEnd('.'));
            }
        }
    }

    private long Write(
        IBackupDestination folder, string file, IEnumerable<(byte[] Bytes, long Remaining)> pieces,
        Action<long> requireSpace, CancellationToken cancellationToken)
    {
        var expectedBytes = 0L;
        var measured = pieces.Select(piece =>
        {
            expectedBytes = Math.Max(expectedBytes, piece.Bytes.Length + piece.Remaining);
            return piece;
        });
        return folder.Save(
            file,
            target => options.Content.Write(file, target, content => Copy(measured, content, requireSpace)),
            () => expectedBytes, cancellationToken);
    }

    // Checks the free disk space repeatedly while copying, because this node and other members also write to the disk.
    private void Copy(IEnumerable<(byte[] Bytes, long Remaining)> pieces, Stream target, Action<long> requireSpace)
    {
        // Start at the threshold, so that the first check comes before the first write.
        var unmeasured = MeasureEveryBytes;
        foreach (var (bytes, remaining) in pieces)
        {
            unmeasured += bytes.Length;
            if (unmeasured >= MeasureEveryBytes)
            {
                // The final size of a gzip backup is unknown. For such a backup, require only enough space to keep
                // writing until free space is next measured.
                var needed = bytes.Length + (options.Gzip ? Math.Min(remaining, MeasureEveryBytes) : remaining);
                requireSpace(needed);
                unmeasured = 0;
            }

            target.Write(bytes);
        }
    }

    private void Evict(IReadOnlyList<SavedBackup> backups, CancellationToken cancellationToken)
    {
        if (backups.Count > 0)
        {
            _ = Delete(backups, "the disk is filling up", cancellationToken).Count();
            LogEvicted(logger, backups.Count);
        }
    }

    // Deletes each backup after its changes, and yields each file of those. The newest goes first, so that the files
    // that remain can still be merged.
    private IEnumerable<string> Delete(
        IReadOnlyList<SavedBackup> backups, string reason, CancellationToken cancellationToken)
    {
        foreach (var backup in backups)
        {
            var file = backup.Name.ToString();
            var changes = destination.ChangesOf(file);
            var names = _history.SharesChanges(backup) ? [] : ListChanges(changes, cancellationToken);
            foreach (var name in names.OrderDescending(ChangesName.Order))
            {
                changes.Delete(name.ToString(), cancellationToken);
                yield return name.ToString();
            }

            if (!destination.IsShared || names.Count > 0 || options.ChangesInterval > TimeSpan.Zero)
            {
                DeleteBestEffort(() => changes.RemoveLeftovers(cancellationToken));
            }

            destination.Delete(file, cancellationToken);
            _history = _history.Without(backup);
            LogDeleted(logger, destination.PathOf(file), reason);
        }
    }

    private List<ChangesName> ListChanges(IBackupDestination changes, CancellationToken cancellationToken)
    {
        try
        {
            return ChangesName.Of(changes.List(cancellationToken));
        }
        catch (IOException) when (options.ChangesInterval == TimeSpan.Zero && destination.IsShared)
        {
            // A bucket's policy may allow listing only the prefix itself, which is enough without continuous backups.
            return [];
        }
    }

    [LoggerMessage(2270, LogLevel.Information, "Saved the backup {Path} (revision {Revision}, {Bytes} bytes).")]
    private static partial void LogSaved(ILogger logger, string path, long revision, long bytes);

    [LoggerMessage(2275, LogLevel.Information, "Deleted the backup {Path}, because {Reason}.")]
    private static partial void LogDeleted(ILogger logger, string path, string reason);

    [LoggerMessage(
        2261, LogLevel.Warning, "The backup {Path} has {Bytes} bytes instead of {Expected}, so it no longer counts.")]
    private static partial void LogResized(ILogger logger, string path, long bytes, long expected);

    [LoggerMessage(2272, LogLevel.Warning, "Failed to delete old or unfinished backups: {Reason}.")]
    private static partial void LogNotPruned(ILogger logger, string reason);

    [LoggerMessage(
        2273, LogLevel.Warning,
        "Deleted {Count} of the oldest backups early, because they share a disk with the data and it is filling up. "
        + "Move --backup-dir to another disk or to S3, or lower --backup-keep.")]
    private static partial void LogEvicted(ILogger logger, int count);
}
