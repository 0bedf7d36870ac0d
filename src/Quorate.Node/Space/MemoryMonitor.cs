using Microsoft.Extensions.Logging;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Compares the store's memory with the <see cref="MemoryPlan"/>, so that puts stop before the system kills the
/// process. Owned by the node loop; see docs/reference/sizing.md.
/// </summary>
/// <param name="plan">The division of the memory limit.</param>
/// <param name="inMemory">Whether values stay in memory too.</param>
/// <param name="logger">Logs each crossing of a threshold.</param>
internal sealed class MemoryMonitor(MemoryPlan plan, bool inMemory, ILogger logger)
{
    // A backup may use the store's free memory up to this percentage of the threshold. The store is measured after each
    // step of growth, and one more step still stays below the warning.
    private const int BackupPercent = 70;

    private const int WarningPercent = 80;

    // A memory warning or shortage ends only when usage falls to this percentage of its threshold, to avoid flapping.
    private const int ReliefPercent = 90;

    private long _usedBytes;
    private long _recordBytes;

    // All memory, less the parts that the plan has for values and as headroom.
    private long _overflowBytes;
    private bool _isHigh;

    // The temporarily raised alarm threshold (see ComputeExtendedBytes), or 0 if the usual threshold applies.
    private long _extendedBytes;
    private volatile StoreMemory? _status;

    /// <summary>Raised on the node loop while read views hold so much old data that backups must end.</summary>
    public event Action? HoldsTooMuch;

    /// <summary>Whether the store uses so much memory that puts must stop.</summary>
    public bool IsShort { get; private set; }

    /// <summary>Whether the store is above its threshold, but only because of history that is being freed.</summary>
    public bool IsFreeing { get; private set; }

    /// <summary>The memory that the store may use; <c>long.MaxValue</c> if the limit is unknown.</summary>
    public long LimitBytes => plan.StoreBytes;

    /// <summary>The memory of the keys, versions and other tables, without what is only transient.</summary>
    public long LastingBytes { get; private set; }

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
    /// <param name="stayingBytes">
    /// While history is being freed, the memory of the part that stays. Null if nothing is being freed.
    /// </param>
    public void Measure(
        StateMachineStats store, bool isCompacted, long retainedBytes = 0, long tableBytes = 0,
        long? stayingBytes = null)
    {
        if (plan.LimitBytes is not { } limit)
        {
            return;
        }

        // "High" only logs a warning, and "short" stops puts. Each ends at a lower level than it begins. The
        // extended threshold lets a put through after a large delete, whose tombstones only a later write can free.
        var usual = plan.StoreBytes;
        var wasHigh = _isHigh;
        var wasShort = IsShort;

        Count(store, tableBytes);

        // History that policies keep is ignored if it is less than the gap between raising and clearing the alarm.
        var isHistoryFreed = isCompacted && retainedBytes < usual - ClearLevelOf(usual);
        _extendedBytes = ComputeExtendedBytes(store, isHistoryFreed, usual, tableBytes);
        _isHigh = Exceeds(usual / 100 * WarningPercent, wasHigh);
        var isOver = _usedBytes >= _extendedBytes && Exceeds(usual, wasShort);
        IsFreeing = isOver && !wasShort && stayingBytes is { } staying && FitsWhileFreeing(store, tableBytes + staying);
        IsShort = isOver && !IsFreeing;
        if (IsShort)
        {
            // A shortage ends the extension, so that it clears only at the usual level.
            _extendedBytes = 0;
        }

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
        if (plan.LimitBytes is { } limit)
        {
            _status = new StoreMemory(
                _usedBytes, Math.Max(plan.StoreBytes, _extendedBytes), limit, _isHigh,
                cluster.All.FirstOrDefault(static vitals => vitals.IsShortOfMemory)?.Member);
        }
    }

    private static long ClearLevelOf(long threshold) => threshold / 100 * ReliefPercent;

    private void Count(StateMachineStats store, long tableBytes)
    {
        // Segments take memory only in an in-memory store. Any other store frees its values with a checkpoint.
        var allBytes = store.NativeBytes + tableBytes + (inMemory ? store.SegmentBytes : 0);
        LastingBytes = allBytes - store.HeldBytes - (inMemory ? 0 : store.ValueBlockBytes);
        _recordBytes = store.RecordBytes + tableBytes;

        var spareBytes = Math.Max(0, (plan.StoreBytes / 100 * BackupPercent) - LastingBytes);
        if (store.HeldBytes > plan.HeadroomBytes + spareBytes)
        {
            HoldsTooMuch?.Invoke();
        }

        // Transient memory can outgrow the plan only by a fault, such as failing checkpoints. The alarm is then the
        // last defense against being killed.
        _overflowBytes = allBytes - plan.ValueBytes - plan.HeadroomBytes;
        _usedBytes = Math.Max(LastingBytes, _overflowBytes);
    }

    // The plan lets a delete of all keys double a full store. History that is being freed may use the part of that
    // allowance which the tombstones of the live keys would not need. So a delete never makes the store short by
    // itself, and the peak is no higher than that of such a delete.
    private bool FitsWhileFreeing(StateMachineStats store, long otherStayingBytes)
    {
        var indexBytes = (long)((double)store.IndexBytes * store.Keys / Math.Max(1, store.IndexedKeys));
        var liveBytes = store.LiveRecordBytes + indexBytes + (inMemory ? store.LiveBytes : 0);
        var stayingBytes = Math.Min(LastingBytes, liveBytes + otherStayingBytes);
        return Math.Max(_overflowBytes, (LastingBytes + stayingBytes) / 2) < plan.StoreBytes;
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
