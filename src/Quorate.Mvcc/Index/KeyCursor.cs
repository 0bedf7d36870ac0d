using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// A cursor over one version of the key index, in key order. The caller must keep that version's memory from being
/// freed while the cursor is in use.
/// </summary>
internal unsafe struct KeyCursor
{
    private const int DepthMax = 16;

    private fixed ulong _nodes[DepthMax];
    private fixed int _places[DepthMax];
    private int _depth;
    private IndexNode* _leaf;
    private int _at;

    /// <summary>Whether the cursor is at an entry, rather than before the first or after the last.</summary>
    public readonly bool IsAtEntry => _leaf is not null;

    /// <summary>The value that the index stores for the key at the cursor.</summary>
    public readonly ulong Value => _leaf->Values[_at];

    /// <summary>A cursor at the first entry whose key is not below <paramref name="key"/>.</summary>
    public static KeyCursor Seek(KeyIndex index, nint root, ReadOnlySpan<byte> key)
    {
        var cursor = default(KeyCursor);
        if (cursor.TryFind(index, root, key))
        {
            cursor.SkipEnd();
        }

        return cursor;
    }

    /// <summary>A cursor at the last entry whose key is below <paramref name="key"/>.</summary>
    public static KeyCursor SeekBelow(KeyIndex index, nint root, ReadOnlySpan<byte> key)
    {
        var cursor = default(KeyCursor);
        if (cursor.TryFind(index, root, key))
        {
            cursor.MovePrevious();
        }

        return cursor;
    }

    /// <summary>A cursor at the last entry.</summary>
    public static KeyCursor SeekLast(nint root)
    {
        var cursor = default(KeyCursor);
        if (root != 0)
        {
            cursor.DescendRight((IndexNode*)root);
        }

        return cursor;
    }

    /// <summary>Whether two cursors over the same version of the index are at the same position.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly bool IsAt(in KeyCursor other) => _leaf == other._leaf && (_leaf is null || _at == other._at);

    /// <summary>Moves to the next entry.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void MoveNext()
    {
        if (++_at >= _leaf->Head.Count)
        {
            SkipEnd();
        }
    }

    /// <summary>
    /// Skips the rest of the current leaf node, but not beyond <paramref name="end"/>. Returns the number of live keys
    /// skipped; <c>passed</c> also counts tombstones. No records are read.
    /// </summary>
    public int SkipLeaf(in KeyCursor end, out int passed)
    {
        var stop = _leaf == end._leaf ? end._at : _leaf->Head.Count;
        passed = stop - _at;
        var live = passed;
        for (; _at < stop; _at++)
        {
            live -= (_leaf->Values[_at] & KeyIndex.TombstoneBit) != 0 ? 1 : 0;
        }

        SkipEnd();
        return live;
    }

    /// <summary>Moves to the entry before.</summary>
    public void MovePrevious()
    {
        _at--;
        SkipBegin();
    }

    // Finds the position where a key is or would be, which may be after the last entry of its leaf.
    private bool TryFind(KeyIndex index, nint root, ReadOnlySpan<byte> key)
    {
        var node = (IndexNode*)root;
        if (node is null)
        {
            return false;
        }

        while (!KeyIndex.IsLeaf(node))
        {
            node = Descend(node, KeyIndex.ChildOf(node, key));
        }

        _leaf = node;
        _at = index.LowerBound(node, key, out _);
        return true;
    }

    private IndexNode* Descend(IndexNode* node, int at)
    {
        if (_depth >= DepthMax)
        {
            throw TooDeep();
        }

        _nodes[_depth] = (ulong)node;
        _places[_depth] = at;
        _depth++;
        return IndexNode.Child(node, at);

        static StoreInvariantException TooDeep() => new($"the key index is more than {DepthMax} levels deep");
    }

    private void DescendLeft(IndexNode* node)
    {
        while (!KeyIndex.IsLeaf(node))
        {
            node = Descend(node, 0);
        }

        _leaf = node;
        _at = 0;
    }

    private void DescendRight(IndexNode* node)
    {
        while (!KeyIndex.IsLeaf(node))
        {
            node = Descend(node, node->Head.Count - 1);
        }

        _leaf = node;
        _at = node->Head.Count - 1;
    }

    // If the cursor is past a leaf's last entry, moves it to the first entry of the next leaf.
    private void SkipEnd()
    {
        if (_at < _leaf->Head.Count)
        {
            return;
        }

        _leaf = null;
        while (_depth > 0)
        {
            _depth--;
            var parent = (IndexNode*)_nodes[_depth];
            var next = _places[_depth] + 1;
            if (next < parent->Head.Count)
            {
                DescendLeft(Descend(parent, next));
                return;
            }
        }
    }

    // If the cursor is before a leaf's first entry, moves it to the last entry of the previous leaf.
    private void SkipBegin()
    {
        if (_at >= 0)
        {
            return;
        }

        _leaf = null;
        while (_depth > 0)
        {
            _depth--;
            var previous = _places[_depth] - 1;
            if (previous >= 0)
            {
                DescendRight(Descend((IndexNode*)_nodes[_depth], previous));
                return;
            }
        }
    }
}
