using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// All versions of all keys in revision order: an append-only log of <see cref="Record"/>s in chunks. The compactor
/// replaces a run of chunks with its surviving records, in the same order, so that one scan is always in revision
/// order. One writer; readers hold a <see cref="RecordSequence"/> of an open view.
/// </summary>
internal sealed unsafe class RevisionLog(IRecordChunks chunks, int chunkBytes) : IDisposable
{
    private readonly List<Retired> _retired = [];
    private ChunkPart[] _parts = new ChunkPart[16];
    private long _batch;
    private long _sweptOldestPin;
    private int _sweptCount;

    public int Count { get; private set; }

    public int ChunkBytes => chunkBytes;

    public long RecordBytes { get; private set; }

    /// <summary>The memory of retired chunks and of compacted records that open views keep from being freed.</summary>
    public long HeldBytes { get; private set; }

    public int RetiredCount => _retired.Count;

    public IRecordChunks Chunks => chunks;

    public RecordSequence Sequence => new(_parts, Count, Count == 0 ? 0 : _parts[Count - 1].Chunk.Used);

    public ChunkPart this[int at] => _parts[at];

    /// <summary>Begins a write batch. All changes from now on belong to that batch.</summary>
    public void BeginBatch(long batch) => _batch = batch;

    /// <summary>Appends a record with its key, value, time and author; the caller fills the other fields.</summary>
    public ulong Append(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out Record* record, PackedStamp stamp = default)
    {
        var bytes = Record.BytesOf(key.Length, value.Length) + stamp.InlineBytes;
        var tail = Count == 0 ? null : _parts[Count - 1].Chunk;
        if (tail is null || tail.Capacity - tail.Used < bytes + Record.LifetimeBytesMax)
        {
            tail = chunks.Open(Math.Max(chunkBytes, bytes + Record.LifetimeBytesMax), _batch);
            Add(tail);
        }

        var offset = tail.Take(bytes);
        var position = tail.Position + (ulong)offset;
        var address = (byte*)tail.Address + offset;
        RecordBytes += bytes;

        record = (Record*)address;
        *record = new Record(key.Length, value.Length) { Stamp = stamp };
        key.CopyTo(new Span<byte>(address + Record.HeadBytes, key.Length));
        value.CopyTo(new Span<byte>(address + Record.HeadBytes + key.Length, value.Length));
        return position;
    }

    /// <summary>
    /// Sets the create revision, version and lease of the record just appended. Set its other fields first.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void SetLifetime(Record* last, in KeyLifetime lifetime)
    {
        if (last->Lifetime != lifetime)
        {
            last->Extend(lifetime);
            _parts[Count - 1].Chunk.Extend(last->LifetimeBytes);
            RecordBytes += last->LifetimeBytes;
        }
    }

    /// <summary>
    /// Adds a record's size to its chunk's estimate of how many bytes compaction could free. Call it for a tombstone,
    /// or for a version that has been superseded.
    /// </summary>
    public void AddReclaimable(ulong position, Record* record) =>
        chunks.ChunkOf(position).ReclaimableBytes += record->Bytes;

    /// <summary>The last record that is not newer than a revision, or null.</summary>
    public Record* LastAt(long revision)
    {
        // Count the parts that begin at or before the revision. The record is in the last of them.
        var low = 0;
        var high = Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            if (FirstOf(middle)->ModRevision <= revision)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        if (low == 0)
        {
            return null;
        }

        var found = FirstOf(low - 1);
        var part = _parts[low - 1];

        // The log's last part is still growing, so its end is that of the chunk.
        var end = (byte*)part.Chunk.Address + (low == Count ? part.Chunk.Used : part.End);
        for (var next = found; next < end && next->ModRevision <= revision; next = (Record*)((byte*)next + next->Bytes))
        {
            found = next;
        }

        return found;
    }

    /// <summary>
    /// Replaces consecutive parts (byte ranges of chunks) of the log. The caller must call <c>Retire</c> for each chunk
    /// that is no longer used.
    /// </summary>
    public void Replace(int first, int count, ReadOnlySpan<ChunkPart> replacement)
    {
        // Build a new array, because readers may still be using the old one.
        var changed = new ChunkPart[Math.Max(_parts.Length, Count + replacement.Length)];
        Array.Copy(_parts, changed, first);
        replacement.CopyTo(changed.AsSpan(first));
        Array.Copy(_parts, first + count, changed, first + replacement.Length, Count - first - count);
        for (var i = first; i < first + count; i++)
        {
            RecordBytes -= _parts[i].Bytes;
        }

        foreach (var part in replacement)
        {
            RecordBytes += part.Bytes;
        }

        _parts = changed;
        Count += replacement.Length - count;
    }

    /// <summary>Schedules a chunk to be freed once no open view can reach it.</summary>
    public void Retire(RecordChunk chunk)
    {
        SetHeld(chunk, chunk.Capacity);
        _retired.Add(new Retired(chunk, _batch));
    }

    /// <summary>Sets how much of a chunk counts toward <see cref="HeldBytes"/>.</summary>
    public void SetHeld(RecordChunk chunk, long bytes)
    {
        HeldBytes += bytes - chunk.HeldBytes;
        chunk.HeldBytes = bytes;
    }

    /// <summary>
    /// Frees the chunks that were passed to <c>Retire</c> and that no open view can reach. Skips the scan if neither
    /// the oldest open view nor the number of retired chunks has changed since the last call.
    /// </summary>
    public void Sweep(List<long> pins)
    {
        var oldest = pins.Count > 0 ? pins[0] : 0;
        if (oldest == _sweptOldestPin && _retired.Count == _sweptCount)
        {
            return;
        }

        var kept = 0;
        for (var i = 0; i < _retired.Count; i++)
        {
            var retired = _retired[i];
            if (PinTable.IsAnyPinned(pins, retired.Chunk.BornIn, retired.RetiredIn))
            {
                _retired[kept++] = retired;
            }
            else
            {
                SetHeld(retired.Chunk, 0);
                chunks.Drop(retired.Chunk);
            }
        }

        _retired.RemoveRange(kept, _retired.Count - kept);
        _sweptOldestPin = oldest;
        _sweptCount = kept;
    }

    public void Dispose() => chunks.Dispose();

    private Record* FirstOf(int at) => (Record*)(_parts[at].Chunk.Address + _parts[at].Start);

    private void Add(RecordChunk chunk)
    {
        if (Count == _parts.Length)
        {
            // Copy to a new array, because a reader may be scanning the old one.
            var grown = new ChunkPart[Count * 2];
            _parts.CopyTo(grown, 0);
            _parts = grown;
        }

        if (Count > 0)
        {
            // Set End on the chunk that was last until now. Readers share this array, but the update is safe: for their
            // last chunk, they use RecordSequence.TailEnd instead of End.
            _parts[Count - 1] = _parts[Count - 1] with { End = _parts[Count - 1].Chunk.Used };
        }

        _parts[Count++] = new ChunkPart(chunk, 0, 0);
    }

    private readonly record struct Retired(RecordChunk Chunk, long RetiredIn);
}
