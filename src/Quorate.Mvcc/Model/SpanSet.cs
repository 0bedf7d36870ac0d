namespace Quorate.Mvcc;

/// <summary>The union of key spans, stored as sorted, disjoint ranges so that iterating visits each key once.</summary>
internal sealed class SpanSet
{
    private readonly List<KeySpan> _ranges = [];

    public SpanSet(IEnumerable<KeySpan> spans)
    {
        foreach (var span in spans.Select(AsRange).OrderBy(static span => span.Key, KeyRange.Order))
        {
            if (!span.Contains(span.Key.Span))
            {
                // The span is empty.
                continue;
            }

            if (_ranges is not [.., var last] || !last.Contains(span.Key.Span))
            {
                _ranges.Add(span);
            }
            else if (!KeyRange.IsFromKey(last.RangeEnd.Span) && span.Contains(last.RangeEnd.Span))
            {
                // The span begins inside the last range and ends after it.
                _ranges[^1] = last with { RangeEnd = span.RangeEnd };
            }
        }
    }

    /// <summary>The ranges in key order. Each has a range end, and none is empty.</summary>
    public IReadOnlyList<KeySpan> Ranges => _ranges;

    public bool Contains(ReadOnlySpan<byte> key)
    {
        var count = CountUpTo(key);
        return count > 0 && _ranges[count - 1].Contains(key);
    }

    /// <summary>Whether the set and a span have any key in common.</summary>
    public bool Overlaps(KeySpan span)
    {
        var next = CountUpTo(span.Key.Span);
        return (next > 0 && _ranges[next - 1].Overlaps(span.Key.Span, span.RangeEnd.Span))
            || (next < _ranges.Count && span.Contains(_ranges[next].Key.Span));
    }

    /// <summary>The parts of a range that lie in the set, in key order.</summary>
    public IEnumerable<KeySpan> Intersect(KeySpan range)
    {
        // Begin with the last range that starts at or before the key, because it may extend past it.
        for (var at = Math.Max(0, CountUpTo(range.Key.Span) - 1); at < _ranges.Count; at++)
        {
            var own = _ranges[at];
            var start = KeyRange.Order.Compare(own.Key, range.Key) > 0 ? own.Key : range.Key;
            if (!range.Contains(start.Span))
            {
                // This range and all later ones begin after the requested one.
                yield break;
            }

            if (own.Contains(start.Span))
            {
                var endsInside = !KeyRange.IsFromKey(own.RangeEnd.Span) && range.Contains(own.RangeEnd.Span);
                yield return new KeySpan(start, endsInside ? own.RangeEnd : range.RangeEnd);
            }
        }
    }

    /// <summary>The parts of a span that lie outside the set, in key order.</summary>
    public IEnumerable<KeySpan> SubtractFrom(KeySpan span)
    {
        var start = span.Key;
        foreach (var part in Intersect(span))
        {
            if (KeyRange.Order.Compare(start, part.Key) < 0)
            {
                yield return new KeySpan(start, part.Key);
            }

            if (part.RangeEnd.Span.SequenceEqual(span.RangeEnd.Span))
            {
                yield break;
            }

            start = part.RangeEnd;
        }

        yield return span with { Key = start };
    }

    // How many ranges begin at a key or before it.
    private int CountUpTo(ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = _ranges.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            if (key.SequenceCompareTo(_ranges[middle].Key.Span) >= 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    private static KeySpan AsRange(KeySpan span) =>
        KeyRange.IsSingle(span.RangeEnd.Span) ? span with { RangeEnd = (byte[])[.. span.Key.Span, 0] } : span;
}
