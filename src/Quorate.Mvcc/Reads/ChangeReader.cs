namespace Quorate.Mvcc;

/// <summary>
/// Reads changes in revision order, from the revision log or through the key index. Its view must stay open.
/// </summary>
internal sealed unsafe class ChangeReader : IDisposable
{
    private readonly ReadView _view;
    private readonly long _oldest;
    private readonly List<nint>? _found;
    private readonly ValueReader _values;
    private readonly ValueReader _previousValues;
    private RecordScan _scan;
    private int _nextFound;
    private Record* _record;

    private ChangeReader(ReadView view, long oldest, List<nint>? found)
    {
        view.UseForScan();
        _view = view;
        _oldest = oldest;
        _found = found;
        _values = new ValueReader(view.Segments);
        _previousValues = new ValueReader(view.Segments);
    }

    /// <summary>Whether this reads the changes of all keys, instead of those found through the key index.</summary>
    public bool ReadsLog => _found is null;

    /// <summary>The revision of the current change.</summary>
    public long Revision => _record->ModRevision;

    /// <summary>The key of the current change.</summary>
    public ReadOnlySpan<byte> Key => Record.Key(_record);

    /// <summary>Whether the current change is a delete.</summary>
    public bool IsDelete => _record->IsTombstone;

    /// <summary>
    /// The current change, including its value and the previous value. To avoid reading values that are not needed,
    /// filter by <c>Key</c> first.
    /// </summary>
    public StoredChange Current => Read(withBefore: true);

    /// <summary>The version that the current change wrote.</summary>
    public PinnedVersion Version => new(_view.Segments, _record);

    /// <summary>The key's previous version; null if there was none or it is compacted.</summary>
    public PinnedVersion? PreviousVersion
    {
        get
        {
            var before = FindPrevious(_record);
            return before is not null ? new(_view.Segments, before) : null;
        }
    }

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
        StoreInvariant.Holds(
            from >= oldest && oldest >= view.HistoryStart,
            $"changes are read from revision {from}, but the compact revision is {oldest} and intact history starts "
            + $"at {view.HistoryStart}");
        return OfLogWithGaps(view, from, oldest);
    }

    /// <summary>
    /// Reads the changes from a revision that is compacted only for other keys than the caller's. The log has gaps
    /// there, so the caller must skip those keys, and <paramref name="oldest"/> must be at least the floor of its own.
    /// </summary>
    public static ChangeReader OfLogWithGaps(ReadView view, long from, long oldest) =>
        new(view, oldest, found: null) { _scan = RecordScan.From(view.Root.Records, from) };

    /// <summary>Reads the changes of one key range, by following each key's versions back to a revision.</summary>
    /// <param name="view">The view to read.</param>
    /// <param name="key">The key, or the first key of the range.</param>
    /// <param name="rangeEnd">The end of the range; see <see cref="KeyRange"/>.</param>
    /// <param name="from">The first revision.</param>
    /// <param name="budget">The most keys and versions to visit. The number visited is subtracted.</param>
    /// <returns>Null if the budget is too small, or if compaction may have discarded a needed version.</returns>
    public static ChangeReader? OfRange(
        ReadView view, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, long from, ref int budget)
    {
        var oldest = view.Root.ReadFloors.Of(key, rangeEnd).Value;

        // At the compact revision itself, a record's link to its previous version may point to freed memory.
        if (from <= oldest)
        {
            return null;
        }

        var reader = view.Reader;
        var found = new List<nint>();
        var (cursor, end) = reader.Seek(key, KeyRange.IsSingle(rangeEnd) ? (byte[])[.. key, 0] : rangeEnd);
        for (; !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = reader.LatestAt(cursor.Value);
            // Each key and each of its changes uses one unit of the budget.
            for (budget--; budget >= 0 && record is not null && record->ModRevision >= from; budget--)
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
        return new ChangeReader(view, oldest, found);
    }

    /// <summary>Like <see cref="OfRange"/>, for several ranges. It visits no key between them.</summary>
    public static ChangeReader? OfRanges(ReadView view, SpanSet ranges, long from, int budget)
    {
        List<nint> found = [];
        foreach (var range in ranges.Ranges)
        {
            using var part = OfRange(view, range.Key.Span, range.RangeEnd.Span, from, ref budget);
            if (part is null)
            {
                return null;
            }

            found.AddRange(part._found!);
        }

        return new ChangeReader(view, view.CompactRevision.Value, [.. found.OrderBy(OrderOf)]);
    }

    /// <summary>Moves to the next change; false after the last one.</summary>
    public bool MoveNext()
    {
        // Skip the versions that a compaction at revision _oldest would discard. For example, if that revision wrote a
        // key twice, skip the first write.
        do
        {
            if (_found is null)
            {
                _record = _scan.Next();
            }
            else if (_nextFound < _found.Count)
            {
                _record = (Record*)_found[_nextFound++];
            }
            else
            {
                _record = null;
            }
        }
        while (_record is not null && !Record.IsKept(_record, _oldest));

        return _record is not null;
    }

    /// <summary>The current change, valid until the next one is read.</summary>
    /// <param name="withBefore">Whether to read the previous version too.</param>
    public StoredChange Read(bool withBefore) => Change(_record, withBefore);

    /// <summary>Copies <see cref="Version"/>, or returns null if that would wait for the disk.</summary>
    public KeyValue? TryCopyVersion() => Version.TryCopy(_values);

    /// <summary>Reads an earlier change again, given its saved position.</summary>
    public StoredChange At(Mark position) => Change((Record*)position.Address, withBefore: true);

    /// <inheritdoc/>
    public void Dispose()
    {
        _values.Dispose();
        _previousValues.Dispose();
    }

    private StoredChange Change(Record* record, bool withBefore)
    {
        if (!_view.Shows(Record.Key(record)))
        {
            throw new OutOfScopeException();
        }

        var before = withBefore ? FindPrevious(record) : null;
        return new StoredChange
        {
            Kv = _values.Show(record),
            IsDelete = record->IsTombstone,
            HasBefore = before is not null,
            Before = before is not null ? _previousValues.Show(before) : default,
        };
    }

    // Versions before the compact revision may have been freed, so they are never returned.
    private Record* FindPrevious(Record* record)
    {
        var before = record;
        while (before is not null && before->ModRevision == record->ModRevision)
        {
            // One revision may write a key twice. The previous version is the one from before that whole revision.
            var previous = record->ModRevision > _oldest ? Volatile.Read(ref before->Previous) : 0;
            before = previous == 0 ? null : _view.Chunks.At(previous);
        }

        // A put that creates a key has no previous version, even if the same revision deleted that key first.
        var createsKey = !record->IsTombstone && record->CreateRevision == record->ModRevision;
        return before is not null && !before->IsTombstone && !createsKey ? before : null;
    }

    private static (long, uint) OrderOf(nint record) =>
        (((Record*)record)->ModRevision, ((Record*)record)->SubRevision);

    /// <summary>The position of a change. It is valid while the view is open.</summary>
    public readonly record struct Mark(nint Address);
}
