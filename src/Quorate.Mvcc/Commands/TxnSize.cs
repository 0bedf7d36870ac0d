namespace Quorate.Mvcc;

/// <summary>The size of a transaction over both branches and all levels of nesting.</summary>
/// <param name="Operations">Compares and operations. A nested transaction counts as one, plus what it holds.</param>
/// <param name="Ranges">Those of them that have a range end, whose cost grows with the number of stored keys.</param>
internal readonly record struct TxnSize(long Operations, long Ranges)
{
    // The limits on Operations and Ranges, as multiples of --max-txn-ops. Only nested transactions can reach them:
    // without nesting, the compares and the two branches have at most --max-txn-ops items each.
    private const long OperationsFactor = 128;
    private const long RangesFactor = 4;

    /// <summary>The largest size that a given <c>--max-txn-ops</c> allows.</summary>
    public static TxnSize Limit(int maxTxnOps) => new(OperationsFactor * maxTxnOps, RangesFactor * maxTxnOps);

    public static TxnSize Of(TxnCommand txn)
    {
        var size = Of(txn.Success) + Of(txn.Failure);
        for (var i = 0; i < txn.Compares.Count; i++)
        {
            size += One(txn.Compares[i].RangeEnd);
        }

        return size;
    }

    public static TxnSize Of(IReadOnlyList<TxnOperation> operations)
    {
        var size = default(TxnSize);
        foreach (var operation in operations.ToSpan())
        {
            size += operation switch
            {
                TxnOperation.Range range => One(range.Query.RangeEnd),
                TxnOperation.DeleteRange delete => One(delete.Command.RangeEnd),
                TxnOperation.Txn nested => One(rangeEnd: default) + Of(nested.Command),
                _ => One(rangeEnd: default),
            };
        }

        return size;
    }

    public static TxnSize operator +(TxnSize left, TxnSize right) =>
        new(left.Operations + right.Operations, left.Ranges + right.Ranges);

    public bool Exceeds(TxnSize limit) => Operations > limit.Operations || Ranges > limit.Ranges;

    private static TxnSize One(ReadOnlyMemory<byte> rangeEnd) => new(1, rangeEnd.IsEmpty ? 0 : 1);
}
