using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// Holds encoded log entries (records) in memory, where the WAL writer, peer connections and the apply loop share them.
/// It fills chunks of pinned memory in sequence. Only one loop may modify it, but any thread may read a record until
/// its chunk is freed.
/// </summary>
/// <remarks>
/// Invariant: chunks are freed oldest first, and only when all their live records were submitted to the disk, the last
/// write and apply batch that use them are acknowledged, and they are outside the cache window. There are no per-entry
/// reference counts.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LogArena
{
    // Records that no peer needs are cached only up to this size, for transactions that read the end of the log.
    private const long ReplicatedBytesMax = 4 << 20;

    private readonly LogArenaOptions _options;
    private readonly Queue<ArenaChunk> _chunks = new();
    private readonly Stack<byte[]> _free = new();

    // A ring with the locations of the records First..Last. _head is the slot of First.
    private Place[] _places = new Place[1024];
    private int _head;
    private int _count;

    private ArenaChunk? _current;
    private LogIndex _handed;
    private WriteId _persisted;
    private ulong _applied;

    /// <summary>Makes an empty arena.</summary>
    public LogArena(LogArenaOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Validate() is { Count: > 0 } faults)
        {
            throw new ArgumentException(string.Join("; ", faults), nameof(options));
        }

        _options = options;
    }

    /// <summary>The lowest log index in the arena; meaningless if the arena is empty.</summary>
    public LogIndex First { get; private set; }

    /// <summary>The highest log index in the arena, or zero if the arena is empty.</summary>
    public LogIndex Last => _count == 0 ? LogIndex.Zero : First + (_count - 1);

    /// <summary>Bytes of the chunks in use.</summary>
    public long Bytes { get; private set; }

    /// <summary>The index up to which the records are applied, and no peer will need them from memory.</summary>
    internal LogIndex Replicated { get; set; }

    /// <summary>
    /// Reserves space for the next record, which the caller must fill immediately. Its index must follow the last one,
    /// unless the arena is empty.
    /// </summary>
    public Span<byte> Reserve(EntryId id, int length)
    {
        if (_count != 0 && id.Index != Last.Next)
        {
            throw OutOfOrder(id, Last);
        }

        if (_count == 0)
        {
            First = id.Index;
            _handed = LogIndex.Zero;
        }

        var chunk = ChunkFor(length);
        AddPlace(new Place(id.Term, chunk, chunk.Used, length));
        chunk.Used += length;
        chunk.LastIndex = id.Index;
        return chunk.Bytes.AsSpan(chunk.Used - length, length);

        static InvariantViolationException OutOfOrder(EntryId entry, LogIndex last) =>
            new($"entry {entry} cannot follow index {last} in the entry cache");
    }

    /// <summary>The record of an entry; false when it is gone, was replaced, or never was here.</summary>
    public bool TryGet(EntryId id, out ReadOnlyMemory<byte> record)
    {
        if (TryFind(id.Index, out var place) && place.Term == id.Term)
        {
            record = place.Memory;
            return true;
        }

        record = default;
        return false;
    }

    /// <summary>
    /// Gets the record at a log index, whatever its term. Returns false if the arena does not hold it.
    /// </summary>
    public bool TryGet(LogIndex index, out ReadOnlyMemory<byte> record)
    {
        var here = TryFind(index, out var place);
        record = here ? place.Memory : default;
        return here;
    }

    /// <summary>
    /// Removes the records from this index on. Their memory stays allocated until the writes and apply batches that use
    /// it have completed.
    /// </summary>
    public void TruncateFrom(LogIndex first)
    {
        if (_count == 0 || first > Last)
        {
            return;
        }

        var kept = first <= First ? 0 : (int)(first - First);
        for (var position = kept; position < _count; position++)
        {
            // Lower the chunk's last index to exclude the removed records, so that they do not prevent freeing it.
            PlaceAt(position).Chunk.LastIndex = kept == 0 ? LogIndex.Zero : first.Previous;
            PlaceAt(position) = default;
        }

        _count = kept;

        // Records that replace the removed ones must not count as already submitted to the disk.
        _handed = kept == 0 ? LogIndex.Zero : LogIndex.Min(_handed, first.Previous);
    }

    /// <summary>Keeps a range of records in memory until the given WAL write is durable.</summary>
    public void HandedToDisk(WriteId write, EntryRange range)
    {
        foreach (var chunk in ChunksOf(range))
        {
            chunk.LastWrite = write;
        }

        _handed = range.IsEmpty ? _handed : LogIndex.Max(_handed, range.Last);
    }

    /// <summary>Keeps the memory of a range of records allocated until this batch of entries is applied.</summary>
    public void HandedToApply(ulong batch, EntryRange range)
    {
        foreach (var chunk in ChunksOf(range))
        {
            chunk.LastApply = batch;
        }
    }

    /// <summary>Reports that every write up to this one is durable.</summary>
    public void Persisted(WriteId upTo)
    {
        _persisted = upTo > _persisted ? upTo : _persisted;
        Release(_options.CacheBytes);
    }

    /// <summary>Records that all batches of entries up to the given batch number have been applied.</summary>
    public void AppliedBatch(ulong upTo)
    {
        _applied = Math.Max(upTo, _applied);
        Release(_options.CacheBytes);
    }

    /// <summary>
    /// Frees memory by dropping unused chunks and the records that are only cached for slow peers. Records that are
    /// still needed are kept.
    /// </summary>
    internal void Shrink()
    {
        Release(cacheBytes: 0);
        _free.Clear();
    }

    private ArenaChunk ChunkFor(int length)
    {
        if (_current is { } current && current.Bytes.Length - current.Used >= length)
        {
            return current;
        }

        // Reuse a free chunk if there is one. They all have the standard size, so a larger record needs a new chunk.
        if (length > _options.ChunkBytes || !_free.TryPop(out var bytes))
        {
            bytes = GC.AllocateUninitializedArray<byte>(Math.Max(length, _options.ChunkBytes), pinned: true);
        }

        _current = new ArenaChunk(bytes);
        _chunks.Enqueue(_current);
        Bytes += bytes.Length;
        return _current;
    }

    /// <summary>The chunks that hold records of a range, each once.</summary>
    private IEnumerable<ArenaChunk> ChunksOf(EntryRange range)
    {
        for (var index = range.First; index <= range.Last; index = index.Next)
        {
            if (TryFind(index, out var place))
            {
                yield return place.Chunk;
                index = LogIndex.Max(index, place.Chunk.LastIndex);
            }
        }
    }

    // Frees the oldest chunks and forgets their records. A few buffers of the standard size are kept for reuse.
    private void Release(long cacheBytes)
    {
        while (_chunks.TryPeek(out var oldest) && CanRelease(oldest, cacheBytes))
        {
            _chunks.Dequeue();
            Bytes -= oldest.Bytes.Length;
            while (_count > 0 && PlaceAt(0).Chunk == oldest)
            {
                PlaceAt(0) = default;
                _head = (_head + 1) & (_places.Length - 1);
                _count--;
                First = First.Next;
            }

            if (oldest.Bytes.Length == _options.ChunkBytes && _free.Count < _options.FreeChunksMax)
            {
                _free.Push(oldest.Bytes);
            }
        }
    }

    private bool CanRelease(ArenaChunk chunk, long cacheBytes)
    {
        var isInUse = chunk == _current
            || chunk.LastIndex > _handed
            || chunk.LastWrite > _persisted
            || chunk.LastApply > _applied;
        if (isInUse)
        {
            return false;
        }

        // The other chunks must still fill the cache, which is smaller for entries that are already replicated.
        var bytesLeft = Bytes - chunk.Bytes.Length;
        var bytesToCache = chunk.LastIndex <= Replicated ? Math.Min(cacheBytes, ReplicatedBytesMax) : cacheBytes;
        return bytesLeft >= bytesToCache;
    }

    private bool TryFind(LogIndex index, out Place place)
    {
        var here = _count > 0 && index >= First && index <= Last;
        place = here ? PlaceAt((int)(index - First)) : default;
        return here;
    }

    private ref Place PlaceAt(int position) => ref _places[(_head + position) & (_places.Length - 1)];

    private void AddPlace(Place place)
    {
        if (_count == _places.Length)
        {
            var larger = new Place[_places.Length * 2];
            for (var position = 0; position < _count; position++)
            {
                larger[position] = PlaceAt(position);
            }

            _places = larger;
            _head = 0;
        }

        _count++;
        PlaceAt(_count - 1) = place;
    }

    private readonly record struct Place(Term Term, ArenaChunk Chunk, int Offset, int Length)
    {
        public ReadOnlyMemory<byte> Memory => new(Chunk.Bytes, Offset, Length);
    }
}

/// <summary>
/// One block of pinned memory. Its last log index, write and apply batch determine when it can be freed.
/// </summary>
internal sealed class ArenaChunk(byte[] bytes)
{
    public byte[] Bytes { get; } = bytes;

    public int Used { get; set; }

    /// <summary>The highest log index in this chunk, ignoring truncated entries; zero if there is none.</summary>
    public LogIndex LastIndex { get; set; }

    /// <summary>The newest WAL write that uses this chunk.</summary>
    public WriteId LastWrite { get; set; }

    /// <summary>The newest apply batch that uses this chunk.</summary>
    public ulong LastApply { get; set; }
}
