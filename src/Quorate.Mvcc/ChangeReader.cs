namespace Quorate.Mvcc;

/// <summary>
/// Reads changes in revision order, from the revision log or through the key index. Its view must stay open.
/// </summary>
internal sealed unsafe class ChangeReader
{
    private readonly ReadView _view;
    private readonly long _oldest;
    private readonly List<nint>? _found;
    private RecordScan _scan;
    private int _nextFound;
    private Record* _record;

    private ChangeReader(ReadView view, long oldest, List<nint>? found) =>
        (_view, _oldest, _found) = (view, oldest, found);

    /// <summary>The revision of the current change.</summary>
    public long Revision => _record->ModRevision;

    /// <summary>Its key.</summary>
    public ReadOnlySpan<byte> Key => Record.Key(_record);

    /// <summary>Whether it is a delete.</summary>
    public bool IsDelete => _record->IsTombstone;

    /// <summary>The whole change. This also looks up the previous version, so check the key first.</summary>
    public StoredChange Current => _view.Change(_record, _oldest);

    /// <summary>Identifies the current change, for <see cref="At"/>.</summary>
    public Mark Position => new((nint)_record);

    /// <summary>Reads all changes from a revision on.</summary>
    /// <param name="view">The view to read.</param>
    /// <param name="from">The first revision; at least <paramref name="oldest"/>.</param>
    /// <param name="oldest">
    /// The revision to treat as the compact revision; at least <see cref="ReadView.HistoryStart"/>.
    /// </param>
    public static ChangeReader OfLog(ReadView view, long from, long oldest)
    {
        StoreInvariant.Holds(from >= oldest && oldest >= view.HistoryStart, "only intact history is read");
        return new ChangeReader(view, oldest, found: null) { _scan = RecordScan.From(view.Root.Records, from) };
    }

    /// <summary>Reads the changes of one key range, by following each key's versions back to a revision.</summary>
    /// <param name="view">The view to read.</param>
    /// <param name="key">The key, or the first key of the range.</param>
    /// <param name="rangeEnd">By the rules of <see cref="KeyRange"/>.</param>
    /// <param name="from">The first revision.</param>
    /// <param name="budget">How many keys and versions it may visit; reduced by those that it did.</param>
    /// <returns>Null if the budget is too small, or if compaction may have cut the chains of versions.</returns>
    public static ChangeReader? OfRange(
        ReadView view, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, long from, ref int budget)
    {
        if (from <= view.CompactRevision.Value)
        {
            return null;
        }

        var (reader, found) = (view.Reader, new List<nint>());
        var (cursor, end) = reader.Seek(key, KeyRange.IsSingle(rangeEnd) ? (byte[])[.. key, 0] : rangeEnd);
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = reader.LatestAt(cursor.Value);
            while (--budget >= 0 && record is not null && record->ModRevision >= from)
            {
                found.Add((nint)record);
                var previous = Volatile.Read(ref record->Previous);
                record = previous == 0 ? null : view.Chunks.At(previous);
            }

            if (budget < 0)
            {
                return null;
            }
        }

        found.Sort(static (one, other) => OrderOf(one).CompareTo(OrderOf(other)));
        return new ChangeReader(view, view.CompactRevision.Value, found);
    }

    /// <summary>Moves to the next change; false after the last one.</summary>
    public bool MoveNext()
    {
        _record = _found is null ? _scan.Next() : _nextFound < _found.Count ? (Record*)_found[_nextFound++] : null;
        return _record is not null;
    }

    /// <summary>A change that this reader has passed.</summary>
    public StoredChange At(Mark position) => _view.Change((Record*)position.Address, _oldest);

    private static (long, uint) OrderOf(nint record) =>
        (((Record*)record)->ModRevision, ((Record*)record)->SubRevision);

    /// <summary>The position of a change. It is valid while the view is open.</summary>
    public readonly record struct Mark(nint Address);
}
