namespace Quorate.Mvcc;

/// <summary>
/// Maps a key to the position of its newest record: a copy-on-write B+tree in native memory (see
/// <see cref="IndexNode"/>). A write batch copies a node before first changing it, so earlier versions of the tree stay
/// intact. There is one writer. Any thread may search a version that it has pinned to keep it from being freed.
/// </summary>
/// <remarks>
/// Invariants: keys ascend through the leaves; every leaf has an entry; a node changes only in the batch that made it.
/// </remarks>
internal sealed unsafe partial class KeyIndex(IRecordChunks records, IndexMemory memory) : IDisposable
{
    /// <summary>Set in a leaf value if the key's newest version is a delete.</summary>
    public const ulong TombstoneBit = 1;

    private const ulong PositionMask = ~7UL;

    private IndexNode* _root;
    private long _batch;

    /// <summary>The root as the writer sees it; 0 is an empty tree.</summary>
    public nint Root => (nint)_root;

    /// <summary>Keys in the tree, deleted ones included.</summary>
    public long Count { get; private set; }

    /// <summary>Begins a batch: from now on nodes of earlier batches are copied before they change.</summary>
    public void BeginBatch(long batch) => _batch = batch;

    /// <summary>Returns the record whose position is stored in a leaf entry's value.</summary>
    public Record* RecordOf(ulong value) => records.At(value & PositionMask);

    /// <summary>
    /// Extracts the record's position from a leaf entry's value, without flags such as the tombstone bit.
    /// </summary>
    public static ulong PositionOf(ulong value) => value & PositionMask;

    /// <summary>Looks up a key in the tree with the given root node. Returns its leaf value, or 0 if absent.</summary>
    public ulong Find(nint root, ReadOnlySpan<byte> key)
    {
        var node = (IndexNode*)root;
        if (node is null)
        {
            return 0;
        }

        while (!IsLeaf(node))
        {
            node = IndexNode.Child(node, ChildOf(node, key));
        }

        var at = LowerBound(node, key, out var exact);
        return exact ? node->Values[at] : 0;
    }

    /// <summary>
    /// The index of the leaf's first entry whose key is greater than or equal to <paramref name="key"/>.
    /// </summary>
    public int LowerBound(IndexNode* leaf, ReadOnlySpan<byte> key, out bool exact)
    {
        exact = false;
        IndexNode.Prefetch(leaf);
        var order = ComparePrefix(leaf, key);
        if (order != 0)
        {
            return order < 0 ? 0 : leaf->Head.Count;
        }

        // A head is the 8 key bytes after the leaf's prefix. The whole key is read only if the heads are equal.
        var head = IndexNode.HeadOf(key[leaf->Head.PrefixLength..]);
        var low = 0;
        int high = leaf->Head.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var other = leaf->Heads[middle];
            var compared = other == head
                ? Record.Key(RecordOf(leaf->Values[middle])).SequenceCompareTo(key)
                : other < head ? -1 : 1;
            if (compared == 0)
            {
                exact = true;
                return middle;
            }

            if (compared < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>The child of an inner node in which a key belongs: the last whose separator is not above it.</summary>
    public static int ChildOf(IndexNode* inner, ReadOnlySpan<byte> key)
    {
        var order = ComparePrefix(inner, key);
        if (order != 0)
        {
            return order < 0 ? 0 : inner->Head.Count - 1;
        }

        // A head is the 8 key bytes after the node's prefix. The search starts at 1, because child 0 has no separator.
        var head = IndexNode.HeadOf(key[inner->Head.PrefixLength..]);
        var low = 1;
        int high = inner->Head.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var other = inner->Heads[middle];
            var isAbove = other == head
                ? IndexNode.SeparatorKey(inner->Separators[middle]).SequenceCompareTo(key) > 0
                : other > head;
            if (isAbove)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        return low - 1;
    }

    /// <summary>Whether a node is a leaf. Stops the process if the memory is not a live node.</summary>
    public static bool IsLeaf(IndexNode* node)
    {
        var kind = node->Head.Kind;
        if (kind is not (BlockKind.Leaf or BlockKind.Inner))
        {
            throw NotANode(kind);
        }

        return kind == BlockKind.Leaf;

        static StoreInvariantException NotANode(BlockKind kind) =>
            new($"the key index points to freed or overwritten memory, whose block kind is {kind}");
    }

    /// <summary>Frees all memory. There must be no readers left.</summary>
    public void Dispose()
    {
        if (_root is not null)
        {
            FreeTree(_root);
            _root = null;
        }

        memory.Dispose();
    }

    // Negative if the key sorts before all keys of the node, positive if after all, and 0 if it has the node's prefix.
    private static int ComparePrefix(IndexNode* node, ReadOnlySpan<byte> key)
    {
        int length = node->Head.PrefixLength;
        if (length == 0)
        {
            return 0;
        }

        var prefix = IndexNode.PrefixOf(node);
        if (key.Length >= length)
        {
            return key[..length].SequenceCompareTo(prefix);
        }

        // The key is shorter than the prefix, so it sorts first if they agree up to its end.
        var order = key.SequenceCompareTo(prefix[..key.Length]);
        return order != 0 ? order : -1;
    }

    private void FreeTree(IndexNode* node)
    {
        if (!IsLeaf(node))
        {
            for (var i = 0; i < node->Head.Count; i++)
            {
                FreeTree(IndexNode.Child(node, i));
                if (i > 0)
                {
                    memory.Free((nint)node->Separators[i]);
                }
            }
        }

        memory.Free((nint)node);
    }
}
