namespace Quorate.Mvcc;

/// <summary>
/// Stores records; the index and the revision log know only their positions. One writer opens and drops chunks. Any
/// thread may read at positions that it got from a view that is still open.
/// </summary>
internal unsafe interface IRecordChunks : IDisposable
{
    /// <summary>Memory held, in bytes.</summary>
    long BytesAllocated { get; }

    /// <summary>
    /// Creates an empty chunk of exactly the given capacity. <paramref name="bornIn"/> is the number of the first write
    /// batch in which readers can see any of the chunk's records; see <see cref="RecordChunk.BornIn"/>.
    /// </summary>
    RecordChunk Open(int capacity, long bornIn);

    /// <summary>The record at a position.</summary>
    Record* At(ulong position);

    /// <summary>The chunk that holds a position.</summary>
    RecordChunk ChunkOf(ulong position);

    /// <summary>Frees a chunk that has no readers left.</summary>
    void Drop(RecordChunk chunk);
}
