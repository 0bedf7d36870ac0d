namespace Quorate.Mvcc;

/// <summary>
/// Scans and counts the current keys of a view, within a set of ranges and a limit on the work. Unlike a range query,
/// it tells deleted keys from live ones by the index alone, so counting reads no records. The view must stay open.
/// </summary>
/// <param name="view">The view to read.</param>
/// <param name="scope">Keys outside it are neither visited nor counted.</param>
/// <param name="entriesMax">How many index entries all scans together may visit, and likewise all counts.</param>
internal sealed class KeyScanner(ReadView view, SpanSet scope, long entriesMax)
{
    // Every count may visit this many entries, so small ranges stay exact after a large one has used up the limit.
    private const int CountEntriesMin = 1024;

    private readonly KvReader _reader = view.Reader;
    private long _scanned;
    private long _counted;

    /// <summary>Passes the keys of a range to a sink, in order, until the sink or the limit stops it.</summary>
    /// <returns>Null at the end of the range; otherwise a short key from which to continue.</returns>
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
                if (_scanned++ >= entriesMax || (record is not null && !sink.TryTake(Show(record, sink, values))))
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
        var (keys, stopAt) = (0L, Math.Max(entriesMax, _counted + CountEntriesMin));
        foreach (var part in scope.Intersect(range))
        {
            var (place, end) = _reader.Seek(part.Key.Span, part.RangeEnd.Span);
            while (!place.IsAt(end))
            {
                if (_counted >= stopAt)
                {
                    return new KeyCount(keys, IsExact: false);
                }

                keys += place.PassLeaf(end, out var passed);
                _counted += passed;
            }
        }

        return new KeyCount(keys, IsExact: true);
    }

    private static unsafe StoredKeyValue Show(Record* record, IRangeSink sink, ValueReader values) =>
        sink.Values == ValueUse.Bytes
            ? values.Show(record)
            : Record.Show(record, []) with { UnreadLength = record->ValueLength };
}

/// <summary>A number of keys; a lower bound unless it is exact.</summary>
internal readonly record struct KeyCount(long Keys, bool IsExact);
