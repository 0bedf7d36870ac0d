namespace Quorate.Mvcc;

/// <summary>
/// One call's place in the queue of a lock or an election, and the commands that manage it. The queue is the set of
/// keys under <c>name/</c>, and the oldest key holds the lock, as in etcd.
/// </summary>
/// <remarks>
/// Calls with the same lease share one key, and the cleanup of an abandoned call can be delayed for any length of time.
/// It must never delete a key that another call has reported as held. So a call that finds the key rewrites it first
/// (<see cref="TakeOver"/>), which turns the cleanup of every earlier call into a no-op.
/// </remarks>
/// <param name="Name">The lock.</param>
/// <param name="Key">The caller's key in the queue.</param>
/// <param name="Created">The revision that created the key.</param>
/// <param name="Written">The revision in which this call wrote the key.</param>
internal sealed record LockTicket(ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Key, long Created, long Written)
{
    /// <summary>
    /// Builds a query for one key of a lock's queue. The caller sets the sort order to choose which key.
    /// </summary>
    public static RangeQuery QueueOf(ReadOnlyMemory<byte> name)
    {
        byte[] prefix = [.. name.Span, (byte)'/'];
        return new RangeQuery(prefix, KeyRange.PrefixEnd(prefix))
        {
            Limit = 1,
            NoCount = true,
            OrderBy = SortTarget.CreateRevision,
        };
    }

    /// <summary>
    /// Builds a transaction that creates the caller's key in the lock's queue, or reads it if it exists.
    /// </summary>
    public static TxnCommand Enqueue(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, long lease) => new(
        [CreatedIn(key, 0)],
        [new TxnOperation.Put(new PutCommand(key, value, lease))],
        [new TxnOperation.Range(new RangeQuery(key))]);

    /// <summary>Rewrites an existing key, keeping its place in the queue. A null value keeps the stored one.</summary>
    public static TxnCommand TakeOver(ReadOnlyMemory<byte> key, long created, ReadOnlyMemory<byte>? value, long lease)
    {
        var put = new PutCommand(key, value ?? default, lease) { IgnoreValue = value is null };
        return new TxnCommand([CreatedIn(key, created)], [new TxnOperation.Put(put)], []);
    }

    /// <summary>Builds a transaction that deletes the lock key if it still has the given create revision.</summary>
    public static TxnCommand Release(ReadOnlyMemory<byte> key, long created) =>
        new([CreatedIn(key, created)], [Delete(key)], []);

    /// <summary>Whether the key has been deleted, for example because its lease expired.</summary>
    public bool IsLostIn(ReadView view) =>
        view.Range(new RangeQuery(Key) { KeysOnly = true }).Kvs is not [var own] || own.CreateRevision.Value != Created;

    /// <summary>The key directly ahead in the queue, without its value; null if this one is first.</summary>
    public KeyValue? FindPredecessor(ReadView view) =>
        view.Range(QueueOf(Name) with { Order = SortOrder.Descend, MaxCreateRevision = Created - 1, KeysOnly = true })
            .Kvs is [var older, ..] ? older : null;

    /// <summary>
    /// Builds a transaction that removes this call's key from the lock's queue, unless another call with the same lease
    /// depends on that key. It is safe to repeat.
    /// </summary>
    public TxnCommand Abandon()
    {
        var isUntouched = new TxnCompare(Key, default, CompareTarget.ModRevision, CompareRelation.Equal, Written);
        if (Written == Created)
        {
            return new TxnCommand([isUntouched], [Delete(Key)], []);
        }

        // This call shares its key with an earlier call, which may hold the lock. So delete the key only if it is not
        // first in the queue.
        var queue = QueueOf(Name);
        var isFirst = new TxnCompare(
            queue.Key, queue.RangeEnd, CompareTarget.CreateRevision, CompareRelation.Greater, Created - 1);
        return new TxnCommand([isUntouched], [new TxnOperation.Txn(new TxnCommand([isFirst], [], [Delete(Key)]))], []);
    }

    private static TxnCompare CreatedIn(ReadOnlyMemory<byte> key, long revision) =>
        new(key, default, CompareTarget.CreateRevision, CompareRelation.Equal, revision);

    private static TxnOperation.DeleteRange Delete(ReadOnlyMemory<byte> key) => new(new DeleteRangeCommand(key));
}
