namespace Quorate.Mvcc;

/// <summary>The space that a prefix holds, as the store's quota counts it.</summary>
/// <param name="Live">The size of the current versions.</param>
/// <param name="History">The size of the old versions and tombstones that are not compacted.</param>
/// <param name="LiveKeys">
/// <paramref name="Live"/> without the values. That much stays in memory, and deleting the keys adds as much again.
/// </param>
/// <param name="HistoryKeys"><paramref name="History"/> without the values.</param>
internal readonly record struct PrefixSpace(long Live = 0, long History = 0, long LiveKeys = 0, long HistoryKeys = 0)
{
    /// <summary>The prefix's part of <see cref="StateMachineStats.KeptBytes"/>.</summary>
    public long Stored => Live + History;

    /// <summary>The space of a key's newest version.</summary>
    public static unsafe PrefixSpace Of(Record* record) => record->IsTombstone
        ? OfOld(record->KeyLength, record->Cost)
        : new(record->Cost, LiveKeys: Record.CostOf(record->KeyLength, valueLength: 0));

    /// <summary>The space of an old version or a tombstone.</summary>
    public static PrefixSpace OfOld(int keyLength, long cost) =>
        new(History: cost, HistoryKeys: Record.CostOf(keyLength, valueLength: 0));

    public static PrefixSpace operator +(PrefixSpace left, PrefixSpace right) => new(
        left.Live + right.Live, left.History + right.History, left.LiveKeys + right.LiveKeys,
        left.HistoryKeys + right.HistoryKeys);

    public static PrefixSpace operator -(PrefixSpace left, PrefixSpace right) => new(
        left.Live - right.Live, left.History - right.History, left.LiveKeys - right.LiveKeys,
        left.HistoryKeys - right.HistoryKeys);
}
