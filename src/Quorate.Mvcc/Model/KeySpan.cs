namespace Quorate.Mvcc;

/// <summary>One key, or a range of keys.</summary>
/// <param name="Key">The key, or the first key of the range; never empty.</param>
/// <param name="RangeEnd">The end of the range; see <see cref="KeyRange"/>.</param>
public readonly record struct KeySpan(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd = default)
{
    /// <summary>Whether the span contains a key.</summary>
    public bool Contains(ReadOnlySpan<byte> key) => KeyRange.Contains(Key.Span, RangeEnd.Span, key);

    /// <summary>Whether this span overlaps another, whether or not any key is stored in the overlap.</summary>
    public bool Overlaps(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        var laterStart = key.SequenceCompareTo(Key.Span) > 0 ? key : Key.Span;
        return Contains(laterStart) && KeyRange.Contains(key, rangeEnd, laterStart);
    }
}
