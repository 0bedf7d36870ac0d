using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Writes checkpoints of this member's state, one at a time and in bounded steps.
/// </summary>
/// <remarks>The log is trimmed only after the checkpoint is durable and every byte of it has been read back.</remarks>
internal sealed class SnapshotTaker(
    CheckpointStore store, StateInUse state, DiskSpace space, PurgeEraser eraser, ValueLinker linker,
    MemberOptions options, MemoryPlan memory, Inbox inbox, GroupLogger facts) : IDisposable
{
    // The initial backoff, in election timeouts, after a checkpoint fails to rewrite segment files. A rewrite needs
    // more free space than a plain checkpoint, so it backs off for longer.
    // The backoff doubles only three times, because repairs of damaged values wait for it too. A repaired value exists
    // only in memory until its segment file is rewritten.
    private const int RewriteBackOffElections = 10;

    // A quarter of a segment file is enough space to justify deleting older checkpoints, or retrying a failed one.
    private const int NotableShare = 4;

    // With this many segments' worth of values in memory, a checkpoint runs at full speed.
    private const long UnpacedSegments = 2;

    private readonly BackOff _backOff = new(options.ElectionTicks);
    private readonly BackOff _rewriteBackOff = new(RewriteBackOffElections * options.ElectionTicks, doublingsMax: 3);
    private readonly CheckpointPacer _pacer =
        new(options, Math.Min(UnpacedSegments * store.StateOptions.SegmentBytes, memory.CheckpointBytes));

    private StateCheckpoint? _checkpoint;
    private SnapshotMetadata? _metadata;
    private bool _isWanted;
    private bool _mayOmitRoot;
    private (long AvailableBytes, long Compact) _lastAttempt;

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork => IsUnderWay && _pacer.MayStep;

    /// <summary>Whether a new checkpoint may start.</summary>
    public bool MayBegin => !IsUnderWay && _backOff.IsOver;

    /// <summary>
    /// Whether the next checkpoint may rewrite segment files to reclaim space. False during the backoff after a failed
    /// rewrite.
    /// </summary>
    public bool MayRewrite => _rewriteBackOff.IsOver;

    /// <summary>Whether the last checkpoint failed.</summary>
    public bool HasFailed => _backOff.Failures > 0;

    /// <summary>Whether a checkpoint is being written.</summary>
    public bool IsUnderWay => _checkpoint is not null;

    /// <summary>Whether no checkpoint is being written, wanted or expected.</summary>
    public bool IsIdle => MayBegin && !_isWanted && !eraser.IsErasing && space.Pressure == DiskPressure.None;

    private long UnflushedBytes => state.Root.Stats.UnflushedBytes;

    /// <summary>Requests a checkpoint regardless of the schedule, because something on disk is damaged.</summary>
    public void Want() => _isWanted = true;

    /// <summary>Starts writing a checkpoint.</summary>
    /// <param name="checkpoint">The state to save.</param>
    /// <param name="metadata">Its last entry and configuration.</param>
    /// <param name="mayOmitRoot">
    /// Whether it is enough to move the new values to segments. The log is then not trimmed, so a restart replays them.
    /// </param>
    public void Begin(StateCheckpoint checkpoint, SnapshotMetadata metadata, bool mayOmitRoot)
    {
        Invariant.Holds(!IsUnderWay, $"checkpoint {metadata.Last} begins while another one is in progress");
        _mayOmitRoot = mayOmitRoot && !_isWanted;
        (_checkpoint, _metadata, _isWanted) = (checkpoint, metadata, false);
        _pacer.Begin(UnflushedBytes);
        _lastAttempt = (space.AvailableBytes, checkpoint.Compact);
        checkpoint.LimitRewriting(space.RewriteBytesMax);
        space.OnCheckpointBegun();
        eraser.OnBegun(checkpoint);

        // A checkpoint can refer to large values in WAL files instead of copying them, which keeps the WAL from reusing
        // those files. So copy the values when disk space is low.
        checkpoint.Links = linker.Choose(space.Pressure == DiskPressure.None ? checkpoint.LargeValues : []);
    }

    public void Tick()
    {
        _backOff.Tick();
        _rewriteBackOff.Tick();
        _isWanted |= space.TakeCheckpointRequest();
        _isWanted |= eraser.Tick() && !IsUnderWay;
        _pacer.IsUrgent = space.Pressure != DiskPressure.None || state.IsMemoryLow || state.IsReclaimAwaited;

        // Retry a failed checkpoint early if disk space has been freed, or a compaction may have made it smaller.
        var isBackingOff = !_backOff.IsOver || !MayRewrite;
        if (isBackingOff && !IsUnderWay && MayFitNow())
        {
            _backOff.Skip();
            _rewriteBackOff.Skip();
        }

        if (_isWanted && MayBegin)
        {
            // Only the apply loop can start a checkpoint, so repeat the request every tick until it does.
            inbox.Post(new NodeInput.SnapshotWanted());
        }

        if (IsUnderWay)
        {
            _pacer.Observe(UnflushedBytes);
        }

        _pacer.Tick();
    }

    /// <summary>
    /// Writes the next part of the checkpoint. Returns null until the checkpoint is saved, and then returns it for the
    /// apply loop to adopt.
    /// </summary>
    public StateCheckpoint? Step()
    {
        var checkpoint = _checkpoint!;
        try
        {
            if (checkpoint.Root is { } root)
            {
                if (NeedsRoot(checkpoint))
                {
                    Commit(checkpoint, root, _metadata!);
                }

                space.OnCheckpointEnded();
                _checkpoint = null;
                return checkpoint;
            }

            var before = checkpoint.WrittenBytes;
            _pacer.Observe(UnflushedBytes);
            checkpoint.Step(_pacer.StepBytes);
            _pacer.Wrote(checkpoint.WrittenBytes - before);
        }
        catch (DiskFullException full)
        {
            OnOutOfSpace(full);
        }
        catch (DamageException damage)
        {
            store.Snapshots.Report(new StorageFact.SnapshotNotStored(damage));
            space.OnCheckpointEnded();
            Fail();
        }

        return null;
    }

    /// <summary>Aborts the checkpoint in progress.</summary>
    public void Dispose()
    {
        _checkpoint?.Dispose();
        _checkpoint = null;
    }

    // Only a new root lets older files be deleted: replaced segments, those with purged values, and the WAL's.
    private bool NeedsRoot(StateCheckpoint checkpoint) =>
        !_mayOmitRoot || checkpoint.ReplacedBytes > 0 || eraser.IsErasing || space.Pressure != DiskPressure.None;

    private void Commit(StateCheckpoint checkpoint, CheckpointRoot root, SnapshotMetadata metadata)
    {
        var bytes = store.Save(metadata, root);
        _backOff.Succeeded();
        if (checkpoint.Rewrites)
        {
            _rewriteBackOff.Succeeded();
        }

        // The segment files that this checkpoint replaced stay on disk while older checkpoints refer to them. Delete
        // the older checkpoints if that frees much space, if space is low, or if purged values must be erased.
        var keepsOnlyNewest = checkpoint.ReplacedBytes >= store.StateOptions.SegmentBytes / NotableShare
            || space.Pressure != DiskPressure.None || eraser.IsErasing;
        var before = keepsOnlyNewest ? metadata.Last.Index : SecondNewest(metadata);
        store.Retain(keepsOnlyNewest ? 1 : options.SnapshotsRetained, metadata.Last.Index);
        eraser.OnSaved(checkpoint, root);
        facts.SnapshotTaken(metadata, bytes);
        inbox.Post(new NodeInput.SnapshotTaken(metadata, bytes, before) { Pressure = space.Pressure });
    }

    private bool MayFitNow() =>
        space.AvailableBytes - _lastAttempt.AvailableBytes >= store.StateOptions.SegmentBytes / NotableShare
        || (space.Pressure != DiskPressure.None && state.Root.CompactRevision.Value != _lastAttempt.Compact);

    private void OnOutOfSpace(DiskFullException full)
    {
        // A retry can succeed at once if the ballast, a file that reserves space for checkpoints, could be released.
        var mayRetryAtOnce = space.OnCheckpointOutOfSpace();
        if (mayRetryAtOnce)
        {
            Dispose();
            Want();
            return;
        }

        // Log only the first failure. The rewrite backoff counts every failure, and unlike _backOff, it is not reset
        // when a plain checkpoint succeeds in between.
        if (_rewriteBackOff.Failures == 0)
        {
            facts.SnapshotHadNoSpace(full);
        }

        Fail();
        if (space.Pressure != DiskPressure.None)
        {
            KeepOnlyNewest();
        }
    }

    // Frees all checkpoints and WAL files older than the newest checkpoint, provided that it is intact. This needs no
    // write, so it works on a full disk.
    private void KeepOnlyNewest()
    {
        var applied = new LogIndex(state.Root.Applied.Index);
        if (store.Snapshots.List().FirstOrDefault(snapshot => snapshot.Last.Index <= applied) is { } newest
            && IsIntact(newest))
        {
            store.Retain(count: 1, newest.Last.Index);
            inbox.Post(new NodeInput.SnapshotTaken(newest, Bytes: 0, newest.Last.Index) { Pressure = space.Pressure });
        }
    }

    private bool IsIntact(SnapshotMetadata snapshot)
    {
        try
        {
            using var stored = store.Open(snapshot.Last);
            return stored?.Checkpoint?.Files.All(static file => file.Damage == SegmentDamage.None) == true;
        }
        catch (StorageException)
        {
            // Reporting the damage is left to the scrubber, which verifies stored files in the background.
            return false;
        }
    }

    private LogIndex SecondNewest(SnapshotMetadata newest) =>
        store.Snapshots.List().FirstOrDefault(older => older.Last.Index < newest.Last.Index)?.Last.Index
        ?? LogIndex.Zero;

    private void Fail()
    {
        Dispose();
        _backOff.Failed();
        _rewriteBackOff.Failed();
        Want();
    }
}
