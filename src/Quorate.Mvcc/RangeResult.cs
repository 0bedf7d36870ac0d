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

    /// <summary>How many keys were returned, or taken by the sink.</summary>
    public long Taken { get; init; }

    /// <summary>
    /// How many keys the range holds at that revision, whatever limit and filters say; 0 where no count was wanted.
    /// </summary>
    public long Count { get; init; }

    /// <summary>Whether the limit or the sink stopped the read before the end.</summary>
    public bool More { get; init; }

    /// <summary>
    /// Where to resume a truncated read; see <see cref="RangeQuery.Cursor"/>. It is empty if the read is complete. It
    /// is also empty for a limit with a non-key sort target and no sort order, because that omits keys on both sides of
    /// the last result.
    /// </summary>
    public ReadOnlyMemory<byte> Cursor { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        Error == ReadError.None ? $"{Taken} of {Count} at {Revision}" : $"{Error} at {Revision}";
}
