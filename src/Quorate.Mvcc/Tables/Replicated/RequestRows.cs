using System.Collections.Immutable;
using Row = Quorate.Mvcc.SessionTable.Row;

namespace Quorate.Mvcc;

/// <summary>
/// The rows of the <see cref="SessionTable"/>, oldest first and by id. Immutable. Both trees hold small arrays of rows,
/// because a tree node for each row would nearly double the memory, which a small container cannot spare.
/// </summary>
internal sealed class RequestRows
{
    public static readonly RequestRows Empty = new([], removed: 0, []);

    private const int PageRows = 24;

    private static readonly Comparer<Row> IdOrder = Comparer<Row>.Create(static (a, b) => a.Id.CompareTo(b.Id));
    private static readonly Comparer<Row[]> PageOrder =
        Comparer<Row[]>.Create(static (a, b) => a[0].Id.CompareTo(b[0].Id));

    // Every page but the last is full. The first one starts with rows that have been removed.
    private readonly ImmutableList<Row[]> _byAge;
    private readonly int _removed;

    // As in a B-tree, a page is split when it overflows, and dropped when it is empty.
    private readonly ImmutableList<Row[]> _byId;

    private RequestRows(ImmutableList<Row[]> byAge, int removed, ImmutableList<Row[]> byId)
    {
        _byAge = byAge;
        _removed = removed;
        _byId = byId;
        Count = byAge.IsEmpty ? 0 : ((byAge.Count - 1) * PageRows) + byAge[^1].Length - removed;
    }

    public int Count { get; }

    public IEnumerable<Row> All => _byAge.SelectMany(static page => page).Skip(_removed);

    public IEnumerable<Row> AllById => _byId.SelectMany(static page => page);

    public Row this[int at] => _byAge[(_removed + at) / PageRows][(_removed + at) % PageRows];

    public Row? Find(UInt128 id)
    {
        var key = new Row(id, 0, 0);
        var page = _byId.IsEmpty ? [] : _byId[PageOf(_byId.BinarySearch([key], PageOrder))];
        var at = Array.BinarySearch(page, key, IdOrder);
        return at >= 0 ? page[at] : null;
    }

    /// <summary>Appends a row whose id is not in use.</summary>
    public RequestRows Add(Row row)
    {
        var byAge = _byAge is [.., { Length: < PageRows } last]
            ? _byAge.SetItem(_byAge.Count - 1, [.. last, row])
            : _byAge.Add([row]);
        return new(byAge, _removed, _byId.IsEmpty ? [[row]] : InsertById(row));
    }

    public RequestRows RemoveOldest(int count)
    {
        var byId = _byId.ToBuilder();
        foreach (var row in All.Take(count))
        {
            var number = PageOf(byId.BinarySearch([row], PageOrder));
            if (byId[number] is [_, _, ..] page)
            {
                var at = Array.BinarySearch(page, row, IdOrder);
                byId[number] = [.. page.AsSpan(..at), .. page.AsSpan(at + 1)];
            }
            else
            {
                byId.RemoveAt(number);
            }
        }

        var (emptiedPages, removed) = Math.DivRem(_removed + count, PageRows);
        return new(_byAge.RemoveRange(0, emptiedPages), removed, byId.ToImmutable());
    }

    // Converts the result of a binary search to the last page that starts at or before the id, or else the first page.
    private static int PageOf(int found) => found >= 0 ? found : Math.Max(0, ~found - 1);

    private ImmutableList<Row[]> InsertById(Row row)
    {
        const int Half = PageRows / 2;
        var number = PageOf(_byId.BinarySearch([row], PageOrder));
        var page = _byId[number];
        var at = ~Array.BinarySearch(page, row, IdOrder);
        Row[] grown = [.. page.AsSpan(..at), row, .. page.AsSpan(at)];
        return grown.Length <= PageRows
            ? _byId.SetItem(number, grown)
            : _byId.SetItem(number, grown[..Half]).Insert(number + 1, grown[Half..]);
    }
}
