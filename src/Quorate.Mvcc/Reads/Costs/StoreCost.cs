namespace Quorate.Mvcc;

/// <summary>What a command may add to the size of the state.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreCost
{
    /// <summary>
    /// An upper bound on the bytes that a command adds to the store. For a put with <c>ignore_value</c>, the size of
    /// the existing value is not counted. The quota never blocks a command whose cost is 0, such as a delete.
    /// </summary>
    public static long Of(Command command) => Of(command, view: null);

    /// <summary>
    /// An upper bound on the bytes that a command adds to the store. A put with <c>ignore_value</c> stores the key's
    /// existing value again, so that value's size is looked up in the view.
    /// </summary>
    internal static long Of(Command command, ReadView? view) => command switch
    {
        PutCommand put => Record.CostOf(put.Key.Length, put.IgnoreValue ? StoredLength(put, view) : put.Value.Length),
        TxnCommand txn => Math.Max(Of(txn.Success, view), Of(txn.Failure, view)),
        CommitCommand commit => commit.Puts.Sum(Of)
            + commit.Adjusts.Sum(static adjust => (long)Record.CostOf(adjust.Key.Length, sizeof(long))),
        LeaseGrantCommand => LeaseTable.QuotaBytesPerLease,
        _ => 0,
    };

    private static long Of(IReadOnlyList<TxnOperation> operations, ReadView? view)
    {
        var bytes = 0L;
        foreach (var operation in operations.ToSpan())
        {
            bytes += operation switch
            {
                TxnOperation.Put put => Of(put.Command, view),
                TxnOperation.Txn txn => Of(txn.Command, view),
                _ => 0,
            };
        }

        return bytes;
    }

    private static unsafe int StoredLength(PutCommand put, ReadView? view)
    {
        var record = view is null ? null : view.Reader.Find(put.Key.Span, KvReader.Newest);
        return record is null ? 0 : record->ValueLength;
    }
}
