namespace Quorate.Mvcc;

/// <summary>Selects a page of a <see cref="ChangeListing"/> or a <see cref="DiffListing"/>.</summary>
internal sealed record HistoryQuery(KeySpan Keys)
{
    public const int DefaultLimit = 1000, LimitMax = 10_000;

    /// <summary>The point in history at which the query starts. Null means the empty store before any write.</summary>
    public StorePoint? From { get; init; }

    public StorePoint To { get; init; }

    /// <summary>Only changes by this author; empty for all.</summary>
    public string Author { get; init; } = "";

    /// <summary>The most items in the page; 0 for the default.</summary>
    public long Limit { get; init; }

    /// <summary>The maximum number of changes to list per revision, across all pages; 0 for no limit.</summary>
    public long LimitPerRevision { get; init; }

    public ReadOnlyMemory<byte> Cursor { get; init; }

    public bool KeysOnly { get; init; }

    /// <summary>
    /// Limits the work for one page: the number of key versions to examine. Once it is reached, the page ends at the
    /// next key or revision, even if the page is empty.
    /// </summary>
    public int VisitsMax { get; init; } = 1 << 18;

    public int PageSize => (int)Math.Min(Limit > 0 ? Limit : DefaultLimit, LimitMax);
}
