namespace Quorate.Mvcc;

/// <summary>What a command may add to the size of the state.</summary>
public static class StoreCost
{
    // As etcd counts it.
    private const long LeaseBytes = 64;

    /// <summary>
    /// The bytes that the puts of a command take at most; 0 for a command without any, which is done however large the
    /// state is.
    /// </summary>
    public static long Of(Command command) => command switch
    {
        PutCommand put => Record.BytesOf(put.Key.Length, put.Value.Length),
        TxnCommand txn => Math.Max(Of(txn.Success), Of(txn.Failure)),
        CommitCommand commit => commit.Puts.Sum(Of)
            + commit.Adjusts.Sum(static adjust => (long)Record.BytesOf(adjust.Key.Length, sizeof(long))),
        LeaseGrantCommand => LeaseBytes,
        _ => 0,
    };

    private static long Of(IReadOnlyList<TxnOperation> operations)
    {
        var bytes = 0L;
        foreach (var operation in operations)
        {
            bytes += operation switch
            {
                TxnOperation.Put put => Of(put.Command),
                TxnOperation.Txn txn => Of(txn.Command),
                _ => 0,
            };
        }

        return bytes;
    }
}
