namespace Quorate.Mvcc;

/// <summary>
/// Scans and counts the current keys of a view, visiting a limited number of index entries. Unlike a range query, it
/// recognizes deleted keys from the index alone, so counting reads no records. The view must stay open.
/// </summary>
/// <param name="view">The view to read.</param>
/// <param name="scope">Keys outside it are neither visited nor counted.</param>
/// <param name="entriesMax">
/// The most index entries that all scans may visit in total. Counts have a separate budget of the same size.
/// </param>
internal sealed class KeyScanner(ReadView view, SpanSet scope, long entriesMax)
{
    // Each call to Count may visit this many entries even if the entriesMax budget is used up. Small ranges thus still
    // get exact counts after a large range.
    private const int CountEntriesMin = 1024;

    private readonly KvReader _reader = view.Reader;
    private long _scanned;
    private long _counted;

    /// <summary>Passes the keys of a range to a sink, in order, until the sink or the limit stops it.</summary>
    /// <returns>
    /// Null at the end of the range. Otherwise the key to resume from: the next key, shortened to a prefix that still
    /// sorts after the keys already visited.
    /// </returns>
    public unsafe byte[]? Scan(KeySpan range, IRangeSink sink)
    {
        ulong previous = 0;
        using var values = new ValueReader(_reader.Segments);
        foreach (var part in scope.Intersect(range))
        {
            var (place, end) = _reader.Seek(part.Key.Span, part.RangeEnd.Span);
            for (; !place.IsAt(end); place.MoveNext())
            {
                var record = _reader.VersionAt(place.Value, KvReader.Newest);
                var isOverLimit = _scanned >= entriesMax;
                _scanned++;
                var isSinkFull = !isOverLimit && record is not null && !sink.TryTake(ToKeyValue(record, sink, values));
                if (isOverLimit || isSinkFull)
                {
                    var key = Record.Key(_reader.LatestAt(place.Value));
                    var below = previous == 0 ? range.Key.Span : Record.Key(_reader.LatestAt(previous));
                    return key[..Math.Min(key.Length, key.CommonPrefixLength(below) + 1)].ToArray();
                }

                previous = place.Value;
            }
        }

        return null;
    }

    /// <summary>Counts the keys of a range. A count that reaches the limit is a lower bound.</summary>
    public KeyCount Count(KeySpan range)
    {
        var keys = 0L;
        // The limit is shared by all counts of this scanner, but each may visit at least CountEntriesMin entries.
        var stopAt = Math.Max(entriesMax, _counted + CountEntriesMin);
        foreach (var part in scope.Intersect(range))
        {
            var (place, end) = _reader.Seek(part.Key.Span, part.RangeEnd.Span);
            while (!place.IsAt(end))
            {
                if (_counted >= stopAt)
                {
                    return new KeyCount(keys, IsExact: false);
                }

                keys += place.SkipLeaf(end, out var passed);
                _counted += passed;
            }
        }

        return new KeyCount(keys, IsExact: true);
    }

    private static unsafe StoredKeyValue ToKeyValue(Record* record, IRangeSink sink, ValueReader values) =>
        sink.Values == ValueUse.Bytes
            ? values.Show(record)
            : Record.Show(record, []) with { UnreadLength = record->ValueLength };
}

/// <summary>A number of keys. If <c>IsExact</c> is false, counting stopped early and there may be more.</summary>
internal readonly record struct KeyCount(long Keys, bool IsExact);
