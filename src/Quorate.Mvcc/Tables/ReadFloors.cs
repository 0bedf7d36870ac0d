namespace Quorate.Mvcc;

/// <summary>
/// How far back etcd's API and transactions can read. From <see cref="FloorTable.PrefixLevel"/> on, a purge or a
/// compaction of one prefix limits only the reads that overlap its keys.
/// </summary>
/// <param name="Floors">The floor of each key range.</param>
/// <param name="Base">The revision below which no key can be read.</param>
internal readonly record struct ReadFloors(HistoryFloors Floors, Revision Base)
{
    public static ReadFloors At(uint featureLevel, FloorTable table, Revision compact) => new(
        new HistoryFloors(table.Ranges, compact.Value),
        featureLevel < FloorTable.PrefixLevel ? compact : table.LastCompaction(compact));

    /// <summary>The oldest revision at which all keys of a range can be read.</summary>
    public Revision Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        Base.Value < Floors.Compact ? new Revision(Math.Max(Base.Value, Floors.HighestOf(key, rangeEnd))) : Base;

    /// <inheritdoc cref="Of(ReadOnlySpan{byte}, ReadOnlySpan{byte})"/>
    public Revision Of(in RangeQuery query) => Of(query.Key.Span, query.RangeEnd.Span);
}
