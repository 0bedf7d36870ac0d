namespace Quorate.Mvcc;

/// <summary>Removing keys, and merging nodes that have become small.</summary>
internal sealed unsafe partial class KeyIndex
{
    private const int SmallCount = IndexNode.EntriesMax / 4;
    private const int JoinedMax = IndexNode.EntriesMax * 3 / 4;

    /// <summary>Removes a key, which must exist.</summary>
    public void Remove(ReadOnlySpan<byte> key)
    {
        StoreInvariant.Holds(_root is not null, "cannot remove a key from an empty index");
        _root = RemoveUnder(_root, key);
        while (_root is not null && !IsLeaf(_root) && _root->Head.Count == 1)
        {
            var child = IndexNode.Child(_root, 0);
            memory.Retire(_root, _batch);
            _root = child;
        }

        Count--;
    }

    // Removes a key from a subtree. Returns the subtree's updated root, or null if the subtree is now empty.
    private IndexNode* RemoveUnder(IndexNode* node, ReadOnlySpan<byte> key)
    {
        // Copy the node if readers of an older version of the tree can reach it.
        node = MakeWritable(node);
        if (IsLeaf(node))
        {
            var place = LowerBound(node, key, out var exact);
            StoreInvariant.Holds(exact, "cannot remove a key that is not in the index");
            RemoveEntry(node, place);
            return NodeOrNull(node);
        }

        var at = ChildOf(node, key);
        var child = RemoveUnder(IndexNode.Child(node, at), key);
        if (child is null)
        {
            RemoveChild(node, at);
            return NodeOrNull(node);
        }

        node->Values[at] = (ulong)child;
        if (child->Head.Count < SmallCount && node->Head.Count > 1)
        {
            // Merge the small child with its right neighbor, or with its left one if it is the last child.
            MergeChildrenIfSmall(node, at + 1 < node->Head.Count ? at : at - 1);
        }

        return node;
    }

    private IndexNode* NodeOrNull(IndexNode* node)
    {
        if (node->Head.Count > 0)
        {
            return node;
        }

        memory.Retire(node, _batch);
        return null;
    }

    // If the first child is removed, the next child takes its place and no longer needs a separator.
    private void RemoveChild(IndexNode* inner, int at)
    {
        var separator = Math.Max(at, 1);
        if (separator < inner->Head.Count)
        {
            memory.Retire((void*)inner->Separators[separator], _batch);
        }

        RemoveEntry(inner, at);
    }

    private void MergeChildrenIfSmall(IndexNode* inner, int at)
    {
        var left = IndexNode.Child(inner, at);
        var right = IndexNode.Child(inner, at + 1);
        int leftCount = left->Head.Count;
        if (leftCount + right->Head.Count > JoinedMax)
        {
            return;
        }

        left = MakeWritable(left);
        CopyEntries(right, 0, left, leftCount, right->Head.Count);
        left->Head.Count += right->Head.Count;
        var separator = inner->Separators[at + 1];
        if (IsLeaf(left))
        {
            memory.Retire((void*)separator, _batch);
        }
        else
        {
            left->Separators[leftCount] = separator;
        }

        memory.Retire(right, _batch);
        inner->Values[at] = (ulong)left;
        RemoveEntry(inner, at + 1);
        RefreshPrefix(left, areHeadsValid: false);
    }
}
