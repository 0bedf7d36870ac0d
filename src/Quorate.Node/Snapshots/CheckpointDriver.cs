using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Drives checkpoints from the apply loop: it starts one when it is due, and hands the finished checkpoint to the state
/// machine. It also pauses apply when values arrive faster than they can be written to disk. Unless noted, only the
/// apply loop calls it.
/// </summary>
/// <param name="context">Has the settings and the memory plan.</param>
/// <param name="state">Holds the current state machine, of which checkpoints are taken.</param>
/// <param name="loaded">The snapshot that the state was loaded from, if any.</param>
/// <param name="snapshots">Writes the checkpoints.</param>
/// <param name="linker">
/// Decides when enough data is in memory for a checkpoint. If the data is mostly large values, it times the checkpoint
/// to follow the end of a WAL file.
/// </param>
/// <param name="trimMemory">Returns freed memory to the system.</param>
internal sealed class CheckpointDriver(
    GroupContext context,
    StateInUse state,
    SnapshotMetadata? loaded,
    SnapshotCoordinator snapshots,
    ValueLinker linker,
    Action? trimMemory)
{
    // With small segment files, the apply loop waits for a running checkpoint once the unsaved values would fill this
    // many, even if the memory plan allows more.
    private const int ThrottleSegments = 6;

    // An idle member takes a checkpoint once the values written since the last one would fill 1/16 of a segment file.
    // This leaves little of the log to replay after a restart.
    private const int IdleShare = 16;

    private readonly MemoryPlan _memory = context.Memory;
    private readonly SnapshotSchedule _schedule = new(context.Options, new LogIndex(state.Machine.Applied.Index));
    private Revision _revisionAtLastCheck;
    private long _mostMemorySinceTrim;
    private bool _mayLackRoot;
    private bool _hasBegunSinceCheck;
    private volatile bool _isOverLimit;
    private volatile bool _isWanted;
    private volatile bool _isCheckDue;

    /// <summary>The configuration as of the last applied entry.</summary>
    public ConfigEntry Config { get; set; } =
        new(loaded?.ConfigIndex ?? LogIndex.Zero, loaded?.Config ?? ClusterConfig.Empty);

    /// <summary>Whether <see cref="Step"/> would do something. Thread-safe.</summary>
    public bool HasWork => _isWanted || _isCheckDue || snapshots.HasFinished;

    /// <summary>
    /// Whether apply must wait for a checkpoint because too many unflushed values are in memory. Apply does not wait
    /// while checkpoints are failing; only the size of the log then limits those values. Thread-safe.
    /// </summary>
    public bool IsThrottling => _isOverLimit && (snapshots.IsFlushing || snapshots.HasFinished);

    /// <summary>Whether disk space is still being reclaimed after a compaction. Thread-safe.</summary>
    public bool IsReclaiming => !snapshots.IsFailing && (IsReclaimDue(state.Machine) || snapshots.MayHaveGarbage);

    /// <summary>
    /// Requests a checkpoint before the next batch of entries is applied. None starts while another is being written,
    /// or during the backoff after a failed one. Thread-safe.
    /// </summary>
    public void Want() => _isWanted = true;

    /// <summary>
    /// Requests the periodic check of whether the member has time for a checkpoint, and something to save. Thread-safe.
    /// </summary>
    public void Check() => _isCheckDue = true;

    /// <inheritdoc cref="SnapshotSchedule.Applied"/>
    public void Count(long entryBytes) => _schedule.Applied(entryBytes);

    /// <summary>Called after a snapshot has replaced the state.</summary>
    public void Installed(SnapshotMetadata snapshot)
    {
        Config = new ConfigEntry(snapshot.ConfigIndex, snapshot.Config);
        _schedule.Begun(snapshot.Last.Index);
        _mayLackRoot = false;
        BeginIfDue();
    }

    /// <summary>
    /// Hands any finished checkpoint to the state machine, and serves the requests made by <c>Want</c> and
    /// <c>Check</c>. Returns false if there was no work.
    /// </summary>
    public bool Step()
    {
        if (!HasWork)
        {
            return false;
        }

        var machine = state.Machine;
        using (var finished = snapshots.TakeFinished())
        {
            // Discard the checkpoint if a snapshot from the leader has replaced the state machine it was taken from.
            if (finished?.Owner == machine)
            {
                machine.Adopt(finished);
            }
        }

        var isWanted = _isWanted;
        _isWanted = false;
        var hasStateToSave = RunCheckIfDue(machine);
        BeginIfDue(isWanted: hasStateToSave || isWanted);
        return true;
    }

    /// <summary>
    /// Begins a checkpoint if one is due, unless another is being written or the backoff after a failure has not
    /// passed.
    /// </summary>
    public void BeginIfDue(bool isWanted = false, bool isAtEndOfFile = false)
    {
        var machine = state.Machine;
        var applied = new LogIndex(machine.Applied.Index);
        var stats = machine.Stats;
        _mostMemorySinceTrim = Math.Max(_mostMemorySinceTrim, stats.NativeBytes);
        _isOverLimit = stats.PendingBytes >= _memory.ValueBytes
            || stats.UnflushedBytes >= (long)ThrottleSegments * machine.Options.SegmentBytes;
        var needsRoot = isWanted || IsReclaimDue(machine) || _schedule.IsDue(applied, snapshots.NewestBytes);
        var isDue = needsRoot || isAtEndOfFile || _isOverLimit || linker.IsCheckpointDue(machine);
        if (!isDue || applied == LogIndex.Zero || !snapshots.MayTake)
        {
            return;
        }

        // Segments alone free the memory of values. A root that is larger than they are would make puts wait longer.
        _mayLackRoot = !needsRoot && snapshots.NewestBytes > stats.UnflushedBytes;
        _hasBegunSinceCheck = true;
        if (!_mayLackRoot)
        {
            _schedule.Begun(applied);
        }

        var last = new EntryId(new Term(machine.Applied.Term), applied);
        var metadata = new SnapshotMetadata(last, Config.Index, Config.Config);
        snapshots.Take(machine.BeginCheckpoint(snapshots.MayRewrite), metadata, mayOmitRoot: _mayLackRoot);
    }

    /// <summary>Called before a batch is applied, to begin a checkpoint that can link a whole WAL file.</summary>
    public void BeginIfFileEnds()
    {
        if (linker.IsAtEndOfSmallFile(state.Machine))
        {
            BeginIfDue(isAtEndOfFile: true);
        }
    }

    private bool IsReclaimDue(StateMachine machine) =>
        machine.HasCompactedSinceCheckpoint || (machine.HasSegmentsToRewrite && snapshots.MayRewrite);

    // Returns whether the member has time for a checkpoint, and values or a root to save.
    private bool RunCheckIfDue(StateMachine machine)
    {
        if (!_isCheckDue)
        {
            return false;
        }

        _isCheckDue = false;

        // Free the discarded memory chunks and segment files whose readers have finished.
        if (machine.Table.HasRetired)
        {
            machine.Sweep();
        }

        var isIdle = _revisionAtLastCheck == machine.CurrentRevision;
        _revisionAtLastCheck = machine.CurrentRevision;

        // Return memory to the system once its use has fallen notably below the peak.
        if (isIdle && _mostMemorySinceTrim - machine.Stats.NativeBytes >= machine.Options.SegmentBytes / 4)
        {
            _mostMemorySinceTrim = 0;
            machine.Table.FreeSpares();
            trimMemory?.Invoke();
        }

        // Until a root lists the new segments, recovery depends on the WAL alone. So save one as soon as a burst ends.
        var isRootDue = _mayLackRoot && !_hasBegunSinceCheck;
        _hasBegunSinceCheck = false;
        return isRootDue || (isIdle && machine.Stats.UnflushedBytes >= machine.Options.SegmentBytes / IdleShare);
    }
}
