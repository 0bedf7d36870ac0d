using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// Sorts record positions by key, and by write order within a key. It compares eight key bytes at a time as numbers, so
/// most records are read only once.
/// </summary>
internal sealed unsafe class KeySort(IRecordChunks records)
{
    /// <summary>
    /// Marks duplicates in the sorted output: set on a record's position if the preceding record has the same key.
    /// </summary>
    public const ulong RepeatBit = 2;

    // Groups of up to FewCount keys are sorted by comparing whole keys, which is faster for small groups. The sort also
    // falls back to that at a recursion depth of LevelsMax, which only very long common prefixes reach.
    private const int FewCount = 24;
    private const int LevelsMax = 64;
    private const int SampleCount = 64;

    /// <summary>
    /// Sorts record positions by key. The input must be in ascending order of position. Each position keeps its
    /// <see cref="KeyIndex.TombstoneBit"/>.
    /// </summary>
    /// <param name="positions">The positions.</param>
    /// <param name="scratch">A buffer of the same length.</param>
    public void Sort(Span<ulong> positions, Span<ulong> scratch)
    {
        if (!positions.IsEmpty)
        {
            Sort(positions, scratch, depth: 0, level: 0);
        }
    }

    private void Sort(Span<ulong> positions, Span<ulong> heads, int depth, int level)
    {
        // Skip the prefix that all keys share. Guess it from a sample, and scan all keys only if the guess is wrong.
        var common = FindCommonPrefix(positions, depth, stride: (positions.Length / SampleCount) + 1);
        while (!TryReadHeads(positions, common, heads))
        {
            common = FindCommonPrefix(positions, depth, stride: 1);
        }

        // Sort by the next 8 bytes of each key, and then sort each group in which those are equal.
        heads.Sort(positions);
        for (int first = 0, end = 1; first < positions.Length; first = end++)
        {
            while (end < heads.Length && heads[end] == heads[first])
            {
                end++;
            }

            if (end - first > 1)
            {
                SortTies(positions[first..end], heads[first..end], common.Length + sizeof(ulong), level + 1);
            }
        }
    }

    // Sorts keys that are equal up to `depth`: a large group by its next 8 bytes, and any other by whole keys.
    private void SortTies(Span<ulong> positions, Span<ulong> heads, int depth, int level)
    {
        if (positions.Length > FewCount && level < LevelsMax && AreAllLongerThan(positions, depth))
        {
            Sort(positions, heads, depth, level);
            return;
        }

        // After the sort, mark each record that has the same key as the one before it.
        positions.Sort(Compare);
        for (var i = positions.Length - 1; i > 0; i--)
        {
            if (KeyAt(positions[i]).SequenceEqual(KeyAt(positions[i - 1])))
            {
                positions[i] |= RepeatBit;
            }
        }
    }

    private bool TryReadHeads(Span<ulong> positions, ReadOnlySpan<byte> common, Span<ulong> heads)
    {
        for (var i = 0; i < positions.Length; i++)
        {
            var key = KeyAt(positions[i]);
            if (!key.StartsWith(common))
            {
                return false;
            }

            heads[i] = IndexNode.HeadOf(key[common.Length..]);
        }

        return true;
    }

    private bool AreAllLongerThan(Span<ulong> positions, int depth)
    {
        foreach (var position in positions)
        {
            if (KeyAt(position).Length <= depth)
            {
                return false;
            }
        }

        return true;
    }

    private ReadOnlySpan<byte> FindCommonPrefix(Span<ulong> positions, int depth, int stride)
    {
        var common = KeyAt(positions[0]);
        for (var i = positions.Length - 1; i > 0 && common.Length > depth; i -= stride)
        {
            common = common[..common.CommonPrefixLength(KeyAt(positions[i]))];
        }

        return common;
    }

    private int Compare(ulong left, ulong right)
    {
        var order = KeyAt(left).SequenceCompareTo(KeyAt(right));
        return order != 0 ? order : left.CompareTo(right);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> KeyAt(ulong position) => Record.Key(records.At(KeyIndex.PositionOf(position)));
}
