using System.Runtime.InteropServices;

namespace Quorate.Mvcc;

/// <summary>
/// Allocates and frees the native memory of the key index, a copy-on-write tree with one writer. Each write batch
/// creates a new version of the tree. A block that was removed from the tree is freed once no reader uses a version
/// that contains it. A slow reader therefore keeps only its own version's blocks alive. If <c>poison</c> is set, freed
/// blocks are overwritten and never reused, to expose any use after free.
/// </summary>
internal sealed unsafe class IndexMemory(int retiredMax, bool poison) : IDisposable
{
    /// <summary>The byte that overwrites freed blocks if <c>poison</c> is set, to expose any use after free.</summary>
    public const byte PoisonByte = 0xDD;

    private const int SpareMax = 4096;

    private readonly Stack<nint> _spareLeaves = new();
    private readonly Stack<nint> _spareInner = new();
    private readonly List<nint> _poisoned = [];
    private readonly List<Retired> _fresh = [];
    private readonly List<Retired> _held = [];
    private readonly List<long> _pins = [];
    private long _heldOldestPin;
    private int _heldScanAt;

    /// <summary>Memory held, in bytes.</summary>
    public long BytesAllocated { get; private set; }

    /// <summary>The size of the blocks that are in the writer's version of the tree.</summary>
    public long TreeBytes { get; private set; }

    /// <summary>The number of blocks that have left the tree but are not freed yet.</summary>
    public int RetiredCount => _fresh.Count + _held.Count;

    /// <summary>Whether enough blocks have been removed from the tree to make a <c>Sweep</c> worthwhile.</summary>
    public bool IsSweepDue => _fresh.Count >= retiredMax;

    public IndexNode* NewNode(BlockKind kind, long batch)
    {
        var spare = kind == BlockKind.Leaf ? _spareLeaves : _spareInner;
        var bytes = kind == BlockKind.Leaf ? IndexNode.LeafBytes : IndexNode.InnerBytes;
        var node = (IndexNode*)(spare.Count > 0 ? spare.Pop() : Allocate(bytes));
        node->Head = new BlockHead { BornIn = batch, Bytes = bytes, Kind = kind };
        TreeBytes += bytes;
        return node;
    }

    public ulong NewSeparator(ReadOnlySpan<byte> key, long batch)
    {
        var bytes = sizeof(BlockHead) + key.Length;
        var block = (BlockHead*)Allocate(bytes);
        *block = new BlockHead { BornIn = batch, Bytes = bytes, Kind = BlockKind.Separator };
        key.CopyTo(new Span<byte>(block + 1, key.Length));
        TreeBytes += bytes;
        return (ulong)block;
    }

    /// <summary>
    /// Retires a block that has left the tree. It is freed immediately unless a reader could still reach it.
    /// </summary>
    public void Retire(void* block, long batch)
    {
        TreeBytes -= ((BlockHead*)block)->Bytes;
        var bornIn = ((BlockHead*)block)->BornIn;
        if (bornIn == batch)
        {
            Free((nint)block);
        }
        else
        {
            _fresh.Add(new Retired((nint)block, bornIn, batch));
        }
    }

    /// <summary>
    /// Frees the removed blocks that no reader can reach. Blocks that an earlier sweep had to keep are rechecked only
    /// when the oldest version being read changes, or when the number of kept blocks has doubled. This keeps the
    /// amortized cost per block constant.
    /// </summary>
    public void Sweep(PinTable pins)
    {
        pins.Collect(_pins);
        MoveOrFree(_fresh);
        var oldest = _pins.Count > 0 ? _pins[0] : 0;
        if (_held.Count > 0 && (oldest != _heldOldestPin || _held.Count >= _heldScanAt))
        {
            KeepPinned();
            _heldOldestPin = oldest;
            _heldScanAt = (2 * _held.Count) + retiredMax;
        }
    }

    /// <summary>Frees a block that the tree no longer needs, without regard to readers.</summary>
    public void Free(nint block)
    {
        var head = (BlockHead*)block;
        if (poison)
        {
            // Overwrite the block and never reuse it, so that a read after the free is noticed.
            NativeMemory.Fill(head, (nuint)head->Bytes, PoisonByte);
            _poisoned.Add(block);
            return;
        }

        // Nodes have fixed sizes, so some are kept for reuse. Separator keys vary in size.
        var spare = head->Kind == BlockKind.Leaf ? _spareLeaves : _spareInner;
        if (head->Kind != BlockKind.Separator && spare.Count < SpareMax)
        {
            spare.Push(block);
            return;
        }

        BytesAllocated -= head->Bytes;
        NativeMemory.Free(head);
    }

    /// <summary>Frees the nodes that were kept for reuse.</summary>
    public void FreeSpares()
    {
        while (_spareLeaves.TryPop(out var block) || _spareInner.TryPop(out block))
        {
            BytesAllocated -= ((BlockHead*)block)->Bytes;
            NativeMemory.Free((void*)block);
        }
    }

    /// <summary>
    /// Frees all blocks that have left the tree. The caller must first free the blocks that are still in it.
    /// </summary>
    public void Dispose()
    {
        foreach (var retired in _fresh.Concat(_held))
        {
            NativeMemory.Free((void*)retired.Block);
        }

        FreeSpares();
        foreach (var block in _poisoned)
        {
            NativeMemory.Free((void*)block);
        }

        _fresh.Clear();
        _held.Clear();
        _poisoned.Clear();
        BytesAllocated = 0;
        TreeBytes = 0;
    }

    private nint Allocate(int bytes)
    {
        BytesAllocated += bytes;
        return (nint)NativeMemory.Alloc((nuint)bytes);
    }

    private void MoveOrFree(List<Retired> retired)
    {
        foreach (var block in retired)
        {
            if (IsPinned(block))
            {
                _held.Add(block);
            }
            else
            {
                Free(block.Block);
            }
        }

        retired.Clear();
    }

    private void KeepPinned()
    {
        var kept = 0;
        for (var i = 0; i < _held.Count; i++)
        {
            if (IsPinned(_held[i]))
            {
                _held[kept++] = _held[i];
            }
            else
            {
                Free(_held[i].Block);
            }
        }

        _held.RemoveRange(kept, _held.Count - kept);
    }

    private bool IsPinned(in Retired block) => PinTable.IsAnyPinned(_pins, block.BornIn, block.RetiredIn);

    private readonly record struct Retired(nint Block, long BornIn, long RetiredIn);
}
