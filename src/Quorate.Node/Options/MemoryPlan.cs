namespace Quorate.Node;

/// <summary>Divides the memory limit of a node at startup; see docs/reference/sizing.md.</summary>
/// <remarks>
/// Fixed memory is reserved. Transient memory has a share, at which a cache evicts or a write waits. Only the store's
/// lasting memory (keys, versions, leases and users) is measured against a threshold.
/// </remarks>
internal sealed class MemoryPlan
{
    /// <summary>The smallest budget for client requests. It fits a few of the default maximum size.</summary>
    public const long RequestBudgetBytesMin = 32 * MiB;

    private const long MiB = 1 << 20;

    // Requests may take a quarter of the heap. The rest is for the log, peers, and garbage.
    private const int RequestBudgetShare = 4;

    // The runtime's data, generation 0, thread stacks, and the buffers of the WAL and of sockets.
    private const long RuntimeBytes = 44 * MiB;

    // A full table of request ids.
    private const long RequestIdBytes = 20 * MiB;

    // An in-memory member's WAL keeps entries between checkpoints and for slow followers.
    private const long MemoryWalBytes = 96 * MiB;

    // The store gets half of what this leaves, and at least a sixth of the limit. No release may lower the result,
    // because a store that fits today would then reject puts after an upgrade.
    private const long StoreReserveBytes = 128 * MiB;
    private const int StoreShareMin = 6;

    // The part of the headroom for a burst of the largest client requests, with their copies and garbage.
    private const long RequestBytes = 29 * MiB;

    // That part, and as much again for deletes and backups.
    private const long HeadroomBytesMin = 2 * RequestBytes;

    // Deleting all keys adds a tombstone for each, but no index entries.
    private const int HeadroomPercentMin = 70;

    // The bounds of the transient memory are multiples of this unit.
    private const long UnitBytesMin = 3 * MiB / 2, UnitBytesMax = 16 * MiB;
    private const int BurstUnits = 4, ValueUnits = 6, LogUnits = 3, EntryCacheUnits = 1;
    private const int TransientUnits = ValueUnits + LogUnits + EntryCacheUnits;

    // Small writes may exceed the leader's backlog by a quarter, so that must be more than one member has in flight.
    private const int BacklogUnits = 8;

    private const long SharedCacheBytesMax = 64 * MiB;
    private const int SharedCacheShare = 8;

    // WAL files are a multiple of their block size, which divides this.
    private const long WalFileStepBytes = 64 << 10;

    private readonly long _unitBytes = UnitBytesMax;

    /// <param name="options">The settings of the member.</param>
    /// <param name="limitBytes">The memory that the node may use; null if it is unknown.</param>
    public MemoryPlan(MemberOptions options, long? limitBytes)
    {
        var walBytes = options.InMemory ? MemoryWalBytes : 0;
        LimitBytes = limitBytes;
        FixedBytes = RuntimeBytes + RequestIdBytes + walBytes;
        ValueCacheBytes = options.InMemory ? 0 : options.ValueCacheBytes;
        if (limitBytes is not { } limit)
        {
            return;
        }

        StoreBytes = Math.Max(limit / StoreShareMin, (limit - StoreReserveBytes - walBytes - ValueCacheBytes) / 2);
        SharedCacheBytes = ValueCacheBytes == 0 ? 0 : Math.Min(SharedCacheBytesMax, limit / SharedCacheShare);

        // A backup holds the values that awaited a checkpoint when it began, and the records that are compacted while
        // it runs. So the headroom has a second share of values, and half of the store's.
        var rest = limit - FixedBytes - ValueCacheBytes - StoreBytes;
        var forUnits = rest - RequestBytes - (StoreBytes / 2);
        _unitBytes = Math.Clamp(forUnits / (TransientUnits + ValueUnits), UnitBytesMin, UnitBytesMax);
        var headroomMin = Math.Max(HeadroomBytesMin, StoreBytes / 100 * HeadroomPercentMin);
        HeadroomBytes = Math.Max(headroomMin, rest - (TransientUnits * _unitBytes));

        // In a container, .NET limits the heap to three quarters of the memory.
        RequestBudgetBytes = RequestBudgetOf(heapBytes: limit / 4 * 3);
        if (!options.HasSegmentBytes && CheckpointBytes < options.SegmentBytes)
        {
            LinkedWalFileBytes = (int)(CheckpointBytes / WalFileStepBytes * WalFileStepBytes);
        }
    }

    /// <summary>The memory that the node may use; null if it is unknown.</summary>
    public long? LimitBytes { get; }

    /// <summary>What the process needs whatever it stores.</summary>
    public long FixedBytes { get; }

    /// <summary>The lasting memory at which puts stop; <c>long.MaxValue</c> if the limit is unknown.</summary>
    public long StoreBytes { get; } = long.MaxValue;

    /// <summary>For client requests and their garbage, tombstones of deletes, and old data that backups hold.</summary>
    public long HeadroomBytes { get; }

    /// <summary>The default budget for client requests and responses, which is part of the headroom.</summary>
    public long RequestBudgetBytes { get; } = RequestBudgetBytesMin;

    /// <summary>
    /// The size of WAL files under a load of large values; null if they have their usual size. A checkpoint can link
    /// only a finished file, so the values of a whole file must fit in memory while the next one fills.
    /// </summary>
    public int? LinkedWalFileBytes { get; }

    /// <inheritdoc cref="MemberOptions.ValueCacheBytes"/>
    public long ValueCacheBytes { get; }

    /// <summary>The value cache may grow to this size, less that of the store's records.</summary>
    public long SharedCacheBytes { get; }

    /// <summary>New puts wait while this many bytes of values await a checkpoint or are in flight.</summary>
    public long BurstBytes => BurstUnits * _unitBytes;

    /// <summary>At this many bytes of values a checkpoint runs at full speed, so that puts need not wait.</summary>
    public long CheckpointBytes => BurstBytes / 2;

    /// <summary>Segments of this size are not merged, because a full checkpoint writes none much larger.</summary>
    public long SmallSegmentBytes => CheckpointBytes / 2;

    /// <summary>The most bytes of puts that this member has in flight, and of entries on their way to a peer.</summary>
    public long InFlightBytes => _unitBytes;

    /// <summary>
    /// Apply waits for a checkpoint at this many bytes of values. That is <see cref="BurstBytes"/> plus what two other
    /// members may have in flight, so it is rare unless this member's disk is slower than theirs.
    /// </summary>
    public long ValueBytes => ValueUnits * _unitBytes;

    /// <summary>A follower stops accepting entries while this many bytes wait to be applied.</summary>
    public long LogBytes => LogUnits * _unitBytes;

    /// <summary>
    /// A leader stops accepting large proposals while this many bytes are not applied. Its followers' puts do not wait
    /// for its checkpoints, so nothing else would bound them. What exceeds <see cref="LogBytes"/> takes headroom.
    /// </summary>
    public long BacklogBytes => BacklogUnits * _unitBytes;

    /// <summary>The most bytes of entries that a leader caches for slow followers.</summary>
    public long EntryCacheBytes => EntryCacheUnits * _unitBytes;

    /// <summary>How many free chunks for log entries, of 1 MiB each, are kept for reuse.</summary>
    public int FreeEntryChunks => (int)(_unitBytes / MiB);

    /// <summary>The sum of all parts. It exceeds a limit that is too small for the settings.</summary>
    public long TotalBytes =>
        FixedBytes + ValueCacheBytes + ValueBytes + LogBytes + EntryCacheBytes + StoreBytes + HeadroomBytes;

    /// <summary>The default budget for client requests with a managed heap of this size.</summary>
    public static long RequestBudgetOf(long heapBytes) =>
        Math.Max(RequestBudgetBytesMin, heapBytes / RequestBudgetShare);

    /// <summary>The smallest limit in whole MiB that is enough for these settings.</summary>
    public static long SmallestLimitBytes(MemberOptions options)
    {
        var limit = MiB;
        while (new MemoryPlan(options, limit).TotalBytes is var total && total > limit)
        {
            limit = (total + MiB - 1) / MiB * MiB;
        }

        return limit;
    }
}
