namespace Quorate.Mvcc;

/// <summary>The space that a prefix holds, as the store's quota counts it.</summary>
/// <param name="Live">The size of the current versions.</param>
/// <param name="History">The size of the old versions and tombstones that are not compacted.</param>
/// <param name="DeleteCost">The size of the tombstones that deleting all current keys would add.</param>
internal readonly record struct PrefixSpace(long Live = 0, long History = 0, long DeleteCost = 0)
{
    /// <summary>The prefix's part of <see cref="StateMachineStats.KeptBytes"/>.</summary>
    public long Stored => Live + History;

    /// <summary>The space of a key's newest version.</summary>
    public static unsafe PrefixSpace Of(Record* record) => record->IsTombstone
        ? new(History: record->Cost)
        : new(record->Cost, DeleteCost: Record.CostOf(record->KeyLength, valueLength: 0));

    public static PrefixSpace operator +(PrefixSpace left, PrefixSpace right) =>
        new(left.Live + right.Live, left.History + right.History, left.DeleteCost + right.DeleteCost);

    public static PrefixSpace operator -(PrefixSpace left, PrefixSpace right) =>
        new(left.Live - right.Live, left.History - right.History, left.DeleteCost - right.DeleteCost);
}
