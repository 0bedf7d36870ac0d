namespace Quorate.Mvcc;

/// <summary>
/// Manages value storage for the writer. New values are appended to memory blocks (the tail), which segment files
/// replace once a checkpoint is durable. Replaced blocks and files are released when no reader still holds a version of
/// the store that uses them.
/// </summary>
internal sealed class SegmentTable(RevisionLog log, StateMachineOptions options) : IDisposable
{
    // Resizing the value cache empties it. To keep that rare, its size changes only in steps of 1/8 of the memory
    // budget for keys and cached values.
    private const int CacheSteps = 8;

    private readonly List<(IDisposable Resource, long BornIn, long RetiredIn)> _retired = [];
    private long _cacheBornIn;
    private long _batch;
    private long _flushedBytes;
    private volatile bool _hasRewriteLeft;

    /// <summary>The segment files and memory blocks that currently hold the values.</summary>
    public SegmentSet Current { get; private set; } =
        new([], [], TailStart: 1, HistoryFloors.None, new ValueCache(bytes: 0));

    /// <summary>
    /// Where the next value will be appended. <c>Row</c> is the sequence number that the value will get. <c>Bytes</c>
    /// is the total size of the key versions appended so far, measured in their on-disk format.
    /// </summary>
    public (long Row, long Bytes) TailEnd { get; private set; } = (1, 0);

    /// <summary>Where the Raft log stores the large values that no checkpoint has written yet.</summary>
    public LoggedValues Logged { get; } = new(options);

    /// <inheritdoc cref="StateMachineStats.UnflushedBytes"/>
    public long UnflushedBytes => TailEnd.Bytes - _flushedBytes;

    /// <inheritdoc cref="StateMachineStats.ValueBlockBytes"/>
    public long BlockBytes { get; private set; }

    /// <inheritdoc cref="StateMachineStats.SegmentBytes"/>
    public long FileBytes { get; private set; }

    /// <summary>
    /// Whether a checkpoint should rewrite some segment files, keeping only their live versions. Thread-safe.
    /// </summary>
    public bool HasRewriteLeft => _hasRewriteLeft;

    /// <summary>Whether any replaced files or caches are still waiting to be released by <c>Sweep</c>.</summary>
    public bool HasRetired => _retired.Count > 0;

    /// <summary>
    /// Sets the number of the write batch that is being applied. Files and memory blocks are tagged with this number
    /// when they are added and when they are replaced. The tags show which readers may still be using them.
    /// </summary>
    public void BeginBatch(long batch) => _batch = batch;

    /// <summary>Appends the value of a new version, and returns its row number.</summary>
    public long Append(int keyAndStampBytes, ReadOnlySpan<byte> value)
    {
        var row = TailEnd.Row;
        while (Current.Tail is not [.., var last] || !last.TryAppend(row, value))
        {
            var chunk = log.Chunks.Open(Math.Max(log.ChunkBytes, TailBlock.CapacityFor(value.Length)), _batch);
            Current = Current with { Tail = [.. Current.Tail, new TailBlock(chunk, row)] };
            BlockBytes += chunk.Capacity;
        }

        TailEnd = (row + 1, TailEnd.Bytes + SegmentRow.BytesOf(keyAndStampBytes, value.Length));
        Logged.Add(row, value);
        return row;
    }

    /// <summary>
    /// Initializes an empty table with the segment files of a loaded state, and takes ownership of them.
    /// </summary>
    public void Restore(Segment[] files, in MetaRow meta, ReplicatedTables tables)
    {
        TailEnd = (files is [.., var last] ? last.LastRow + 1 : 1, 0);
        Use(files, [], TailEnd.Row, meta, tables);
    }

    /// <summary>
    /// Takes ownership of a durable checkpoint's segment files. The files and memory blocks that they replace are
    /// released later, when no reader uses them.
    /// </summary>
    public void Adopt(Segment[] files, (long Row, long Bytes) tailEnd, in MetaRow meta, ReplicatedTables tables)
    {
        var kept = files.Select(static segment => segment.Info.Id).Order().ToArray();
        _retired.AddRange(Current.Files
            .Where(segment => Array.BinarySearch(kept, segment.Info.Id) < 0)
            .Select(segment => ((IDisposable)segment.File, segment.BornIn, _batch)));

        var tail = Current.Tail;
        var end = tailEnd.Row;
        var flushed = 0;
        while (flushed < tail.Length && (flushed + 1 < tail.Length ? tail[flushed + 1].FirstRow : TailEnd.Row) <= end)
        {
            var chunk = tail[flushed++].Chunk;
            BlockBytes -= chunk.Capacity;
            log.Retire(chunk);
        }

        Logged.RemoveBefore(end);
        _flushedBytes = tailEnd.Bytes;
        Use(files, tail[flushed..], end, meta, tables);
    }

    /// <summary>
    /// Releases the replaced files and caches that no reader can still use. <paramref name="pins"/> lists the batch
    /// numbers of the store versions that readers hold.
    /// </summary>
    public void Sweep(List<long> pins)
    {
        for (var at = _retired.Count - 1; at >= 0; at--)
        {
            var (resource, bornIn, retiredIn) = _retired[at];
            if (!PinTable.IsAnyPinned(pins, bornIn, retiredIn))
            {
                resource.Dispose();
                _retired.RemoveAt(at);
            }
        }
    }

    /// <summary>Closes all files. The memory blocks belong to the revision log, which frees them.</summary>
    public void Dispose()
    {
        Sweep(pins: []);
        Array.ForEach(Current.Files, static segment => segment.File.Dispose());
        Current.Cache.Dispose();
    }

    private void Use(Segment[] files, TailBlock[] tail, long tailStart, in MetaRow meta, ReplicatedTables tables)
    {
        files = [.. files.Select(segment => segment.BornIn == 0 ? segment with { BornIn = _batch } : segment)];
        var floors = new HistoryFloors(tables.Floors.Ranges, meta.CompactRevision.Value);
        Current = new SegmentSet(files, tail, tailStart, floors, ResizeCache());
        FileBytes = files.Sum(static segment => segment.DiskBytes);
        _hasRewriteLeft = RewritePlan.Choose(files, options.SmallSegmentBytes, options.SegmentBytes).Contains(true);
    }

    // The value cache and the keys share a memory budget, and the cache gets what the keys do not use. A small store is
    // then read without system calls, while a large one uses the memory for its keys.
    private ValueCache ResizeCache()
    {
        var wanted = Math.Max(options.ValueCacheBytes, options.SharedCacheBytes - log.RecordBytes);
        var tolerance = wanted == options.ValueCacheBytes ? sizeof(long) : options.SharedCacheBytes / CacheSteps;
        if (Math.Abs(wanted - Current.Cache.Bytes) <= tolerance)
        {
            return Current.Cache;
        }

        _retired.Add((Current.Cache, _cacheBornIn, _batch));
        _cacheBornIn = _batch;
        return new ValueCache(wanted);
    }
}
