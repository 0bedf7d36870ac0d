namespace Quorate.Mvcc;

/// <summary>How far this member has physically removed compacted history, which happens after the compaction.</summary>
/// <param name="Restored">The floors of the snapshot that the store was loaded from.</param>
/// <param name="InMemory">The floors below which records may have been freed.</param>
/// <param name="OnDisk">The floors below which values may have been left out of segments.</param>
internal readonly record struct DroppedFloors(HistoryFloors Restored, HistoryFloors InMemory, HistoryFloors OnDisk)
{
    /// <summary>The oldest revision from which no key has gaps.</summary>
    public long Highest => Math.Max(Restored.Compact, Math.Max(InMemory.Compact, OnDisk.Compact));

    /// <summary>The oldest revision from which a range of keys has no gaps.</summary>
    public long Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => Math.Max(
        Restored.HighestOf(key, rangeEnd),
        Math.Max(InMemory.HighestOf(key, rangeEnd), OnDisk.HighestOf(key, rangeEnd)));
}
