namespace Quorate.Mvcc;

/// <summary>
/// Removes keys from a range read by their names. It never widens the range, so permissions, revisions and cursors
/// apply to the range as they do without a filter.
/// </summary>
/// <param name="Pattern">Only matching keys are returned; null for all keys.</param>
/// <param name="FolderDepth">Only the first key of each folder is returned; see <see cref="KeyFolders"/>.</param>
internal sealed record KeyFilter(KeyPattern? Pattern, int FolderDepth = 0)
{
    private string? _patternError;

    /// <summary>Parses the fields of a request. <see cref="Validate"/> reports an invalid pattern.</summary>
    public static KeyFilter Parse(ReadOnlySpan<byte> pattern, int folderDepth)
    {
        if (pattern.IsEmpty)
        {
            return new(Pattern: null, folderDepth);
        }

        _ = KeyPattern.TryParse(pattern, out var parsed, out var error);
        return new(parsed, folderDepth) { _patternError = error };
    }

    /// <inheritdoc cref="KeyBounds.RangeOf"/>
    public static KeySpan RangeOf(KeyPattern pattern)
    {
        var (key, end) = KeyBounds.RangeOf(pattern);
        return new(key, end);
    }

    /// <summary>Returns why this filter cannot be applied to a query, or null.</summary>
    public string? Validate(in RangeQuery query)
    {
        if (_patternError is not null)
        {
            return _patternError;
        }

        if (FolderDepth < 0)
        {
            return "the folder depth must not be negative";
        }

        if (query.RangeEnd.IsEmpty)
        {
            return "a pattern or folder listing needs a range of keys, not a single key";
        }

        if (query.Order == SortOrder.Descend || query.OrderBy != SortTarget.Key)
        {
            return "a pattern or folder listing is always in ascending key order; omit the sort options";
        }

        return query.CountOnly || !query.NoCount
            ? "a pattern or folder listing has no count; read the keys and count them"
            : null;
    }
}
