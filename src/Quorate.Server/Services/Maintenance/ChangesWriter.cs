using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>The revision that a merge would restore, and when the store last had nothing newer.</summary>
internal sealed record SavedChanges(long Revision, DateTimeOffset CurrentAt);

/// <summary>
/// Saves the changes since the newest backup in that backup's changes folder; see
/// docs/adr/0053-continuous-backups.md. A member continues only from the last file that it wrote and verified itself,
/// and only while the store is not compacted beyond that file. Otherwise it writes a base, which is a complete backup.
/// Any thread may read the properties, but only the backup thread calls the other members.
/// </summary>
internal sealed partial class ChangesWriter(
    BackupCatalog catalog, BackupOptions options, IHostedMember member, TimeProvider time, ILogger logger)
{
    // Between two bases it waits this multiple of the time that the first took.
    private const int BasePauseFactor = 10;

    // The folder is listed again after this many attempts, to notice files that someone has deleted.
    private const int SavesPerInspection = 6;

    // A base can fail after a long timeout, which says nothing about its cost.
    private static readonly TimeSpan FailedBasePauseMax = TimeSpan.FromMinutes(1);

    // This leaves time for a backup or a base, during which no increments are saved.
    private static readonly TimeSpan OverdueGrace = TimeSpan.FromMinutes(5);

    // The files that a merge of the last one needs from the folder.
    private readonly List<string> _chain = [];
    private readonly long _started = time.GetTimestamp();
    private ChainEnd? _last;
    private Term _term;
    private long _number;
    private TimeSpan _dueAt;
    private TimeSpan _baseAllowedAt;
    private int _savesSinceInspection;

    // The file of a failed attempt, which may exist all the same.
    private string? _unverified;
    private volatile SavedChanges? _saved;
    private volatile string? _error;
    private long _progressAt = time.GetTimestamp();
    private long _failures;
    private long _bases;

    public TimeSpan Interval => options.ChangesInterval;

    /// <summary>What a merge would restore at least; null on a standby member, and before the first backup.</summary>
    public SavedChanges? Saved => IsStandby || catalog.Latest is not { Name: var backup }
        ? null
        : _saved ?? new SavedChanges(backup.Revision, backup.TakenAt);

    /// <summary>Why the last attempt failed; null if it did not.</summary>
    public string? Error => _error;

    public long Failures => Interlocked.Read(ref _failures);

    public long Bases => Interlocked.Read(ref _bases);

    /// <summary>Whether this member should have saved the changes long ago.</summary>
    public bool IsOverdue => time.GetElapsedTime(Volatile.Read(ref _progressAt)) > (2 * Interval) + OverdueGrace;

    private bool IsStandby => catalog.Destination.IsLeftToLeaderBy(member);

    private TimeSpan Uptime => time.GetElapsedTime(_started);

    public TimeSpan AgeOf(SavedChanges saved) =>
        TimeSpan.FromTicks(Math.Max(0, (time.GetUtcNow() - saved.CurrentAt).Ticks));

    /// <summary>Forgets the last file if another member may have written to the same folder since.</summary>
    public void FollowLeadership()
    {
        var term = member.Raft.HardState.Term;
        if (IsStandby || (catalog.Destination.IsShared && term != _term))
        {
            _term = term;
            _last = null;
            _saved = null;
            _error = null;
            _dueAt = TimeSpan.Zero;
            Volatile.Write(ref _progressAt, time.GetTimestamp());
        }
    }

    /// <summary>Starts a chain at a scheduled backup, which has been read from <paramref name="source"/>.</summary>
    public void OnBackupSaved(BackupName name, OpenBackup source, DateTimeOffset openedAt)
    {
        _last = ChainEnd.Of(name.ToString(), name.ToString(), source);
        _chain.Clear();
        _number = 0;
        _dueAt = TimeSpan.Zero;
        OnCurrent(_last, openedAt);
    }

    /// <summary>Saves an increment or a base once per interval. A failure is reported, not thrown.</summary>
    /// <param name="open">Opens a linearizable view.</param>
    /// <param name="stopping">Cancels the save.</param>
    public void SaveIfDue(Func<OpenBackup> open, CancellationToken stopping)
    {
        if (IsStandby || Uptime < _dueAt || catalog.Latest is not { } backup)
        {
            return;
        }

        _dueAt = Uptime + Interval;
        try
        {
            Save(backup.Name.ToString(), open, stopping);
        }
        catch (Exception error) when (InvariantFaults.Find(error) is null)
        {
            // A base can leave out history that is unreadable.
            if (error is DamageException)
            {
                _last = null;
            }

            if (!IsStandby && !stopping.IsCancellationRequested)
            {
                OnFailed(error);
            }
        }
    }

    private void Save(string backup, Func<OpenBackup> open, CancellationToken stopping)
    {
        var folder = catalog.Destination.ChangesOf(backup);
        if (_last?.Backup != backup)
        {
            _last = null;
        }

        if (_last is null || _error is not null || ++_savesSinceInspection >= SavesPerInspection)
        {
            Inspect(folder, stopping);
        }

        var openedAt = time.GetUtcNow();
        using var source = open();
        if (_last?.AppliedIndex == source.AppliedIndex)
        {
            OnCurrent(_last, openedAt);
            return;
        }

        var parent = source.CompactRevision <= _last?.Revision ? _last : null;
        if (parent is null && Uptime < _baseAllowedAt)
        {
            _dueAt = _baseAllowedAt;
            return;
        }

        var name = new ChangesName(
            ++_number, openedAt, member.Raft.Self, source.Revision.Value, IsBase: parent is null, options.Gzip,
            options.Content.KeyId).ToString();
        _unverified = name;
        if (parent is null)
        {
            SaveBase(folder, name, source, stopping);
        }
        else
        {
            var pieces = folder.WhileWritableBy(member, source.ReadAfter(parent, stopping));
            catalog.WriteChanges(folder, name, pieces, stopping);
        }

        _unverified = null;
        _chain.Add(name);
        _last = ChainEnd.Of(backup, name, source);
        OnCurrent(_last, openedAt);
    }

    // Runs before a view is opened, so that a destination that is still unavailable costs the store nothing.
    private void Inspect(IBackupDestination folder, CancellationToken stopping)
    {
        var files = folder.List(stopping);
        var names = ChangesName.Of(files);
        _savesSinceInspection = 0;
        if (_last is not null && _chain.Except(files.Select(static file => file.Name)).FirstOrDefault() is { } missing)
        {
            LogMissing(logger, folder.PathOf(missing));
            _last = null;
            _saved = null;
        }
        else if (names is [.., var newest])
        {
            _saved ??= new SavedChanges(newest.Revision, newest.TakenAt);
        }

        _number = names.Select(static name => name.Number).Append(_number).Max();

        // Do not add files to a destination that accepts them, but cannot return them.
        if (files.FirstOrDefault(file => file.Name == _unverified) is { } left)
        {
            try
            {
                folder.Verify(left.Name, left.Bytes, stopping);
            }
            catch (InvalidDataException)
            {
                // No file continues it, and the next one supersedes it.
            }
        }

        _unverified = null;
    }

    private void SaveBase(IBackupDestination folder, string name, OpenBackup source, CancellationToken stopping)
    {
        var cause = _last is null
            ? "this member has no file of its own to continue, as after a restart or an election"
            : $"the store was compacted to revision {source.CompactRevision}, beyond the saved {_last.Revision}";
        var began = Uptime;
        var pauseMax = FailedBasePauseMax;
        try
        {
            catalog.DeleteBestEffort(() =>
                folder.DeleteUnfinished(static other => ChangesName.Parse(other) is not null, stopping));
            var pieces = folder.WhileWritableBy(member, source.Read(stopping));
            var bytes = catalog.WriteChanges(folder, name, pieces, stopping);
            pauseMax = TimeSpan.MaxValue;
            _chain.Clear();
            if (_saved?.Revision > source.Revision.Value)
            {
                LogRolledBack(logger, folder.PathOf(""), _saved.Revision, source.Revision.Value);
            }

            Interlocked.Increment(ref _bases);
            LogBase(logger, folder.PathOf(name), bytes, cause);
        }
        finally
        {
            var pause = BasePauseFactor * (Uptime - began);
            _baseAllowedAt = Uptime + (pause < pauseMax ? pause : pauseMax);
        }
    }

    private void OnCurrent(ChainEnd last, DateTimeOffset openedAt)
    {
        if (_error is not null)
        {
            LogResumed(logger, last.Revision.Value);
        }

        _error = null;
        _saved = new SavedChanges(last.Revision.Value, openedAt);
        Volatile.Write(ref _progressAt, time.GetTimestamp());
    }

    // Only the first failure in a row is logged, because attempts are seconds apart. The status has the latest reason.
    private void OnFailed(Exception error)
    {
        var reason = error.Message.TrimEnd('.');
        if (_error is null)
        {
            LogFailed(logger, BackupScheduler.IsExpected(error) ? null : error, reason, (long)Interval.TotalSeconds);
        }

        _error = reason;
        Interlocked.Increment(ref _failures);
    }

    [LoggerMessage(
        2276, LogLevel.Information, "Saved the base {Path} ({Bytes} bytes) instead of an increment, because {Cause}.")]
    private static partial void LogBase(ILogger logger, string path, long bytes, string cause);

    [LoggerMessage(2268, LogLevel.Warning, "{Path} is missing, so the changes after it cannot be merged.")]
    private static partial void LogMissing(ILogger logger, string path);

    [LoggerMessage(
        2269, LogLevel.Warning,
        "{Folder} has changes up to revision {Saved}, but the store is at {Revision}, as after a disk rollback. "
        + "To keep the lost writes, copy that folder and its backup elsewhere before retention deletes them.")]
    private static partial void LogRolledBack(ILogger logger, string folder, long saved, long revision);

    [LoggerMessage(2277, LogLevel.Error, "The continuous backup failed: {Reason}. Retrying every {Seconds} s.")]
    private static partial void LogFailed(ILogger logger, Exception? exception, string reason, long seconds);

    [LoggerMessage(2278, LogLevel.Information, "The continuous backup has resumed, and is at revision {Revision}.")]
    private static partial void LogResumed(ILogger logger, long revision);
}
