using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>The revision that a merge would restore, and when the store last had nothing newer.</summary>
internal sealed record SavedChanges(long Revision, DateTimeOffset CurrentAt);

/// <summary>
/// Saves the changes since the newest backup in that backup's changes folder; see
/// docs/adr/0053-continuous-backups.md. A member continues only from the last file that it wrote and verified itself,
/// and only while the store is not compacted beyond that file. Otherwise it writes a base, which is a complete backup.
/// It has its own thread and connection, so increments continue while a backup is written. Thread-safe.
/// </summary>
internal sealed partial class ChangesWriter(
    BackupCatalog catalog, BackupOptions options, IHostedMember member, IBackupViews views, TimeProvider time,
    ILogger logger) : IDisposable
{
    // Between two bases it waits this multiple of the time that the first took.
    private const int BasePauseFactor = 10;

    // The folder is listed again after this many attempts, to notice files that were deleted or cut.
    private const int SavesPerInspection = 6;

    // A base can fail after a long timeout, which says nothing about its cost.
    private static readonly TimeSpan FailedBasePauseMax = TimeSpan.FromMinutes(1);

    // This leaves time for a base, during which no increments are saved.
    private static readonly TimeSpan OverdueGrace = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan HeldBaseRetry = TimeSpan.FromSeconds(1);

    // Held during a save, and guards the fields that are not read by the properties.
    private readonly Lock _gate = new();
    private readonly IBackupDestination _destination = options.OpenRemote?.Invoke() ?? catalog.Destination;
    private readonly long _started = time.GetTimestamp();
    private ChainEnd? _last;
    private Term _term;
    private long _number;
    private TimeSpan _dueAt;
    private TimeSpan _baseAllowedAt;
    private int _savesSinceInspection;

    // Whether the files in the folder are known not to merge, so that none of them counts as saved.
    private bool _isBroken;
    private volatile bool _holdsBackBases;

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

    /// <summary>Runs on its own thread until it is cancelled.</summary>
    public Task RunAsync(CancellationToken stopping) => BackupThread.Start("quorate-changes", () =>
    {
        while (!stopping.IsCancellationRequested)
        {
            lock (_gate)
            {
                SaveIfDue(stopping);
            }

            BackupThread.WaitForTick(time, stopping);
        }
    });

    /// <summary>Starts no base until the result is disposed, because a backup may be about to replace it.</summary>
    public IDisposable HoldBackBases() => new BaseHold(this);

    /// <summary>
    /// Starts a chain at a scheduled backup, which has been read from <paramref name="source"/>. It saves the changes
    /// since then at once, because retention may next delete the earlier folder that has them.
    /// </summary>
    public void StartChain(
        SavedBackup backup, OpenBackup source, DateTimeOffset openedAt, Term term, CancellationToken stopping)
    {
        lock (_gate)
        {
            var name = backup.Name.ToString();
            _last = ChainEnd.Of(name, name, backup.Bytes, source);
            (_term, _number, _dueAt) = (term, 0, TimeSpan.Zero);
            _holdsBackBases = false;
            OnCurrent(_last, openedAt);
            SaveIfDue(stopping);
        }
    }

    public void Dispose() => _destination.Dispose();

    // Forgets the last file if another member may have written to the same folder since.
    private void FollowLeadership()
    {
        var term = member.Raft.HardState.Term;
        if (IsStandby || (_destination.IsShared && term != _term))
        {
            _term = term;
            _last = null;
            _saved = null;
            _error = null;
            _isBroken = false;
            _dueAt = TimeSpan.Zero;
            Volatile.Write(ref _progressAt, time.GetTimestamp());
        }
    }

    // Saves an increment or a base once per interval. A failure is reported, not thrown.
    private void SaveIfDue(CancellationToken stopping)
    {
        FollowLeadership();
        if (IsStandby || Uptime < _dueAt || catalog.Latest is not { } backup)
        {
            return;
        }

        _dueAt = Uptime + Interval;
        try
        {
            Save(backup.Name.ToString(), stopping);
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

    private void Save(string backup, CancellationToken stopping)
    {
        if (_last?.Backup != backup)
        {
            _last = null;
        }

        if (_last is null || _error is not null || ++_savesSinceInspection >= SavesPerInspection)
        {
            Inspect(backup, stopping);
        }

        var openedAt = time.GetUtcNow();
        using var source = views.OpenCurrent(stopping);
        if (_last?.AppliedIndex == source.AppliedIndex)
        {
            OnCurrent(_last, openedAt);
        }
        else if (ParentFor(source) is { } parent)
        {
            SaveFile(backup, source, parent, openedAt, stopping);
        }
        else if (Uptime < _baseAllowedAt || _holdsBackBases)
        {
            _dueAt = _holdsBackBases ? Uptime + HeldBaseRetry : _baseAllowedAt;
        }
        else
        {
            SaveBase(backup, source, openedAt, stopping);
        }
    }

    private ChainEnd? ParentFor(OpenBackup source) => source.CompactRevision <= _last?.Revision ? _last : null;

    // Saves an increment, or a base if there is no parent.
    private ChainEnd SaveFile(
        string backup, OpenBackup source, ChainEnd? parent, DateTimeOffset currentAt, CancellationToken stopping,
        bool isLast = false)
    {
        var name = new ChangesName(
            ++_number, currentAt, member.Raft.Self, source.Revision.Value, IsBase: parent is null, options.Gzip,
            options.Content.KeyId).ToString();
        var folder = _destination.ChangesOf(backup);
        var pieces = parent is null ? source.Read(stopping) : source.ReadAfter(parent, stopping);
        _unverified = name;
        var bytes = catalog.WriteChanges(
            folder, name, isLast ? pieces : folder.WhileWritableBy(member, pieces), stopping);
        _unverified = null;
        _last = ChainEnd.Of(backup, name, bytes, source, parent);
        OnCurrent(_last, currentAt);
        return _last;
    }

    // Runs before a view is opened, so that a destination that is still unavailable costs the store nothing.
    private void Inspect(string backup, CancellationToken stopping)
    {
        var folder = _destination.ChangesOf(backup);
        var files = folder.List(stopping);
        var names = ChangesName.Of(files);
        _savesSinceInspection = 0;
        var backups = _last is { NeedsBackup: true } ? _destination.List(stopping) : [];
        if (_last?.FindBreak(files.Concat(backups)) is var (name, fault))
        {
            var path = name == backup ? _destination.PathOf(name) : folder.PathOf(name);
            LogBroken(logger, path, fault);
            (_last, _saved, _isBroken) = (null, null, true);
            _error = $"{path} {fault}";
        }
        else if (!_isBroken && names is [.., var newest])
        {
            _saved ??= new SavedChanges(newest.Revision, newest.TakenAt);
        }

        _number = names.Select(static one => one.Number).Append(_number).Max();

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

    private void SaveBase(string backup, OpenBackup source, DateTimeOffset openedAt, CancellationToken stopping)
    {
        var cause = _last is null
            ? "this member has no file of its own to continue, as after a restart or an election"
            : $"the store was compacted to revision {source.CompactRevision}, beyond the saved {_last.Revision}";
        var folder = _destination.ChangesOf(backup);
        var (began, savedBefore) = (Uptime, _saved?.Revision);
        var pauseMax = FailedBasePauseMax;
        try
        {
            catalog.DeleteBestEffort(() =>
                folder.DeleteUnfinished(static other => ChangesName.Parse(other) is not null, stopping));
            var (name, bytes) = SaveFile(backup, source, parent: null, openedAt, stopping).Needs[0];
            pauseMax = TimeSpan.MaxValue;
            if (savedBefore > source.Revision.Value)
            {
                LogRolledBack(logger, folder.PathOf(""), savedBefore.Value, source.Revision.Value);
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
        _isBroken = false;
        _saved = new SavedChanges(last.Revision.Value, openedAt);
        Volatile.Write(ref _progressAt, time.GetTimestamp());
    }

    // Only the first failure in a row is logged, because attempts are seconds apart. The status has the latest reason.
    private void OnFailed(Exception error)
    {
        var reason = error.Message.TrimEnd('.');
        if (_error is null)
        {
            LogFailed(logger, BackupThread.IsExpected(error) ? null : error, reason, (long)Interval.TotalSeconds);
        }

        _error = reason;
        Interlocked.Increment(ref _failures);
    }

    [LoggerMessage(
        2276, LogLevel.Information, "Saved the base {Path} ({Bytes} bytes) instead of an increment, because {Cause}.")]
    private static partial void LogBase(ILogger logger, string path, long bytes, string cause);

    [LoggerMessage(2268, LogLevel.Warning, "{Path} {Fault}, so the changes after it cannot be merged.")]
    private static partial void LogBroken(ILogger logger, string path, string fault);

    [LoggerMessage(
        2269, LogLevel.Warning,
        "{Folder} has changes up to revision {Saved}, but the store is at {Revision}, as after a disk rollback. "
        + "To keep the lost writes, copy that folder and its backup elsewhere before retention deletes them.")]
    private static partial void LogRolledBack(ILogger logger, string folder, long saved, long revision);

    [LoggerMessage(2277, LogLevel.Error, "The continuous backup failed: {Reason}. Retrying every {Seconds} s.")]
    private static partial void LogFailed(ILogger logger, Exception? exception, string reason, long seconds);

    [LoggerMessage(2278, LogLevel.Information, "The continuous backup has resumed, and is at revision {Revision}.")]
    private static partial void LogResumed(ILogger logger, long revision);

    private sealed class BaseHold : IDisposable
    {
        private readonly ChangesWriter _writer;

        public BaseHold(ChangesWriter writer) => (_writer, writer._holdsBackBases) = (writer, true);

        public void Dispose() => _writer._holdsBackBases = false;
    }
}
