using System.Collections.Immutable;

namespace Quorate.Client;

/// <summary>An immutable set of keys, kept as sorted intervals that neither overlap nor touch.</summary>
internal sealed class IntervalSet
{
    private static readonly Comparer<Interval> ByFirst =
        Comparer<Interval>.Create(static (left, right) => left.First.CompareTo(right.First));

    private IntervalSet(ImmutableList<Interval> items, long size) => (Items, Size) = (items, size);

    /// <summary>The empty set.</summary>
    public static IntervalSet Empty { get; } = new([], 0);

    /// <summary>The intervals, in order.</summary>
    public ImmutableList<Interval> Items { get; }

    /// <summary>The size of the intervals' bounds in a commit, in bytes.</summary>
    public long Size { get; }

    /// <summary>Whether the set contains the key.</summary>
    public bool Contains(Bytes key) => LastUpTo(key) is >= 0 and var at && Items[at].Contains(key);

    /// <summary>Whether the set contains the whole interval.</summary>
    public bool Covers(Interval keys) =>
        keys.IsEmpty || (LastUpTo(keys.First) is >= 0 and var at && Items[at].Covers(keys));

    /// <summary>Returns a set that also contains the given interval.</summary>
    public IntervalSet Add(Interval keys)
    {
        if (Covers(keys))
        {
            return this;
        }

        var before = LastUpTo(keys.First);
        var start = before >= 0 && Items[before].Touches(keys) ? before : before + 1;
        var (end, size) = (start, Size);
        for (; end < Items.Count && Items[end].Touches(keys); end++)
        {
            keys = keys.Hull(Items[end]);
            size -= Items[end].Size;
        }

        return new IntervalSet(Items.RemoveRange(start, end - start).Insert(start, keys), size + keys.Size);
    }

    // Returns the index of the last interval that starts at or before the key, or -1 if there is none.
    private int LastUpTo(Bytes key)
    {
        var at = Items.BinarySearch(new Interval(key, key), ByFirst);
        return at >= 0 ? at : ~at - 1;
    }
}
