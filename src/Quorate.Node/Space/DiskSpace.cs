using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Keeps enough disk space in reserve to write a checkpoint. Without that, a full disk would stay full, because deletes
/// and compactions free space only at the next checkpoint; see docs/adr/0041-full-disks.md. A placeholder file, the
/// ballast, occupies the space until it is needed. This class is owned by the background loop, and does nothing if the
/// disk cannot be measured.
/// </summary>
/// <param name="context">The group's settings and clock.</param>
/// <param name="state">Supplies the store's current size, applied index and compact revision.</param>
/// <param name="store">The checkpoint files, whose sizes affect how much space to reserve.</param>
/// <param name="wal">The WAL, whose growth this limits.</param>
/// <param name="measure">Measures the disk; null if there is none.</param>
/// <param name="logger">Logs when free space falls below the reserve, and when it recovers.</param>
internal sealed class DiskSpace(
    GroupContext context, StateInUse state, CheckpointStore store, Wal wal, Func<DiskRoom?>? measure, ILogger logger)
{
    // The limit on values that wait in memory for a checkpoint, in multiples of the value file size. The apply loop
    // pauses at this limit.
    private const int UnflushedSegmentsMax = 4;

    // A disk shortage ends only when free space exceeds the reserve by a quarter, to avoid flapping.
    private const int ReliefShare = 4;

    // Resizing the ballast replaces its file, so a change of up to an eighth is skipped.
    private const int BallastToleranceShare = 8;

    private const int BallastShareMax = 8;
    private const int MeasuresPerWalSegment = 16;

    // With more free space than this, no space is reserved for checkpoints. The disk cannot fill up before the next
    // measurement, so there is still time to reserve it later.
    private const long AmpleBytes = 8L << 30;

    private readonly MemberOptions _options = context.Options;
    private readonly long _valueFileBytes = store.StateOptions.SegmentBytes;
    private readonly Ballast _ballast = new(store.Snapshots.Files, context.Options.DataDirectory);
    private (long Tick, long WalBytes)? _measured;
    private (long WalBytes, FloorTable Floors, ulong Applied, DiskPressure Pressure)? _requested;
    private long _headroomBytes = long.MaxValue;
    private long _resizeTick;
    private long _walUnstalledTick;
    private bool _isCheckpointing;
    private bool _isCheckpointOutOfSpace;
    private volatile DiskUsage? _usage;
    private volatile bool _isShort;
    private volatile bool _hasReserve = true;

    /// <summary>Whether the WAL has its own disk, so that it does not compete with checkpoints for space.</summary>
    public bool HasWalDisk { get; init; }

    /// <summary>Whether the WAL is waiting for free space.</summary>
    public required Func<bool> IsWalStalled { get; init; }

    /// <summary>The size of the committed entries that wait for apply.</summary>
    public required Func<long> UnappliedBytes { get; init; }

    /// <summary>
    /// Whether free space will be below the configured reserve once all committed values have been written by a
    /// checkpoint. Thread-safe.
    /// </summary>
    public bool IsShort => _isShort;

    /// <summary>
    /// Whether the disk has the configured minimum of free space right now. A corrupt member waits for this before it
    /// repairs itself. It does not use <c>IsShort</c>, which also counts the space for the next checkpoint, because a
    /// corrupt member never writes that checkpoint. Thread-safe.
    /// </summary>
    public bool HasReserve => _hasReserve;

    /// <summary>The last disk measurement; null if there is none. Thread-safe.</summary>
    public DiskUsage? Usage => _usage;

    /// <summary>How aggressively the member should free disk space.</summary>
    public DiskPressure Pressure { get; private set; }

    /// <summary>The free space, including the space that the ballast file reserves.</summary>
    public long AvailableBytes { get; private set; }

    /// <summary>
    /// Roughly how many bytes a checkpoint may spend on rewriting existing value files. The limit shrinks with the free
    /// disk space, but is always enough to merge two small files.
    /// </summary>
    public long RewriteBytesMax => Math.Max(_valueFileBytes / 4, _headroomBytes - _valueFileBytes);

    private long Now => context.Clock.Now;

    /// <summary>Measures the disk periodically, and more often while the WAL grows.</summary>
    /// <param name="isReceiving">
    /// Whether a snapshot is being received. If so, the ballast file is not resized, to leave space for the snapshot.
    /// </param>
    public void MeasureIfDue(bool isReceiving)
    {
        if (isReceiving)
        {
            _resizeTick = Now + _options.ElectionTicks;
        }

        var intervalTicks = ComputeIntervalTicks();
        if (measure is not null && IsMeasurementDue(intervalTicks))
        {
            Update();
        }
    }

    /// <summary>
    /// Returns true if a checkpoint should run to free disk space. It does not request another one until more space
    /// could be freed, for example after a compaction or after the WAL has grown.
    /// </summary>
    public bool TakeCheckpointRequest()
    {
        if (Pressure == DiskPressure.None)
        {
            return false;
        }

        var root = state.Root;

        // A disk that has just become full gets a checkpoint at once, and another whenever entries have been applied.
        var isDue = _requested is not { } last
            || root.Tables.Floors != last.Floors
            || wal.WrittenBytes - last.WalBytes >= _options.SegmentBytes / 2
            || (Pressure == DiskPressure.Full && (root.Applied.Index != last.Applied || Pressure != last.Pressure));
        if (isDue)
        {
            _requested = (wal.WrittenBytes, root.Tables.Floors, root.Applied.Index, Pressure);
        }

        return isDue;
    }

    /// <summary>Called when a checkpoint starts.</summary>
    public void OnCheckpointBegun() => _isCheckpointing = true;

    /// <summary>Called when a checkpoint succeeds, or fails for a reason other than a full disk.</summary>
    public void OnCheckpointEnded()
    {
        _isCheckpointing = false;
        _isCheckpointOutOfSpace = false;
        _measured = null;
        _resizeTick = 0;
    }

    /// <summary>
    /// Called when a checkpoint runs out of disk space. Tries to free the space that the placeholder (ballast) file
    /// reserves. Returns true if it did, in which case the checkpoint can be retried.
    /// </summary>
    public bool OnCheckpointOutOfSpace()
    {
        _isCheckpointing = measure is not null && ReleaseBallast();
        _isCheckpointOutOfSpace = !_isCheckpointing;
        Update();
        return _isCheckpointing;
    }

    /// <summary>
    /// Called before a snapshot of this size is received. If the snapshot would take more than half of the free space,
    /// releases the space reserved for checkpoints, unless the snapshot would not fit even then.
    /// </summary>
    public void OnSnapshotOffered(long bytes)
    {
        if (measure?.Invoke() is { FreeBytes: var free } && free / 2 < bytes && bytes <= free + _ballast.Measure())
        {
            ReleaseBallast();
        }
    }

    private int ComputeIntervalTicks()
    {
        // The last measurement does not reflect this stall yet.
        if (Pressure != DiskPressure.Full && IsWalStalled())
        {
            return 1;
        }

        return Pressure == DiskPressure.None ? _options.ElectionTicks : _options.HeartbeatTicks;
    }

    private bool IsMeasurementDue(int intervalTicks)
    {
        if (_measured is not { } last)
        {
            return true;
        }

        return Now - last.Tick >= intervalTicks
            || wal.WrittenBytes - last.WalBytes >= _options.SegmentBytes / MeasuresPerWalSegment;
    }

    // Measures the disk, then resizes the ballast and limits the WAL's growth. Headroom is the space that remains after
    // a full-size ballast, the data that checkpoints have yet to write (`pending`) and the reserve.
    private void Update()
    {
        _measured = (Now, wal.WrittenBytes);
        if (measure?.Invoke() is not { TotalBytes: > 0 } disk)
        {
            Pressure = DiskPressure.None;
            wal.Limit(growthBytesMax: null, shedsPrepared: false);
            return;
        }

        var stats = state.Root.Stats;
        var ballast = _ballast.Measure();
        var isStalled = IsWalStalled();
        var pending = stats.UnflushedBytes + UnappliedBytes();
        var target = ComputeBallastBytes(stats, disk);
        var reserve = disk.Reserve(_options.DiskReserveBytes);
        AvailableBytes = disk.FreeBytes + ballast;
        _headroomBytes = AvailableBytes - target - pending - reserve;
        _hasReserve = disk.FreeBytes >= reserve;
        UpdateShortage(reserve);
        _usage = new DiskUsage(disk.TotalBytes, disk.FreeBytes, _isShort ? 0 : _headroomBytes)
        {
            UsableBytes = _headroomBytes + reserve,
        };
        Pressure = ComputePressure(isStalled);
        if (!isStalled)
        {
            _walUnstalledTick = Now;
        }

        // A checkpoint normally has priority for the free space, because completing it lets the WAL reuse old files.
        // But if the WAL stays stalled for lack of space, the WAL gets all of it. The blocked entries may be the very
        // deletes and compactions that would free more space.
        var isWalFirst = !HasWalDisk && !_isCheckpointing && Now - _walUnstalledTick > 2 * _options.HeartbeatTicks;
        var spare = disk.FreeBytes - pending - (_valueFileBytes / 4);
        if (isWalFirst)
        {
            ReleaseBallast();
        }
        else if (Pressure != DiskPressure.Full)
        {
            // With ample space, no ballast is needed: if the disk fills suddenly, deleting old WAL files frees enough.
            // Deleting a file that a checkpoint has hard-linked frees nothing, so keep the ballast if that can happen.
            // The threshold doubles while a ballast exists, to avoid flapping.
            var isAmple = _headroomBytes > (ballast > 0 ? 2 * AmpleBytes : AmpleBytes) && !wal.HasLinkableSegments;
            var resized = ResizeBallast(ballast, isAmple ? 0 : target, spare);
            spare -= resized - ballast;
        }

        LimitWal(isWalFirst ? disk.FreeBytes : spare);
    }

    private DiskPressure ComputePressure(bool isWalStalled)
    {
        if (isWalStalled || _isCheckpointOutOfSpace)
        {
            return DiskPressure.Full;
        }

        var isLow = _isShort || _headroomBytes < UnflushedSegmentsMax * _valueFileBytes;
        return isLow ? DiskPressure.Low : DiskPressure.None;
    }

    private void LimitWal(long availableBytes)
    {
        // The WAL is limited only under pressure. On a disk of its own, it may still grow by any amount.
        long? growthBytesMax = null;
        if (Pressure != DiskPressure.None)
        {
            growthBytesMax = HasWalDisk ? long.MaxValue : availableBytes;
        }

        wal.Limit(growthBytesMax, shedsPrepared: _isCheckpointOutOfSpace && !HasWalDisk);
    }

    // Returns the size for the ballast, the placeholder file that reserves disk space for one checkpoint. That space
    // must hold the unflushed values, up to one tombstone per key, and the list of value files. Returns 0 for a small
    // store, where deleting a preallocated WAL file on the same disk frees enough space.
    private long ComputeBallastBytes(StateMachineStats stats, DiskRoom disk)
    {
        var stored = stats.SegmentBytes + stats.UnflushedBytes;
        var needed = Math.Min(stored, UnflushedSegmentsMax * _valueFileBytes) + stats.RecordBytes
            + store.Snapshots.NewestBytes;
        if (HasWalDisk)
        {
            needed = Math.Max(needed, _valueFileBytes);
        }

        return needed < _valueFileBytes / 4 ? 0 : Math.Min(needed, disk.TotalBytes / BallastShareMax);
    }

    // Moves the ballast file's size toward the target, growing by at most `spare`. Returns the size to budget for, even
    // if resizing failed. Attempts are spaced out, and more so after a failure.
    private long ResizeBallast(long current, long target, long spare)
    {
        var wanted = Math.Min(target, current + Math.Max(0, spare));
        var growth = wanted - current;
        var isCloseEnough = Math.Abs(growth) <= current / BallastToleranceShare;
        if (isCloseEnough || Now < _resizeTick)
        {
            return current;
        }

        // A running checkpoint needs space for its next file.
        if (_isCheckpointing && spare - growth < _valueFileBytes)
        {
            return current;
        }

        var startedAt = Now;
        var isResized = _ballast.Resize(wanted);
        _resizeTick = startedAt + (isResized ? _options.HeartbeatTicks : _options.ElectionTicks);
        return wanted;
    }

    private bool ReleaseBallast()
    {
        _resizeTick = Now + (2 * _options.ElectionTicks);
        var bytes = _ballast.Measure();
        var isReleased = bytes > 0 && _ballast.Resize(0);
        if (isReleased)
        {
            logger.BallastReleased(_options.DataDirectory, bytes >> 20);
        }

        return isReleased;
    }

    private void UpdateShortage(long reserve)
    {
        var usableMiB = Math.Max(0, _headroomBytes + reserve) >> 20;
        if (!_isShort && _headroomBytes < 0)
        {
            _isShort = true;
            logger.ShortOfRoom(_options.DataDirectory, usableMiB, reserve >> 20);
        }
        else if (_isShort && _headroomBytes >= reserve / ReliefShare)
        {
            _isShort = false;
            logger.HasReserveAgain(_options.DataDirectory, usableMiB);
        }
    }
}
