namespace Quorate.Mvcc;

/// <summary>The size of the state at one point in time.</summary>
public sealed record StateMachineStats
{
    /// <summary>Keys that exist.</summary>
    public required long Keys { get; init; }

    /// <summary>The number of keys in the index, including deleted keys that still have a tombstone.</summary>
    public required long IndexedKeys { get; init; }

    /// <summary>Bytes of the newest versions of the keys that exist.</summary>
    public required long LiveBytes { get; init; }

    /// <summary>
    /// The size of all readable versions, which is what a snapshot holds. It is equal on all replicas at the same
    /// index, however much memory each has reclaimed.
    /// </summary>
    public required long KeptBytes { get; init; }

    /// <summary>
    /// The part of <see cref="KeptBytes"/> that is history kept by retention policies, although etcd's API reports that
    /// history as compacted.
    /// </summary>
    internal long RetainedBytes { get; init; }

    /// <summary>
    /// The size of all records in memory, including history and compacted records that are not freed yet.
    /// </summary>
    public required long RecordBytes { get; init; }

    /// <summary>The part of <see cref="RecordBytes"/> that is the newest versions of the keys that exist.</summary>
    internal long LiveRecordBytes { get; init; }

    /// <summary>Native memory held for records, and for values that are not in a segment file yet.</summary>
    public required long RecordBytesAllocated { get; init; }

    /// <summary>Native memory held for the index, including removed index nodes that are not freed yet.</summary>
    public required long IndexBytes { get; init; }

    /// <summary>
    /// The number of index tree nodes that were removed, but are not freed yet because readers may use them.
    /// </summary>
    public required long RetiredNodes { get; init; }

    /// <summary>
    /// The number of record chunks that were replaced, but are not freed yet because readers may use them.
    /// </summary>
    public required long RetiredChunks { get; init; }

    /// <summary>The number of segment files, which hold the store's values on disk.</summary>
    public int Segments { get; init; }

    /// <summary>The total size of the segment files.</summary>
    public long SegmentBytes { get; init; }

    /// <summary>The size of the versions that the next checkpoint will write to segment files.</summary>
    public long UnflushedBytes { get; init; }

    /// <summary>All native memory held, apart from the value cache.</summary>
    public long NativeBytes => RecordBytesAllocated + IndexBytes;

    /// <summary>The part of <see cref="NativeBytes"/> that the next checkpoint frees: blocks of new values.</summary>
    internal long ValueBlockBytes { get; init; }

    /// <summary>
    /// The part of <see cref="NativeBytes"/> that the current state does not need. It is held for older read views, or
    /// kept for reuse.
    /// </summary>
    internal long HeldBytes { get; init; }

    /// <summary>
    /// What awaits a checkpoint. Blocks can be half empty, and they omit the keys, whose compacted records a checkpoint
    /// also keeps in memory while it runs. So this is the larger of both measures.
    /// </summary>
    internal long PendingBytes => Math.Max(UnflushedBytes, ValueBlockBytes);
}
