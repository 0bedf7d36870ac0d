using System.Numerics;

namespace Quorate.Mvcc;

/// <summary>
/// How the state machine uses this process's memory. These settings never affect a response, hash or snapshot. Limits
/// that are enforced when a command is applied are part of the replicated state instead.
/// </summary>
public sealed class StateMachineOptions
{
    /// <summary>
    /// The maximum size of a chunk, a block of memory that holds records. Offsets in a chunk must fit in 20 bits.
    /// </summary>
    internal const int ChunkBytesMax = 1 << 20;

    private const int ChunkBytesMin = 1 << 10;
    private const int SegmentBytesMin = 256;
    private const int SegmentBytesMax = 256 << 20;
    private const int SmallSegmentDivisor = 4;

    private long _smallSegmentBytesMax = long.MaxValue;

    /// <summary>The size of each block of memory that holds records: a power of two from 1 KiB to 1 MiB.</summary>
    public int ChunkBytes { get; init; } = ChunkBytesMax;

    /// <summary>
    /// The size of a segment file, from 256 B to 256 MiB. It is also the amount of new data that triggers a checkpoint.
    /// </summary>
    public int SegmentBytes { get; init; } = 16 << 20;

    /// <summary>How many obsolete nodes of the key index accumulate before the next attempt to free them.</summary>
    public int RetiredNodesMax { get; init; } = 512;

    /// <summary>The highest feature level that this build supports. Tests change it to simulate other builds.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Latest;

    /// <summary>Where checkpoints put values. Without a store they stay in memory.</summary>
    internal IRecordStore? Store { get; private set; }

    /// <summary>The size of the cache for values that were read from <see cref="Store"/>.</summary>
    internal long ValueCacheBytes { get; private set; }

    /// <summary>
    /// A memory budget shared by the keys and the value cache. The cache may use whatever the keys do not.
    /// </summary>
    internal long SharedCacheBytes { get; private set; }

    /// <summary>Smaller segments are merged. It is a quarter of the full size, unless memory is scarce.</summary>
    internal int SmallSegmentBytes => (int)Math.Min(SegmentBytes / SmallSegmentDivisor, _smallSegmentBytesMax);

    /// <summary>
    /// Maps all pages of newly allocated memory at once, so that filling it does not fault on each page.
    /// </summary>
    internal Action<nint, nint>? Prefault { get; private set; }

    /// <summary>For tests: additional tables, to simulate a build with a later feature level.</summary>
    internal IReadOnlyList<ReplicatedTable> LaterTables { get; init; } = [];

    /// <summary>For tests: freed memory is overwritten and never used again, so that a late reader is caught.</summary>
    internal bool PoisonFreedMemory { get; init; }

    /// <summary>
    /// For tests: checkpoints refer to values of any size in the WAL files instead of copying them. This applies even
    /// if keeping those WAL files wastes a lot of disk space.
    /// </summary>
    internal bool LinksAllValues { get; init; }

    /// <summary>Throws one exception that lists all invalid settings.</summary>
    public void Validate()
    {
        var faults = new List<string>();
        if (ChunkBytes is < ChunkBytesMin or > ChunkBytesMax || !BitOperations.IsPow2(ChunkBytes))
        {
            faults.Add(
                $"ChunkBytes is {ChunkBytes}; it must be a power of two from {ChunkBytesMin} to {ChunkBytesMax}");
        }

        if (SegmentBytes is < SegmentBytesMin or > SegmentBytesMax)
        {
            faults.Add($"SegmentBytes is {SegmentBytes}; it must be from {SegmentBytesMin} to {SegmentBytesMax}");
        }

        if (RetiredNodesMax < 1)
        {
            faults.Add($"RetiredNodesMax is {RetiredNodesMax}; it must be at least 1");
        }

        if (faults.Count > 0)
        {
            throw new ArgumentException(string.Join("; ", faults) + ".");
        }
    }

    /// <summary>A copy for a state machine that keeps its values in a record store.</summary>
    internal StateMachineOptions WithStore(
        IRecordStore store, long valueCacheBytes, long sharedCacheBytes = 0, Action<nint, nint>? prefault = null)
    {
        var copy = (StateMachineOptions)MemberwiseClone();
        copy.Store = store;
        copy.ValueCacheBytes = valueCacheBytes;
        copy.SharedCacheBytes = sharedCacheBytes;
        copy.Prefault = prefault;
        return copy;
    }

    /// <summary>A copy whose <see cref="SmallSegmentBytes"/> is at most this.</summary>
    internal StateMachineOptions WithSmallSegmentsBelow(long bytes)
    {
        var copy = (StateMachineOptions)MemberwiseClone();
        copy._smallSegmentBytesMax = bytes;
        return copy;
    }
}
