namespace Quorate.Mvcc;

/// <summary>
/// What to read: one key or a range of keys, at one revision. <see cref="RangeEnd"/> empty means the single key; one
/// zero byte means all keys from <see cref="Key"/> on; else it is the first key after the range.
/// </summary>
/// <remarks>
/// In key order with <see cref="NoCount"/>, the cost is proportional to the keys returned. A count, a filter or any
/// other order visits every key of the range.
/// </remarks>
public readonly record struct RangeQuery(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd = default)
{
    // The options that few queries have share one field. Every get copies this struct several times, and with a fourth
    // reference in it, each copy would call a slower helper of the runtime.
    private readonly RareOptions? _rare;

    /// <summary>The revision to read at; 0 or less is the newest.</summary>
    public long Revision { get; init; }

    /// <summary>The most keys to return; 0 or less is no limit.</summary>
    public long Limit { get; init; }

    /// <summary>The sort direction.</summary>
    public SortOrder Order { get; init; }

    /// <summary>What to order by.</summary>
    public SortTarget OrderBy { get; init; }

    /// <summary>Leave the values empty.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Return the count and no keys.</summary>
    public bool CountOnly { get; init; }

    /// <summary>Skips counting the keys of the range. Reads in transactions always count.</summary>
    public bool NoCount { get; init; }

    /// <summary>
    /// Where to resume: the cursor from an earlier result of the same query at the same revision, or empty to start at
    /// the beginning. Not used in transactions.
    /// </summary>
    public ReadOnlyMemory<byte> Cursor
    {
        get => _rare?.Cursor ?? default;
        init => _rare = RareOptions.Of(value, KeyFilter);
    }

    /// <summary>Drops keys whose mod revision is less; 0 is unset.</summary>
    public long MinModRevision { get; init; }

    /// <summary>Drops keys whose mod revision is greater; 0 is unset.</summary>
    public long MaxModRevision { get; init; }

    /// <summary>Drops keys whose create revision is less; 0 is unset.</summary>
    public long MinCreateRevision { get; init; }

    /// <summary>Drops keys whose create revision is greater; 0 is unset.</summary>
    public long MaxCreateRevision { get; init; }

    /// <summary>
    /// Whether the query may read below the compact revision, if a retention policy has preserved the history of these
    /// keys. Not used in transactions.
    /// </summary>
    internal bool ReadsKeptHistory { get; init; }

    /// <summary>Drops keys by their names; null for none. Not valid in transactions.</summary>
    internal KeyFilter? KeyFilter
    {
        get => _rare?.KeyFilter;
        init => _rare = RareOptions.Of(Cursor, value);
    }

    /// <summary>Whether any filter by revision or by name is set.</summary>
    internal bool Filters =>
        (MinModRevision | MaxModRevision | MinCreateRevision | MaxCreateRevision) != 0 || KeyFilter is not null;

    /// <summary>
    /// Whether the result is cut to the limit in key order, and only then sorted. etcd does this if a request sorts by
    /// a field other than the key but gives no sort direction.
    /// </summary>
    public bool CutsBeforeSorting => Order == SortOrder.None && OrderBy != SortTarget.Key && Limit > 0 && !Filters;

    private sealed record RareOptions(ReadOnlyMemory<byte> Cursor, KeyFilter? KeyFilter)
    {
        public static RareOptions? Of(ReadOnlyMemory<byte> cursor, KeyFilter? filter) =>
            cursor.IsEmpty && filter is null ? null : new(cursor, filter);
    }
}
