using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// Allocates record chunks in native memory, outside the managed heap. A few freed chunks of the standard size are kept
/// for reuse. If <c>poison</c> is set, freed chunks are overwritten and never reused, which exposes a use after free.
/// </summary>
internal sealed unsafe class MemoryRecordChunks(int chunkBytes, bool poison) : IRecordChunks
{
    // How many freed chunks are kept for reuse. A checkpoint frees many at once. Reusing them avoids the page faults of
    // new memory, which cost more than writing the data.
    private const int SpareMax = 32;
    private const ulong OffsetMask = (1UL << RecordChunk.OffsetBits) - 1;

    private readonly Stack<nint> _spare = new();
    private readonly Stack<int> _freeNumbers = new();
    private readonly List<nint> _poisoned = [];

    // The address of each chunk, by chunk number. A full array is replaced by a larger copy. The copy is published
    // before any record in the new chunk, so a reader that knows a record's position can always find its chunk.
    private nint[] _addresses = new nint[64];
    private RecordChunk?[] _chunks = new RecordChunk?[64];
    private int _lastNumber;

    public long BytesAllocated { get; private set; }

    /// <summary>An optional callback that maps a new chunk's pages in advance, given its address and size.</summary>
    public Action<nint, nint>? Prefault { get; set; }

    public RecordChunk Open(int capacity, long bornIn)
    {
        if (!_freeNumbers.TryPop(out var number))
        {
            number = ++_lastNumber;
        }

        if (number == _addresses.Length)
        {
            Array.Resize(ref _chunks, number * 2);
            var grown = new nint[number * 2];
            _addresses.CopyTo(grown, 0);
            Volatile.Write(ref _addresses, grown);
        }

        var chunk = new RecordChunk(number, Allocate(capacity), capacity, bornIn);
        Prefault?.Invoke(chunk.Address, capacity);
        _chunks[number] = chunk;
        Volatile.Write(ref _addresses[number], chunk.Address);
        BytesAllocated += capacity;
        return chunk;
    }

    public Record* At(ulong position) =>
        (Record*)(_addresses[position >> RecordChunk.OffsetBits] + (nint)(position & OffsetMask));

    public RecordChunk ChunkOf(ulong position) => _chunks[position >> RecordChunk.OffsetBits]!;

    public void Drop(RecordChunk chunk)
    {
        StoreInvariant.Holds(_chunks[chunk.Number] == chunk, $"record chunk {chunk.Number} is freed twice");
        _chunks[chunk.Number] = null;
        _addresses[chunk.Number] = 0;
        _freeNumbers.Push(chunk.Number);
        BytesAllocated -= chunk.Capacity;
        Free(chunk);
    }

    /// <summary>Frees the chunks that were kept for reuse.</summary>
    public void FreeSpares()
    {
        FreeAll(_spare);
        _spare.Clear();
    }

    public void Dispose()
    {
        foreach (var chunk in _chunks)
        {
            if (chunk is not null)
            {
                NativeMemory.Free((void*)chunk.Address);
            }
        }

        Array.Clear(_chunks);
        FreeSpares();
        FreeAll(_poisoned);
        _poisoned.Clear();
        BytesAllocated = 0;
    }

    private static void FreeAll(IEnumerable<nint> addresses)
    {
        foreach (var address in addresses)
        {
            NativeMemory.Free((void*)address);
        }
    }

    private nint Allocate(int capacity)
    {
        if (capacity == chunkBytes && _spare.Count > 0)
        {
            return _spare.Pop();
        }

        // An oversized chunk takes the place of spare ones, so that both together stay within the earlier peak.
        for (var replaced = capacity / chunkBytes; replaced > 0 && _spare.TryPop(out var spare); replaced--)
        {
            NativeMemory.Free((void*)spare);
        }

        return (nint)NativeMemory.Alloc((nuint)capacity);
    }

    private void Free(RecordChunk chunk)
    {
        if (poison)
        {
            NativeMemory.Fill((void*)chunk.Address, (nuint)chunk.Capacity, IndexMemory.PoisonByte);
            _poisoned.Add(chunk.Address);
        }
        else if (chunk.Capacity == chunkBytes && _spare.Count < SpareMax)
        {
            _spare.Push(chunk.Address);
        }
        else
        {
            NativeMemory.Free((void*)chunk.Address);
        }
    }
}
