namespace Quorate.Mvcc;

/// <summary>
/// Exposes a transaction's compares and operations as spans, to avoid enumerators and interface calls. A list is copied
/// only if it is not an array; decoded requests use arrays.
/// </summary>
internal static class TxnLists
{
    public static ReadOnlySpan<TxnOperation> ToSpan(this IReadOnlyList<TxnOperation> operations) =>
        operations as TxnOperation[] ?? [.. operations];

    public static ReadOnlySpan<TxnCompare> ToSpan(this IReadOnlyList<TxnCompare> compares) =>
        compares as TxnCompare[] ?? [.. compares];
}
