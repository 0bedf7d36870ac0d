namespace Quorate.Mvcc;

/// <summary>Bulk loading, from the leaves up.</summary>
internal sealed unsafe partial class KeyIndex
{
    // Fill nodes to only 7/8, because the first insert would split a full node.
    private const int BuiltCount = IndexNode.EntriesMax * 7 / 8;

    /// <summary>Fills an empty tree from leaf values whose keys are unique and ascending.</summary>
    public void Build(ReadOnlySpan<ulong> values)
    {
        StoreInvariant.Holds(_root is null, $"cannot bulk load {values.Length} keys into an index that is not empty");
        var level = new List<Split>((values.Length / BuiltCount) + 1);
        for (var at = 0; at < values.Length; at += BuiltCount)
        {
            var leaf = memory.NewNode(BlockKind.Leaf, _batch);
            leaf->Head.Count = (byte)Math.Min(BuiltCount, values.Length - at);
            values.Slice(at, leaf->Head.Count).CopyTo(new Span<ulong>(leaf->Values, IndexNode.EntriesMax));
            RefreshPrefix(leaf, areHeadsValid: false);
            level.Add(new Split(at == 0 ? 0 : ShortestSeparator(level[^1].Right, leaf), leaf));
        }

        while (level.Count > 1)
        {
            level = BuildAbove(level);
        }

        _root = level.Count == 0 ? null : level[0].Right;
        Count = values.Length;
    }

    // Builds the parent level for these nodes. A first child needs no separator, so its separator moves up a level.
    private List<Split> BuildAbove(List<Split> children)
    {
        var level = new List<Split>((children.Count / BuiltCount) + 1);
        for (var at = 0; at < children.Count; at += BuiltCount)
        {
            var inner = memory.NewNode(BlockKind.Inner, _batch);
            inner->Head.Count = (byte)Math.Min(BuiltCount, children.Count - at);
            for (var i = 0; i < inner->Head.Count; i++)
            {
                inner->Values[i] = (ulong)children[at + i].Right;
                inner->Separators[i] = i == 0 ? 0 : children[at + i].Separator;
            }

            RefreshPrefix(inner, areHeadsValid: false);
            level.Add(new Split(children[at].Separator, inner));
        }

        return level;
    }
}
