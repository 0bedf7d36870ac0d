namespace Quorate.Client;

/// <summary>Parses the patterns that callers pass, and finds their ranges.</summary>
internal static class Patterns
{
    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    public static KeyPattern Parse(Bytes text, string parameterName) =>
        KeyPattern.TryParse(text.Span, out var pattern, out var error)
            ? pattern
            : throw new ArgumentException(error, parameterName);

    /// <inheritdoc cref="KeyBounds.RangeOf"/>
    public static KeyRange RangeOf(KeyPattern pattern)
    {
        var (key, end) = KeyBounds.RangeOf(pattern);
        return new(key, end);
    }

    /// <summary>
    /// Returns a watch's pattern, if it has one, and the range to request. That is the pattern's own range if it lies
    /// within the caller's, so that the watch needs no more permissions or events than it can use.
    /// </summary>
    /// <exception cref="ArgumentException">The pattern is invalid, or the range is a single key.</exception>
    public static (KeyRange Keys, KeyPattern? Pattern) OfWatch(KeyRange keys, WatchOptions options)
    {
        if (options.Match.IsEmpty)
        {
            return (keys, null);
        }

        if (keys.IsOneKey)
        {
            throw new ArgumentException(
                "WatchOptions.Match needs a range of keys, such as KeyRange.All, not a single key", nameof(keys));
        }

        var pattern = Parse(options.Match, nameof(options));
        var own = RangeOf(pattern);
        var noEnd = KeyRange.All.End;
        var endsWithin = keys.End == noEnd || (own.End != noEnd && own.End <= keys.End);
        return (own.Key >= keys.Key && endsWithin ? own : keys, pattern);
    }
}
