using System.Runtime.InteropServices;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Applies committed entries, completes proposals and releases waiting reads. It is the only writer of the state
/// machine.
/// </summary>
/// <remarks>
/// Invariants: entries are applied in index order without gaps; only this class reports a proposal as done; compaction
/// and snapshots run in bounded steps between batches.
/// </remarks>
internal sealed class ApplyLoop : IApplySink, IDisposable
{
    // Compaction rewrites a chunk of the store's memory once a quarter of it is garbage. To keep up, it must therefore
    // scan four bytes for each byte that clients write.
    private const int ScannedPerWrittenByte = 4;
    private const int LowMemorySpeedup = 8;
    private const int StallElectionsUnlogged = 3;

    private readonly Lock _gate = new();
    private readonly Queue<ApplyWork> _queue = new();
    private readonly Stack<ApplyBatch> _pool = new();
    private readonly GroupContext _context;
    private readonly GroupWaiters _waiters;
    private readonly StateInUse _state;
    private readonly SnapshotCoordinator _snapshots;
    private readonly LogRanges _log;
    private readonly WatchHub _watches;
    private readonly CheckpointDriver _checkpoints;
    private readonly Completions _completions;
    private readonly List<EntryHeader> _headers = [];
    private readonly List<ReadOnlyMemory<byte>> _read = [];
    private CommittedEntry[] _entries = new CommittedEntry[64];
    private ApplyResult[] _results = new ApplyResult[64];
    private SnapshotInstaller? _installer;
    private LogIndex _skippedUpTo;
    private long _queuedBytes;
    private long _uncompactedBytes;
    private bool _compacting;

    // The unapplied part of a batch that stopped because an entry must read a damaged value. It is retried before any
    // queued batch.
    private ApplyBatch? _stalled;
    private long _logStallTick;
    private volatile bool _isRetryDue;

    public ApplyLoop(
        GroupContext context, GroupWaiters waiters, StateInUse state, CheckpointDriver checkpoints,
        SnapshotCoordinator snapshots, LogRanges log, WatchHub watches)
    {
        _context = context;
        _waiters = waiters;
        _state = state;
        _snapshots = snapshots;
        _log = log;
        _watches = watches;
        _completions = new Completions(context.Dispatcher);
        _checkpoints = checkpoints;
        snapshots.CheckpointEnded = () => Signal?.Invoke();
    }

    /// <summary>Called to wake the loop when work arrives while it is idle.</summary>
    public Action? Signal { get; set; }

    /// <summary>Receives the lease changes of each applied batch.</summary>
    public required GroupLeases Leases { get; init; }

    /// <summary>Statistics of the transaction conflicts that occurred during apply.</summary>
    public ConflictBook Conflicts { get; } = new();

    /// <summary>
    /// The node loop calls this instead of <see cref="Signal"/> when it queues a small batch. Applying such a batch on
    /// the current thread is cheaper than waking another thread.
    /// </summary>
    public Action? BriefSignal { get; set; }

    /// <summary>Bytes of committed entries that wait to be applied.</summary>
    public long QueuedBytes => Interlocked.Read(ref _queuedBytes);

    /// <summary>The numbers of pending proposals and reads.</summary>
    public (int Proposals, int Reads) Waiting => (_waiters.Proposals.Count, _waiters.Reads.Count);

    /// <summary>Whether the apply backlog is so large that incoming appends must be deferred.</summary>
    public bool IsBehind => QueuedBytes > Math.Min(_context.Options.UnappliedBytesMax, _context.Memory.LogBytes);

    /// <inheritdoc cref="CheckpointDriver.IsReclaiming"/>
    public bool IsReclaimingDisk => _checkpoints.IsReclaiming;

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                if (_installer is not null || _compacting || _checkpoints.HasWork)
                {
                    return true;
                }

                var hasWorkToApply = _state.IsApplyBlocked ? _isRetryDue : _queue.Count > 0;
                return hasWorkToApply && !_checkpoints.IsThrottling;
            }
        }
    }

    /// <summary>Gets an empty batch from the pool, for the node loop to fill and enqueue.</summary>
    public ApplyBatch Rent(EntryRange range, ulong number)
    {
        lock (_gate)
        {
            var batch = _pool.TryPop(out var pooled) ? pooled : new ApplyBatch();
            batch.Range = range;
            batch.Number = number;
            return batch;
        }
    }

    /// <summary>Queues committed entries. If the batch has no records, they are read from the log.</summary>
    public void Enqueue(ApplyBatch batch)
    {
        batch.QueuedAt = _context.Metrics.Now;
        batch.Measure();
        Interlocked.Add(ref _queuedBytes, batch.Bytes);
        Enqueue(new ApplyWork(batch, null));
    }

    /// <summary>Queues a durable snapshot, which replaces the state before any later entry is applied.</summary>
    public void Install(SnapshotMetadata snapshot) => Enqueue(new ApplyWork(null, snapshot));

    /// <summary>Asks this loop to start a snapshot before it applies the next batch, if possible.</summary>
    public void WantSnapshot()
    {
        _checkpoints.Want();
        Signal?.Invoke();
    }

    /// <summary>Advances time by one tick. Called by the node loop.</summary>
    public void Tick()
    {
        if (_context.Clock.Now % _context.Options.ElectionTicks == 0)
        {
            _checkpoints.Check();
            Retry();
        }
    }

    /// <summary>Retries the entry, if any, that could not be applied because it must read a damaged value.</summary>
    public void Retry()
    {
        _isRetryDue = true;
        Signal?.Invoke();
    }

    /// <summary>Does up to <paramref name="max"/> units of work and returns how many it did.</summary>
    public int Pump(int max)
    {
        var done = 0;
        while (done < max && PumpOne())
        {
            done++;
        }

        return done;
    }

    /// <summary>
    /// Applies the next batch if it is cheap and nothing else is in progress. Returns whether it did.
    /// </summary>
    public bool PumpBrief()
    {
        ApplyWork work;
        lock (_gate)
        {
            if (_installer is not null || _compacting || _state.IsApplyBlocked || _checkpoints.IsThrottling)
            {
                return false;
            }

            if (!_queue.TryPeek(out work) || !work.IsBrief)
            {
                return false;
            }

            _queue.Dequeue();
        }

        Apply(work.Batch!);
        return true;
    }

    /// <inheritdoc/>
    void IApplySink.Completed(int ordinal, ApplyResult result) => _results[ordinal] = result;

    /// <inheritdoc/>
    void IApplySink.CommitJudged(string label, in ApplyResult result, bool hasWritten) =>
        Conflicts.OnCommitDecided(label, result, hasWritten);

    /// <inheritdoc/>
    public void Dispose()
    {
        _installer?.Dispose();
        _state.Dispose();
    }

    // Does one step of the most urgent work: a snapshot installation, overdue compaction, a checkpoint, then the queue.
    // Returns false if there was nothing to do.
    private bool PumpOne()
    {
        if (_installer is { } installer)
        {
            StepInstall(installer);
            return true;
        }

        if (_compacting && _uncompactedBytes * ScannedPerWrittenByte >= _context.Options.CompactStepBytes)
        {
            // A continuous stream of entries must not starve compaction.
            var speedup = _state.IsMemoryLow ? LowMemorySpeedup : 1;
            _uncompactedBytes -= _context.Options.CompactStepBytes / ScannedPerWrittenByte / speedup;
            return StepCompaction();
        }

        if (_checkpoints.Step())
        {
            _compacting = CanCompact();
            return true;
        }

        // Throttling means that too many unflushed values are in memory, so entries must wait for a checkpoint.
        if (_checkpoints.IsThrottling || !TryDequeue(out var work))
        {
            return StepCompaction();
        }

        if (work.Snapshot is { } snapshot)
        {
            Invariant.Holds(
                snapshot.Last.Index >= _skippedUpTo,
                $"skipped entries up to {_skippedUpTo}, but the snapshot ends at {snapshot.Last}");
            _skippedUpTo = LogIndex.Zero;
            _installer = _snapshots.BeginInstall(snapshot);

            // Unload a large state first, so that memory never holds both it and the snapshot.
            if (_state.Machine.Stats.NativeBytes >= _context.Options.UnloadBeforeInstallBytes)
            {
                _state.Replace(_state.Machine.WithoutKeys());
            }
        }
        else
        {
            Apply(work.Batch!);
        }

        return true;
    }

    // A stalled batch is one that stopped at a damaged value. Entries are applied in order, so it blocks the queue
    // between its retries.
    private bool TryDequeue(out ApplyWork work)
    {
        lock (_gate)
        {
            if (_stalled is null)
            {
                return _queue.TryDequeue(out work);
            }

            work = new ApplyWork(_stalled, null);
            if (!_isRetryDue)
            {
                return false;
            }

            // If a snapshot is queued, skip the stalled batch, because the snapshot includes its entries.
            if (_queue.Any(static later => later.Snapshot is not null))
            {
                _skippedUpTo = _stalled.Range.Last;
            }

            _isRetryDue = false;
            return true;
        }
    }

    private bool CanCompact()
    {
        if (_state.IsMemoryExceeded)
        {
            _state.Machine.CompactThoroughly();
        }

        return _state.Machine.CanCompact();
    }

    private bool StepCompaction()
    {
        var worked = _compacting;
        if (_compacting)
        {
            _compacting = _state.Machine.CompactStep(_context.Options.CompactStepBytes);
            if (!_compacting)
            {
                _uncompactedBytes = 0;
            }
        }

        return worked;
    }

    // Applies a batch, then notifies the proposals, reads and watchers that wait for it. An entry that needs a damaged
    // value is rolled back, and is retried later with the rest of the batch.
    private void Apply(ApplyBatch batch)
    {
        var began = _context.Metrics.Now;
        if (FindRecords(batch) is not { } records)
        {
            Skip(batch);
            return;
        }

        _checkpoints.BeginIfFileEnds();
        Resize(records.Count);
        Decode(batch.Range, records);
        var floorsBefore = _state.Root.Floors;
        var range = batch.Range;
        try
        {
            _state.Machine.Apply(_entries.AsSpan(0, records.Count), this, defersReads: true);
        }
        catch (DamageException damage)
        {
            _state.Machine.RollBackEntry();
            records = Stall(batch, records, damage);
            if (records.Count == 0)
            {
                return;
            }

            // The batch now starts at the entry that stalled. Continue with the entries before it.
            range = new EntryRange(range.First, batch.Range.First.Previous);
        }

        CountApplied(records);
        if (_state.Root.Floors != floorsBefore)
        {
            // The batch has compacted history. Watchers must retain what they need before its space is reclaimed.
            _watches.Compacted();
        }

        Leases.OnApplied(_state.Machine.LeaseChanges);
        _compacting = CanCompact();
        if (!_compacting)
        {
            _uncompactedBytes = 0;
        }

        // Record the batch's timings before completing its proposals, because their waiters then look the timings up.
        var times = new ApplyTimes(range, batch.QueuedAt, began, _context.Metrics.Now);
        _context.Facts.Applied(records, times, _context.Options.SlowApply);

        var applied = range.Last;
        var headers = CollectionsMarshal.AsSpan(_headers)[..records.Count];
        _waiters.Proposals.CompleteBatch(headers, _results.AsSpan(0, headers.Length), _state, _completions);
        _waiters.Reads.Applied(applied, _completions);
        _completions.Dispatch();
        _watches.Moved();
        Array.Clear(_results, 0, headers.Length);
        Array.Clear(_entries, 0, headers.Length);

        // A stalled batch still needs its records, so it is reported as number 0, which acknowledges no batch.
        var number = 0UL;
        if (applied == batch.Range.Last)
        {
            number = batch.Number;
            Recycle(batch);
        }

        // Report the applied index before starting a checkpoint. Otherwise a small checkpoint could finish first, and
        // the node loop would learn of the two in the wrong order.
        _context.Inbox.PostApplied(applied, number);
        _checkpoints.BeginIfDue();
    }

    // Handles a batch that stopped at a damaged value. Saves the unapplied entries for a retry, and returns the records
    // of the applied entries.
    private List<ReadOnlyMemory<byte>> Stall(
        ApplyBatch batch, List<ReadOnlyMemory<byte>> records, DamageException damage)
    {
        var next = new LogIndex(_state.Machine.Applied.Index).Next;
        var applied = records.GetRange(0, (int)(next - batch.Range.First));

        // Log a stall once, and only if it stays at the same entry for a while.
        var isNewStall = _stalled is null || applied.Count > 0;
        if (isNewStall)
        {
            _logStallTick = _context.Clock.Now + (StallElectionsUnlogged * _context.Options.ElectionTicks);
        }
        else if (_context.Clock.Now >= _logStallTick)
        {
            _logStallTick = long.MaxValue;
            _context.Facts.ApplyWaits(next, damage);
        }

        records.RemoveRange(0, applied.Count);
        batch.Range = new EntryRange(next, batch.Range.Last);
        _stalled = batch;
        _state.ApplyBlocker = damage;
        return applied;
    }

    private void CountApplied(List<ReadOnlyMemory<byte>> records)
    {
        for (var i = 0; i < records.Count; i++)
        {
            var header = _headers[i];
            _uncompactedBytes += records[i].Length;
            _checkpoints.Count(header.Length);
            if (header.Kind == EntryKind.ConfigChange)
            {
                var config = CommittedEntries.ReadConfig(PayloadOf(records[i]).Span);
                _checkpoints.Config = new ConfigEntry(header.Id.Index, config);
            }
        }
    }

    private static ReadOnlyMemory<byte> PayloadOf(ReadOnlyMemory<byte> record) =>
        record[EntryRecord.PayloadOffset..^(EntryRecord.Overhead - EntryRecord.PayloadOffset)];

    // Returns the batch's records, or null if the batch must be skipped: its entries are gone from the log, or an
    // earlier batch was skipped. A snapshot that covers the skipped entries will follow.
    private List<ReadOnlyMemory<byte>>? FindRecords(ApplyBatch batch)
    {
        if (_skippedUpTo != LogIndex.Zero)
        {
            return null;
        }

        if (batch.Records.Count > 0)
        {
            return batch.Records;
        }

        _read.Clear();
        return _log.TryReadAll(batch.Range, _read) ? _read : null;
    }

    private void Skip(ApplyBatch batch)
    {
        // The batch's memory may be reused, but the applied index does not advance, so it is reported as zero.
        _skippedUpTo = batch.Range.Last;
        var number = batch.Number;
        Recycle(batch);
        _context.Inbox.PostApplied(LogIndex.Zero, number);
    }

    private void Decode(EntryRange range, List<ReadOnlyMemory<byte>> records)
    {
        _headers.Clear();
        for (var i = 0; i < records.Count; i++)
        {
            var whole = EntryRecord.TryRead(records[i].Span, out var header, out _);
            if (!whole || header.Id.Index != range.First + i)
            {
                throw WrongRecord(range.First + i, whole, header.Id);
            }

            var payload = PayloadOf(records[i]);
            _headers.Add(header);
            _entries[i] = CommittedEntries.Of(
                header.Id, header.Kind, payload, wantsResult: _waiters.Proposals.IsOurs(header.Proposal));
        }

        static InvariantViolationException WrongRecord(LogIndex index, bool isWhole, EntryId found) => new(isWhole
            ? $"expected to apply entry {index}, but found entry {found}"
            : $"the record of committed entry {index} is truncated or fails its checksum");
    }

    private void StepInstall(SnapshotInstaller installer)
    {
        if (!installer.Step())
        {
            return;
        }

        var metadata = installer.Metadata;
        _state.Replace(installer.Complete());
        _installer = null;
        _waiters.Reads.Applied(metadata.Last.Index, _completions);
        _completions.Dispatch();
        _watches.SnapshotInstalled();
        _context.Inbox.PostApplied(metadata.Last.Index, 0);
        _checkpoints.Installed(metadata);
    }

    private void Enqueue(in ApplyWork work)
    {
        // Read IsBrief before queuing the batch. Once queued, the batch may be applied and reused at any time.
        var signal = work.IsBrief ? BriefSignal ?? Signal : Signal;
        lock (_gate)
        {
            _queue.Enqueue(work);
        }

        signal?.Invoke();
    }

    private void Recycle(ApplyBatch batch)
    {
        if (batch == _stalled)
        {
            (_stalled, _state.ApplyBlocker) = (null, null);
        }

        Interlocked.Add(ref _queuedBytes, -batch.Bytes);
        batch.Records.Clear();
        lock (_gate)
        {
            _pool.Push(batch);
        }
    }

    private void Resize(int count)
    {
        if (_entries.Length < count)
        {
            Array.Resize(ref _entries, Math.Max(count, _entries.Length * 2));
            Array.Resize(ref _results, _entries.Length);
        }
    }

    private readonly record struct ApplyWork(ApplyBatch? Batch, SnapshotMetadata? Snapshot)
    {
        public bool IsBrief => Batch is { IsBrief: true };
    }
}

/// <summary>A batch of committed entries that is queued for the apply loop.</summary>
internal sealed class ApplyBatch
{
    // The limits for a batch that is applied inline. It then pauses the node loop for a few tenths of a millisecond.
    private const int BriefOperationsMax = 160;
    private const int BriefBytesMax = 192 * 1024;

    public EntryRange Range { get; set; }

    /// <summary>
    /// The batch's sequence number. The apply loop reports it to the node loop after applying the batch. Only then may
    /// <c>LogArena</c> reuse the memory that holds the batch's records.
    /// </summary>
    public ulong Number { get; set; }

    /// <summary>When the batch was queued, for metrics.</summary>
    public long QueuedAt { get; set; }

    /// <summary>The total size of the batch's records.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Whether the batch is cheap enough to apply inline: it is small, it is in memory, and the cost of its commands
    /// does not depend on the size of the store.
    /// </summary>
    public bool IsBrief { get; private set; }

    /// <summary>The records of the entries; empty if they must be read from the log.</summary>
    public List<ReadOnlyMemory<byte>> Records { get; } = [];

    /// <summary>Computes <see cref="Bytes"/> and <see cref="IsBrief"/> after the batch is filled.</summary>
    public void Measure()
    {
        var operations = 0L;
        Bytes = 0;
        foreach (var record in Records)
        {
            Bytes += record.Length;
            if (operations <= BriefOperationsMax && Bytes <= BriefBytesMax)
            {
                operations += CommandCost.CountOperations(record.Span[EntryRecord.PayloadOffset..]);
            }
        }

        IsBrief = Records.Count > 0 && operations <= BriefOperationsMax && Bytes <= BriefBytesMax;
    }
}
