using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Slowly verifies what may otherwise go unread for months: the records and their values, the newest snapshot and its
/// segments, and the log. It runs on the background loop; its results may be read on any thread.
/// </summary>
/// <remarks>Each scan is an iterator that does a bounded step, then yields the number of ticks to pause.</remarks>
internal sealed class Scrubber : IDisposable
{
    // The scan of the store's records saves its position every this many steps, so that it can resume after a restart.
    // A shorter scan is cheap enough to repeat from the start.
    private const int StepsPerSave = 10;

    // The file scan verifies this many bytes per tick, which is 6 MiB a second at the default settings.
    private const int FileStepBytes = 64 * 1024;

    // One step verifies only a few log entries, because each may require reading a whole page.
    private const int LogStepEntries = 16;

    // To limit disk load, the pause after a file scan is this factor times the scan's duration, and at least this
    // factor times RestTicks.
    private const int FileRestFactor = 3;

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly MemberOptions _options;
    private readonly ILogger _logger;
    private readonly LoopClock _clock;
    private readonly ScrubSchedule _schedule;
    private readonly StateInUse _state;
    private readonly SnapshotDirectory _snapshots;
    private readonly SegmentStore _segments;
    private readonly LogStore _log;
    private readonly Action _wantSnapshot;
    private readonly (IEnumerator<long> Steps, long Due)[] _walks;
    private volatile RecordAudit? _audit;
    private volatile bool _isMemoryCorrupt;
    private string? _reportedMissingPath;
    private volatile ScrubProgress _progress = new(Next: 0, Last: 0, CompletedAt: 0);
    private bool _hasProgressFile;
    private long _quietUntil;

    /// <param name="options">The settings of the member.</param>
    /// <param name="logger">The logger for I/O errors.</param>
    /// <param name="clock">The group's clock.</param>
    /// <param name="schedule">Decides when a scan starts.</param>
    /// <param name="state">The state whose records are verified.</param>
    /// <param name="files">The log and snapshots to verify.</param>
    /// <param name="wantSnapshot">Requests a new snapshot to replace a damaged file.</param>
    public Scrubber(
        MemberOptions options, ILogger logger, LoopClock clock, ScrubSchedule schedule, StateInUse state,
        RecoveredGroup files, Action wantSnapshot)
    {
        _options = options;
        _logger = logger;
        _clock = clock;
        _schedule = schedule;
        _state = state;
        _snapshots = files.Checkpoints.Snapshots;
        _segments = files.Checkpoints.Segments;
        _log = files.Log.Store;
        _wantSnapshot = wantSnapshot;

        if (ScrubProgress.TryLoad(_snapshots) is { } saved)
        {
            (_progress, _hasProgressFile) = (saved, true);
        }

        // The file scan starts late, because startup has just read the files. It runs after every restart,
        // because its position is not saved.
        _walks =
        [
            (WalkRecords(), _options.ElectionTicks),
            (WalkFiles(done: files.IsFirstStart ? schedule.Period : null), FileRestFactor * RestTicks),
        ];
    }

    /// <summary>The result of the last complete scrub of the records, or null.</summary>
    public RecordAudit? Audit => _audit;

    /// <summary>Describes the corruption that was detected in memory; null if there is none.</summary>
    public string? Change =>
        _isMemoryCorrupt ? "records in memory have changed since they were last verified" : _segments.MemoryDamage;

    /// <inheritdoc cref="ScrubProgress.CompletedAt"/>
    public long CompletedAt => _progress.CompletedAt;

    /// <summary>Has the deleted files of the newest checkpoint written again, from memory and the open files.</summary>
    public void RewriteDeletedCheckpoint()
    {
        // OpenPaths asks the operating system, so it cannot check a simulated or in-memory file system.
        if (_snapshots.Files is not RealFileSystem || _snapshots.List() is not [var newest, ..])
        {
            return;
        }

        CheckUnlistedSegments();
        var path = Path.Join(_snapshots.Location, SnapshotFormat.NameOf(newest.Last));
        if (!OpenPaths.IsMissing(path))
        {
            return;
        }

        // The snapshot file, which is the checkpoint's root, is gone. Report that once for each file.
        if (_reportedMissingPath != path)
        {
            _reportedMissingPath = path;
            _snapshots.Report(new StorageFact.DamageFound(path, "the file is missing"));
        }

        // Its segments may have gone since the listing, and the new root must not list those.
        // Count() runs the lazy check to its end.
        _ = VerifySegments(readsIndexes: false).Count();
        _wantSnapshot();
    }

    /// <summary>The tick at which the next step is due.</summary>
    public long DueTick => Math.Min(Volatile.Read(ref _walks[0].Due), Volatile.Read(ref _walks[1].Due));

    private long RestTicks => _options.Ticks(_options.ScrubRest);

    /// <summary>Runs one step of a scan that is due. Returns false if none is due.</summary>
    public bool Step()
    {
        foreach (ref var walk in _walks.AsSpan())
        {
            if (walk.Due <= _clock.Now)
            {
                // Each step yields the ticks until the next one. A scan that has ended is never due again.
                var hasMore = walk.Steps.MoveNext();
                Volatile.Write(ref walk.Due, hasMore ? _clock.Now + walk.Steps.Current : long.MaxValue);
                return true;
            }
        }

        return false;
    }

    /// <summary>Closes the files being scanned. Do not call <see cref="Step"/> afterwards.</summary>
    public void Dispose() => Array.ForEach(_walks, static walk => walk.Steps.Dispose());

    // Verifies the records once per scrub period, and saves its position so that a restart can resume the pass. It ends
    // for good if records have changed in memory, which means that this member is corrupt.
    private IEnumerator<long> WalkRecords()
    {
        // The scrub period in which the last pass ended; null if a pass is unfinished or none has run.
        long? done = _progress is { Next: 0, CompletedAt: > 0 } ? _schedule.PeriodOf(_progress.CompletedAt) : null;
        while (!_isMemoryCorrupt)
        {
            while (!_schedule.IsDueAfter(done))
            {
                yield return _schedule.TicksToWait;
            }

            var steps = 0;
            foreach (var next in RunPass())
            {
                _progress = _progress with { Next = next };
                steps++;
                if (steps % StepsPerSave == 0)
                {
                    _hasProgressFile |= _progress.TrySave(_snapshots);
                }

                yield return _options.HeartbeatTicks;
            }

            done = _schedule.Period;
            _progress = new(Next: 0, Last: 0, _schedule.UnixSeconds);

            // Overwrite a saved position, or a restart would resume the pass that has just ended.
            if (_hasProgressFile)
            {
                _ = _progress.TrySave(_snapshots);
            }

            yield return RestTicks;
        }
    }

    // Verifies all records once, and yields its position after each step. It also hashes the records, for comparison
    // with the previous pass. If a compaction, a restart or a failed read interrupts the hashing, the remaining records
    // are verified only against their checksums.
    private IEnumerable<long> RunPass()
    {
        var next = _progress.Next;
        var isNewPass = next == 0;
        if (isNewPass)
        {
            var (run, last) = WithView(view => (new RecordAudit(view, _audit), view.Revision.Value));
            _progress = _progress with { Last = last };
            while (TryRead(() => WithView(view => run.Step(view, _options.ScrubStepBytes))))
            {
                yield return run.Next;
            }

            _isMemoryCorrupt = run.FoundChange;
            if (run.IsComplete)
            {
                _audit = run;
            }

            next = run.IsComplete ? last + 1 : run.Next;
        }

        for (var scrub = new ValueScrub(next, _progress.Last); !scrub.IsComplete;)
        {
            yield return scrub.Next;
            using var view = _state.OpenView();
            try
            {
                scrub.Step(view, _options.ScrubStepBytes);
            }
            catch (StorageException fault)
            {
                LogIoError(fault);
            }
        }
    }

    // Reads the files once per scrub interval. In between, it only checks that they still exist: a deleted file can be
    // rewritten from its open handle, but only until the next restart.
    private IEnumerator<long> WalkFiles(long? done)
    {
        while (true)
        {
            var begun = _clock.Now;
            var isDue = _schedule.IsDueAfter(done);
            foreach (var pause in isDue ? VerifyFiles() : VerifySegments(readsIndexes: false))
            {
                yield return pause;
            }

            if (isDue)
            {
                done = _schedule.Period;
            }

            yield return FileRestFactor * Math.Max(RestTicks, _clock.Now - begun);
        }
    }

    // Verifies the files on disk. It checks only applied data, which can be rewritten from memory if it is damaged.
    private IEnumerable<long> VerifyFiles()
    {
        var applied = WithView(static view => new LogIndex(view.Applied.Index));
        if (_snapshots.List().FirstOrDefault(snapshot => snapshot.Last.Index <= applied) is { } newest)
        {
            using var reader = Read(newest, () => _snapshots.Open(newest.Last));
            while (reader is not null && Read(newest, () => reader.VerifyNext(FileStepBytes)))
            {
                yield return 1;
            }
        }

        foreach (var pause in VerifySegments(readsIndexes: true))
        {
            yield return pause;
        }

        for (var done = LogIndex.Zero; done < applied; done = ReadLogAfter(done, applied))
        {
            yield return 1;
        }
    }

    // Checks that each segment's files exist, and optionally verifies its index. Yields the ticks to pause for.
    private IEnumerable<long> VerifySegments(bool readsIndexes)
    {
        foreach (var info in _state.Root.Segments?.Files.Select(static segment => segment.Info) ?? [])
        {
            using var file = _segments.TryShare(info.Id);
            using var steps = file is null || !readsIndexes
                ? null
                : SegmentIndex.Verify(file, info, FileStepBytes).GetEnumerator();
            while (steps is not null && TryRead(steps.MoveNext))
            {
                yield return 1;
            }

            CheckFiles(file);
            yield return 0;
        }
    }

    // One listing is much cheaper than a check of each segment.
    private void CheckUnlistedSegments()
    {
        // A linked segment has its own file, a hard link to a WAL file, and a value map.
        const int LinkedFiles = 3;
        try
        {
            var listed = _snapshots.Files.List(_snapshots.Location).ToLookup(SnapshotFormat.SegmentIdOf);
            foreach (var id in _state.Root.Segments?.Files.Select(static segment => segment.Info.Id) ?? [])
            {
                using var file = _segments.TryShare(id);
                if (listed[id].Count() != (file?.Link is null ? 1 : LinkedFiles))
                {
                    CheckFiles(file);
                }
            }
        }
        catch (StorageException fault)
        {
            LogIoError(fault);
        }
    }

    private void CheckFiles(SegmentFile? file)
    {
        file?.CheckFiles();

        // A missing file counts as index damage too. The next checkpoint rewrites such a segment.
        if (file?.Damage == SegmentDamage.Index)
        {
            _wantSnapshot();
        }
    }

    // Runs one read step, and returns false on a storage error. Corruption needs no handling here, because the segment
    // file records and reports its own damage.
    private bool TryRead(Func<bool> step)
    {
        try
        {
            return step();
        }
        catch (StorageException fault)
        {
            LogIoError(fault);
            return false;
        }
    }

    // The error may be transient, and the next pass tries again.
    private void LogIoError(StorageException fault)
    {
        if (fault is not DamageException { MayPass: false } && _clock.Now >= _quietUntil)
        {
            _quietUntil = _clock.Now + _options.Ticks(LogInterval);
            _logger.ScrubReadFailed((fault.InnerException as StorageException ?? fault).Message);
        }
    }

    private T? Read<T>(SnapshotMetadata snapshot, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (StorageException fault)
        {
            LogIoError(fault);
            var isPermanent = fault is DamageException { MayPass: false };
            if (isPermanent && _snapshots.List().Contains(snapshot))
            {
                _snapshots.SetAside(snapshot.Last, fault);
                _wantSnapshot();
            }

            return default;
        }
    }

    // Returns the index up to which the log has been checked.
    private LogIndex ReadLogAfter(LogIndex done, LogIndex last)
    {
        done = LogIndex.Max(done, LogIndex.Max(_log.Before.Index, _log.DamagedUpTo));
        var range = new EntryRange(done.Next, LogIndex.Min(done + LogStepEntries, last));
        var records = new List<ReadOnlyMemory<byte>>();
        try
        {
            return _log.TryRead(range, FileStepBytes, records) ? done + records.Count : last;
        }
        catch (DamageException)
        {
            // The log has already recorded and reported the damage.
            _wantSnapshot();
            return last;
        }
    }

    private T WithView<T>(Func<ReadView, T> look)
    {
        using var view = _state.OpenView();
        return look(view);
    }
}
