using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// One range read in progress. It passes keys to a sink in order, until the range ends, the limit is reached or the
/// sink is full. A read that is sorted by key then stops without visiting the remaining keys.
/// </summary>
internal unsafe ref struct RangeWalk(KvReader reader, RangeQuery query, long revision, IRangeSink sink)
{
    // A filtered read tells its sink each time it has skipped this many index entries.
    private const int SkippedKeysPerReport = 2048;

    private readonly long _limit = query.Limit > 0 ? query.Limit : long.MaxValue;
    private readonly ValueUse _use = query.KeysOnly ? ValueUse.None : sink.Values;
    private readonly bool _filters = query.Filters;
    private ValueReader? _values;
    private Record* _single;
    private Record* _lastVisited;
    private long _taken;
    private bool _hasMore;
    private byte[] _cursor = [];

    // Created lazily: it is needed only to sort by value, or to read a value that is not in memory.
    private ValueReader Values => _values ??= new ValueReader(reader.Segments);

    /// <param name="current">The revision to report in the result.</param>
    public RangeResult Run(Revision current)
    {
        _single = KeyRange.IsSingle(query.RangeEnd.Span) ? reader.Find(query.Key.Span, revision) : null;
        var count = query is { NoCount: true, CountOnly: false } ? 0 : Count();
        var isCursorValid = query.CountOnly || TryRead();
        _values?.Dispose();
        if (!isCursorValid)
        {
            return new RangeResult { Error = ReadError.UnknownCursor, Revision = current };
        }

        return new RangeResult { Revision = current, Taken = _taken, Count = count, More = _hasMore, Cursor = _cursor };
    }

    private long Count()
    {
        if (KeyRange.IsSingle(query.RangeEnd.Span))
        {
            return _single is null ? 0 : 1;
        }

        return reader.Count(query.Key.Span, query.RangeEnd.Span, revision);
    }

    // Returns false if the cursor is invalid.
    private bool TryRead()
    {
        if (KeyRange.IsSingle(query.RangeEnd.Span))
        {
            Visit(_single);
        }
        else if (query.OrderBy != SortTarget.Key)
        {
            return TryReadSorted();
        }
        else if (query.Order == SortOrder.Descend)
        {
            ReadDown();
        }
        else
        {
            ReadUp();
        }

        return true;
    }

    private void ReadUp()
    {
        var from = query.Key.Span;
        if (query.Cursor.Span.SequenceCompareTo(from) > 0)
        {
            from = query.Cursor.Span;
        }

        if (query.KeyFilter is { } filter)
        {
            ReadUpFiltered(from, filter);
            return;
        }

        var (place, end) = reader.Seek(from, query.RangeEnd.Span);
        while (!place.IsAt(end) && Visit(reader.VersionAt(place.Value, revision)))
        {
            place.MoveNext();
        }
    }

    private void ReadUpFiltered(ReadOnlySpan<byte> from, KeyFilter filter)
    {
        var skipped = 0L;
        var (place, end) = reader.Seek(from, query.RangeEnd.Span);
        while (!place.IsAt(end))
        {
            var record = reader.VersionAt(place.Value, revision);
            place.MoveNext();
            if (record is null || !MatchesFilters(record) || filter.Pattern?.Matches(Record.Key(record)) == false)
            {
                skipped++;
                if (skipped % SkippedKeysPerReport == 0)
                {
                    sink.OnKeysSkipped();
                }

                continue;
            }

            // A cursor cannot lead back into a folder that was returned: it sorts after the last returned key, and
            // differs from it within the folder's name.
            if (!Visit(record))
            {
                return;
            }

            var folder = KeyFolders.FolderOf(Record.Key(record), filter.FolderDepth);
            if (!folder.IsEmpty)
            {
                (place, end) = reader.Seek(KeyFolders.After(folder), query.RangeEnd.Span);
            }
        }
    }

    private void ReadDown()
    {
        var to = query.RangeEnd.Span;
        var cursor = query.Cursor.Span;
        if (KeyRange.IsFromKey(cursor))
        {
            // A descending read resumes below the cursor. This cursor is "\0", the lowest key, so nothing is left.
            return;
        }

        // The cursor may only narrow the range. IsFromKey means that the range has no upper bound.
        if (!cursor.IsEmpty && (KeyRange.IsFromKey(to) || cursor.SequenceCompareTo(to) < 0))
        {
            to = cursor;
        }

        var (first, end) = reader.Seek(query.Key.Span, to);
        if (first.IsAt(end))
        {
            return;
        }

        var place = reader.SeekLast(to);
        while (Visit(reader.VersionAt(place.Value, revision)) && !place.IsAt(first))
        {
            place.MovePrevious();
        }
    }

    // Returns whether to continue with the next key.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Visit(Record* record)
    {
        if (record is null)
        {
            // The key does not exist at this revision.
            return true;
        }

        var isFilteredOut = !MatchesFilters(record);
        if (isFilteredOut || TryTake(record))
        {
            _lastVisited = record;
            return true;
        }

        _hasMore = true;
        _cursor = CursorTo(record);
        return false;
    }

    // Passes one version to the sink, with its value only if the sink needs the bytes. Returns false if the limit is
    // reached or the sink is full.
    private bool TryTake(Record* record)
    {
        if (_taken == _limit)
        {
            return false;
        }

        ReadOnlySpan<byte> value = [];
        var unreadLength = 0;
        if (_use != ValueUse.Bytes)
        {
            unreadLength = UnreadLengthOf(record);
        }
        else if (!ValueReader.TryReadFromMemory(reader.Segments, record, out value))
        {
            value = Values.ReadStored(record);
        }

        var kv = new StoredKeyValue(record, value, unreadLength);
        var isTaken = sink.TryTake(in kv);
        _taken += isTaken ? 1 : 0;
        return isTaken;
    }

    private int UnreadLengthOf(Record* record) =>
        _use == ValueUse.Length || (_use == ValueUse.Prefetch && !ValueReader.TryPrefetch(reader.Segments, record))
            ? record->ValueLength
            : 0;

    // Returns the cursor for the next page: the shortest byte string that separates the last visited key from the next
    // one. This keeps cursors small even for long keys. An ascending read resumes at the cursor, and a descending read
    // below it.
    private byte[] CursorTo(Record* next)
    {
        var key = Record.Key(next);
        var goesDown = query.Order == SortOrder.Descend;
        if (_lastVisited is null)
        {
            // No key was visited yet. A descending cursor is exclusive, so it must be just above the next key.
            return goesDown ? [.. key, 0] : key.ToArray();
        }

        var seen = Record.Key(_lastVisited);
        var common = seen.CommonPrefixLength(key);

        // Cut the greater of the two keys after the first byte in which they differ.
        return (goesDown ? seen : key)[..(common + 1)].ToArray();
    }

    // Reads a range that is sorted by a field other than the key, which requires visiting every key first. Returns
    // false if the query's cursor asks to resume at a key that does not exist.
    private bool TryReadSorted()
    {
        Record* first = null;
        if (!query.Cursor.IsEmpty)
        {
            first = reader.Find(query.Cursor.Span, revision);
            if (first is null)
            {
                return false;
            }
        }

        foreach (var found in CollectSorted(first))
        {
            var record = (Record*)found;
            if (!TryTake(record))
            {
                _hasMore = true;

                // A result that was cut before sorting is not a prefix of the sorted range, so it cannot be resumed.
                _cursor = query.CutsBeforeSorting ? [] : Record.Key(record).ToArray();
                break;
            }
        }

        return true;
    }

    // Collects one more than the limit, to find out whether the result is truncated.
    private List<nint> CollectSorted(Record* first)
    {
        var wanted = (int)Math.Min(_limit, FirstRecords.WantedMax - 1) + 1;
        using var other = new ValueReader(reader.Segments);
        var found = new FirstRecords(query.OrderBy, query.Order == SortOrder.Descend, wanted, Values, other);
        var (place, end) = reader.Seek(query.Key.Span, query.RangeEnd.Span);
        for (; !place.IsAt(end); place.MoveNext())
        {
            var record = reader.VersionAt(place.Value, revision);
            if (record is null || !MatchesFilters(record))
            {
                continue;
            }

            var isBeforeCursor = first is not null && found.Compare(record, first) < 0;
            if (isBeforeCursor)
            {
                continue;
            }

            found.Add(record);

            // Like etcd, apply the limit in key order if the query names a sort field but no direction.
            if (query.CutsBeforeSorting && found.Count == wanted)
            {
                break;
            }
        }

        return found.InOrder();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool MatchesFilters(Record* record) => !_filters
        || (IsWithin(record->ModRevision, query.MinModRevision, query.MaxModRevision)
            && IsWithin(record->CreateRevision, query.MinCreateRevision, query.MaxCreateRevision));

    private static bool IsWithin(long revision, long min, long max) =>
        (min == 0 || revision >= min) && (max == 0 || revision <= max);
}
