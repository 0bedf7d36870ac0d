namespace Quorate.Mvcc;

/// <summary>The answer to a <see cref="RangeQuery"/>.</summary>
public sealed record RangeResult
{
    /// <summary>Why the read failed. If it did, the other properties are empty.</summary>
    public ReadError Error { get; init; }

    /// <summary>The store's revision when this was read, whatever revision was asked for.</summary>
    public Revision Revision { get; init; }

    /// <summary>The keys found, sorted and limited as requested; empty if they were passed to a sink.</summary>
    public IReadOnlyList<KeyValue> Kvs { get; init; } = [];

    /// <summary>The number of keys that were returned, or passed to the caller's <c>IRangeSink</c>.</summary>
    public long Taken { get; init; }

    /// <summary>
    /// The number of keys in the range at the requested revision, ignoring the limit and filters; 0 if the query did
    /// not ask for a count.
    /// </summary>
    public long Count { get; init; }

    /// <summary>Whether the limit or the sink stopped the read before the end.</summary>
    public bool More { get; init; }

    /// <summary>
    /// Where to resume a truncated read; see <see cref="RangeQuery.Cursor"/>. Empty if the read is complete or cannot
    /// be resumed. A query that sorts by a field other than the key, without a sort order, cannot be resumed. Its limit
    /// is applied before sorting, so the omitted keys may sort before or after the last result.
    /// </summary>
    public ReadOnlyMemory<byte> Cursor { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        Error == ReadError.None ? $"{Taken} of {Count} at {Revision}" : $"{Error} at {Revision}";
}
