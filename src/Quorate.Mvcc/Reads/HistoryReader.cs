namespace Quorate.Mvcc;

/// <summary>
/// Reads all retained history of a view, including versions below the compact revision, within the view's
/// <see cref="ReadView.Scope"/>. The view must stay open.
/// </summary>
internal readonly struct HistoryReader(ReadView view)
{
    private readonly KeptKeys _keys = new(view.Reader, view.Root.Floors) { Root = view.Root };

    /// <summary>The least revision at which all keys of a range can be read; -1 if none was ever compacted.</summary>
    public long FloorOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        view.Root.Floors.FindHighest(key, rangeEnd)?.Floor ?? view.CompactRevision.Value;

    /// <summary>
    /// Returns the revision to read in order to see a key range as it was at <c>unixMs</c>. Returns null if the
    /// remaining history does not show the range at that time.
    /// </summary>
    public long? RevisionAt(long unixMs, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        var root = view.Root;
        if (root.RevisionAt(unixMs) is { IsKnown: true } bounds && bounds.AtOrBefore >= FloorOf(key, rangeEnd))
        {
            return bounds.AtOrBefore;
        }

        // The records show no readable revision. Fall back to the oldest revision at which the whole range is readable
        // (its highest floor), if compaction saved its time.
        if (root.Floors.FindHighest(key, rangeEnd) is not { UnixMs: > 0 } range)
        {
            return null;
        }

        // Correct the saved time, in case it came from a clock that was later set back.
        var floorMs = root.Tables.Clock.Cap(range.Floor, range.UnixMs);
        return floorMs <= unixMs ? range.Floor : null;
    }

    /// <summary>
    /// Reads a range. The revision may be below the compact revision if the range's history is retained that far.
    /// </summary>
    public RangeResult Range(in RangeQuery query) =>
        RangeReader.Read(view.Reader, query, view.Revision, FloorOf(query));

    /// <inheritdoc cref="Range(in RangeQuery)"/>
    public RangeResult Range(in RangeQuery query, IRangeSink sink) =>
        RangeReader.Read(view.Reader, query, view.Revision, FloorOf(query), sink);

    /// <summary>The newest change of a key, including a delete.</summary>
    public KeptVersion? Latest(ReadOnlySpan<byte> key) => _keys.Latest(key);

    /// <inheritdoc cref="KeptKeys.In"/>
    public IEnumerable<KeptVersion> Keys(KeySpan range) => _keys.In(range);

    /// <summary>Like <see cref="Keys"/>, but skips the keys outside the view's scope instead of throwing.</summary>
    public IEnumerable<KeptVersion> ShownKeys(KeySpan range)
    {
        var shown = view;
        var all = new KeptKeys(view.Reader.WithoutScope(), view.Root.Floors) { Root = view.Root };
        return all.In(range).Where(latest => shown.Shows(latest.Key));
    }

    /// <summary>
    /// The changes before the given revision and sub-revision, newest first, back to revision <paramref name="from"/>.
    /// </summary>
    public IEnumerable<KeptVersion> Changes(long from, long beforeRevision, uint beforeSubRevision = 0)
    {
        var scan = new ReverseScan(view.Root.Records, beforeRevision, beforeSubRevision);
        while (Next(scan, from) is { } change)
        {
            yield return change;
        }
    }

    private Revision FloorOf(in RangeQuery query) => new(FloorOf(query.Key.Span, query.RangeEnd.Span));

    private unsafe KeptVersion? Next(ReverseScan scan, long from)
    {
        for (var record = scan.Next(); record is not null && record->ModRevision >= from; record = scan.Next())
        {
            if (_keys.Of(record) is { } change && view.Shows(change.Key))
            {
                return change;
            }
        }

        return null;
    }
}
