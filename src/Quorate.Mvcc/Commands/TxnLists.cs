namespace Quorate.Mvcc;

/// <summary>
/// The lists of a transaction as spans, which need no enumerator and no interface calls. Requests are decoded into
/// arrays; any other list is copied.
/// </summary>
internal static class TxnLists
{
    public static ReadOnlySpan<TxnOperation> ToSpan(this IReadOnlyList<TxnOperation> operations) =>
        operations as TxnOperation[] ?? [.. operations];

    public static ReadOnlySpan<TxnCompare> ToSpan(this IReadOnlyList<TxnCompare> compares) =>
        compares as TxnCompare[] ?? [.. compares];
}
