using System.Collections;
using System.Collections.Immutable;

namespace Quorate.Mvcc;

/// <summary>A user or a role.</summary>
internal interface INamed
{
    string Name { get; }
}

/// <summary>Sorts names by their UTF-8 bytes, as etcd does.</summary>
internal static class NameOrder
{
    public static IComparer<string> Comparer { get; } =
        Comparer<string>.Create(static (one, other) => Compare(one, other));

    public static int Compare(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
    {
        var common = one.CommonPrefixLength(other);
        return common == one.Length || common == other.Length
            ? one.Length - other.Length
            : Rank(one[common]) - Rank(other[common]);
    }

    // Maps a UTF-16 unit to its position in UTF-8 order. Surrogates encode the highest code points, so they must sort
    // after U+E000 to U+FFFF despite their lower values.
    private static int Rank(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
}

/// <summary>An immutable list in <see cref="NameOrder"/>. Lookups do not allocate.</summary>
internal sealed class NamedList<T> : IReadOnlyList<T>
    where T : class, INamed
{
    public static readonly NamedList<T> Empty = new([]);

    private readonly ImmutableList<T> _items;

    // Caches the last lookup. A request looks up its user several times, and consecutive requests tend to come from one
    // connection.
    [NonSerialized]
    private T? _lastFound;

    private NamedList(ImmutableList<T> items) => _items = items;

    public int Count => _items.Count;

    public T this[int index] => _items[index];

    /// <summary>The item with this name, or null.</summary>
    public T? Find(ReadOnlySpan<char> name)
    {
        if (_lastFound is { } last && name.SequenceEqual(last.Name))
        {
            return last;
        }

        var at = IndexOf(name);
        if (at < 0)
        {
            return null;
        }

        var found = _items[at];
        _lastFound = found;
        return found;
    }

    /// <summary>The list with an item added, or replacing the one with its name.</summary>
    public NamedList<T> With(T item)
    {
        var at = IndexOf(item.Name);
        return at < 0 ? new(_items.Insert(~at, item)) : new(_items.SetItem(at, item));
    }

    /// <summary>Returns a copy of the list without the given item, which must exist.</summary>
    public NamedList<T> Without(T item) => new(_items.RemoveAt(IndexOf(item.Name)));

    public IEnumerator<T> GetEnumerator() => _items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    // Returns the index of the name or, if it is absent, the bitwise complement of the insertion index.
    private int IndexOf(ReadOnlySpan<char> name)
    {
        var low = 0;
        var high = _items.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            var order = NameOrder.Compare(name, _items[middle].Name);
            if (order == 0)
            {
                return middle;
            }

            if (order > 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return ~low;
    }
}
