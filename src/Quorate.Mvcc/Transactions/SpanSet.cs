namespace Quorate.Mvcc;

/// <summary>The union of spans, sorted and disjoint: however they overlapped, a walk meets each key once.</summary>
internal sealed class SpanSet
{
    private readonly List<KeySpan> _ranges = [];

    public SpanSet(IEnumerable<KeySpan> spans)
    {
        foreach (var span in spans.Select(AsRange).OrderBy(static span => span.Key, KeyRange.Order))
        {
            if (!span.Contains(span.Key.Span))
            {
                continue;
            }

            if (_ranges is not [.., var last] || !last.Contains(span.Key.Span))
            {
                _ranges.Add(span);
            }
            else if (!KeyRange.IsFromKey(last.RangeEnd.Span) && span.Contains(last.RangeEnd.Span))
            {
                _ranges[^1] = last with { RangeEnd = span.RangeEnd };
            }
        }
    }

    /// <summary>In key order; each has a range end, and none is empty.</summary>
    public IReadOnlyList<KeySpan> Ranges => _ranges;

    public bool Contains(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _ranges.Count);
        while (low < high)
        {
            var middle = (low + high) >> 1;
            (low, high) = key.SequenceCompareTo(_ranges[middle].Key.Span) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low > 0 && _ranges[low - 1].Contains(key);
    }

    private static KeySpan AsRange(KeySpan span) =>
        KeyRange.IsSingle(span.RangeEnd.Span) ? span with { RangeEnd = (byte[])[.. span.Key.Span, 0] } : span;
}
