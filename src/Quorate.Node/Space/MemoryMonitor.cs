using Microsoft.Extensions.Logging;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Compares the store's memory with the limit of the process, so that puts stop before the system kills it. Owned by
/// the node loop; see docs/operations/space.md.
/// </summary>
/// <param name="options">The settings of the member.</param>
/// <param name="limitBytes">The memory that the process may use; null if it is unknown.</param>
/// <param name="logger">Logs each crossing of a threshold.</param>
internal sealed class MemoryMonitor(MemberOptions options, long? limitBytes, ILogger logger)
{
    // Memory reserved for the runtime, the WAL's buffers, the entry cache, the ids of recent requests, and values that
    // wait for a checkpoint.
    private const long OverheadBytes = 128 << 20;

    // The memory reserved for an in-memory member's WAL, which keeps entries between checkpoints and for slow
    // followers.
    private const long MemoryWalBytes = 96 << 20;

    // Up to this many bytes that are waiting for a checkpoint do not count toward the memory alarm. A spike in writes
    // uses that memory only briefly, because the next checkpoint frees it.
    private const long BurstBytesMax = 64 << 20;

    // The store gets at least a sixth of the memory, because the reserved amounts may exceed a small limit.
    private const int SmallLimitShare = 6;

    private const int WarningPercent = 80;

    // A memory warning or shortage ends only when usage falls to this percentage of its threshold, to avoid flapping.
    private const int ReliefPercent = 90;

    private long _usedBytes;
    private long _recordBytes;
    private bool _isHigh;

    // The temporarily raised alarm threshold (see ComputeExtendedBytes), or 0 if the usual threshold applies.
    private long _extendedBytes;
    private volatile StoreMemory? _status;

    /// <summary>Whether the store uses so much memory that puts must stop.</summary>
    public bool IsShort { get; private set; }

    /// <summary>The memory that the store may use; <c>long.MaxValue</c> if the limit is unknown.</summary>
    public long LimitBytes => limitBytes is { } limit ? ComputeUsualAlarmBytes(limit) : long.MaxValue;

    /// <summary>The higher of two estimates of the memory in use. The alarm uses the first.</summary>
    public long PeakBytes { get; private set; }

    /// <summary>The last measurement; null if there is none yet or no memory limit. Thread-safe.</summary>
    public StoreMemory? Status => _status;

    /// <summary>The cluster that the suggested commands name.</summary>
    public UInt128 ClusterId { get; init; }

    private string Remedy => TypedCommand.ForCluster(TypedCommand.StepsToFreeMemory, ClusterId);

    /// <summary>Whether the store has grown or shrunk so much that it should be measured again now.</summary>
    public bool HasChanged(StoreRoot root) =>
        Math.Abs(root.Stats.RecordBytes + root.Tables.MemoryBytes - _recordBytes) > LimitBytes / SpacePolicy.StepShare;

    /// <summary>Updates <see cref="IsShort"/>.</summary>
    /// <param name="store">The current size of the store.</param>
    /// <param name="isCompacted">Whether the store is compacted up to its current revision.</param>
    /// <param name="retainedBytes">The history that policies keep, which no compaction can free.</param>
    /// <param name="tableBytes">The memory of the other replicated tables, such as leases and users.</param>
    public void Measure(StateMachineStats store, bool isCompacted, long retainedBytes = 0, long tableBytes = 0)
    {
        if (limitBytes is not { } limit)
        {
            return;
        }

        // "High" only logs a warning, and "short" stops puts. Each ends at a lower level than it begins. The
        // extended threshold lets a put through after a large delete, whose tombstones only a later write can free.
        var usual = ComputeUsualAlarmBytes(limit);
        var wasHigh = _isHigh;
        var wasShort = IsShort;

        // Segments take memory only in an in-memory store. Any other store can free memory by flushing values to disk.
        var adjustment = options.InMemory ? store.SegmentBytes : -EstimateFlushableBytes(store);
        _usedBytes = store.NativeBytes + tableBytes + adjustment;

        // History that policies keep is ignored if it is less than the gap between raising and clearing the alarm.
        var isHistoryFreed = isCompacted && retainedBytes < usual - ClearLevelOf(usual);
        _extendedBytes = ComputeExtendedBytes(store, isHistoryFreed, usual, tableBytes);
        _isHigh = Exceeds(usual / 100 * WarningPercent, wasHigh);
        IsShort = _usedBytes >= _extendedBytes && Exceeds(usual, wasShort);
        if (IsShort)
        {
            // A shortage ends the extension, so that it clears only at the usual level.
            _extendedBytes = 0;
        }

        _recordBytes = store.RecordBytes + tableBytes;
        PeakBytes = Math.Max(_usedBytes, _recordBytes + store.IndexBytes);

        var alarm = Math.Max(usual, _extendedBytes);
        if (IsShort && !wasShort)
        {
            logger.MemoryIsShort(_usedBytes >> 20, limit >> 20, Remedy);
        }
        else if (_isHigh && !wasHigh)
        {
            logger.MemoryIsHigh(_usedBytes >> 20, alarm >> 20, limit >> 20, Remedy);
        }
        else if ((wasShort && !IsShort) || (wasHigh && !_isHigh))
        {
            logger.MemoryIsLower(_usedBytes >> 20, alarm >> 20);
        }
    }

    /// <summary>Updates <see cref="Status"/>.</summary>
    public void Publish(ClusterVitals cluster)
    {
        if (limitBytes is { } limit)
        {
            _status = new StoreMemory(
                _usedBytes, Math.Max(ComputeUsualAlarmBytes(limit), _extendedBytes), limit, _isHigh,
                cluster.All.FirstOrDefault(static vitals => vitals.IsShortOfMemory)?.Member);
        }
    }

    private static long ClearLevelOf(long threshold) => threshold / 100 * ReliefPercent;

    // Estimates how much memory a checkpoint will free. A checkpoint frees unflushed values but not their keys. The
    // estimate assumes that values make up the same share of the unflushed bytes as of the whole store. It is too
    // low for a burst of large values in a store of many keys. Small members depend on that: at a limit of 256 MiB or
    // less, they may not have room for both their keys and BurstBytesMax.
    private static long EstimateFlushableBytes(StateMachineStats store)
    {
        var unflushed = store.UnflushedBytes;
        var rest = store.NativeBytes - store.UnflushedBytes;
        var valueShare = 1 - Math.Clamp((double)rest / Math.Max(1, Math.Max(store.KeptBytes, unflushed)), 0, 1);
        return Math.Min(store.NativeBytes, (long)(valueShare * Math.Min(unflushed, BurstBytesMax)));
    }

    // The alarm threshold is half of the available memory. The other half lets users delete keys to clear the alarm:
    // each delete adds a tombstone, so deleting all keys doubles the number of versions until the next compaction.
    private long ComputeUsualAlarmBytes(long limit)
    {
        var reserved = OverheadBytes + (options.InMemory ? MemoryWalBytes : options.ValueCacheBytes);
        return Math.Max(limit / SmallLimitShare, (limit - reserved) / 2);
    }

    // Breaks a deadlock after a large delete. The delete's tombstones can keep memory usage above the alarm threshold.
    // Compaction frees them only after another write, but the alarm blocks puts. In that case, this returns a threshold
    // just above the current usage, which lets a put through.
    private long ComputeExtendedBytes(StateMachineStats store, bool isCompacted, long usual, long tableBytes)
    {
        var extended = _usedBytes + usual - ClearLevelOf(usual);
        var liveBytes = tableBytes + ((double)(_usedBytes - tableBytes) * store.Keys / Math.Max(1, store.IndexedKeys));
        return isCompacted && liveBytes < ClearLevelOf(usual) ? extended : Math.Min(_extendedBytes, extended);
    }

    private bool Exceeds(long threshold, bool didBefore) =>
        _usedBytes >= (didBefore ? ClearLevelOf(threshold) : threshold);
}
