namespace Quorate.Mvcc;

/// <summary>Checks and applies a put, with the same rules inside and outside a transaction.</summary>
internal static unsafe class PutApplier
{
    /// <summary>
    /// Returns why a put must fail, or none. As in etcd, a missing lease is reported before a missing key.
    /// </summary>
    public static ApplyError Validate(WriteBatch batch, in PutReader put)
    {
        var error = ValidateLease(batch, put);
        return error != ApplyError.None ? error : ValidateKey(batch, put);
    }

    /// <summary>Checks a put in a transaction, where etcd reports a missing key before a missing lease.</summary>
    public static ApplyError ValidateInTxn(WriteBatch batch, in PutReader put)
    {
        var error = ValidateKey(batch, put);
        return error != ApplyError.None ? error : ValidateLease(batch, put);
    }

    /// <summary>Reads the value that a put with ignore_value keeps. The key must exist.</summary>
    public static byte[] ReadStored(WriteBatch batch, ReadOnlySpan<byte> key)
    {
        using var values = new ValueReader(batch.Reader.Segments);
        return values.Read(batch.Find(key)).ToArray();
    }

    /// <summary>
    /// Applies a put that has passed its checks. For a put with ignore_value, the caller may pass the key's value in
    /// <c>stored</c> if it has already called <see cref="ReadStored"/>.
    /// </summary>
    /// <returns>
    /// The read of the previous key-value, if the put asks for it and a caller on this node is waiting.
    /// </returns>
    public static PendingRead? Put(WriteBatch batch, in PutReader put, bool wantsResult, byte[]? stored = null)
    {
        var previous = put.PrevKv && wantsResult ? PendingRead.OfPut(put.Key, batch.Position) : null;
        var record = put.IgnoreValue || put.IgnoreLease ? batch.Find(put.Key) : null;

        // The record can be null even though validation found the key: an earlier operation of the same transaction may
        // have deleted it.
        var value = put.Value;
        if (put.IgnoreValue && record is not null)
        {
            // `stored` was read before the transaction's writes, so it is stale if one of them changed the key.
            var isStoredCurrent = stored is not null && record->ModRevision <= batch.Revision.Value;
            value = isStoredCurrent ? stored : ReadStored(batch, put.Key);
        }

        var lease = put.IgnoreLease && record is not null ? record->Lease : put.Lease;
        batch.Put(put.Key, value, lease);
        return previous;
    }

    private static ApplyError ValidateLease(WriteBatch batch, in PutReader put) =>
        put.Lease != 0 && !batch.Tables.Leases.TryGet(put.Lease, out _) ? ApplyError.LeaseNotFound : ApplyError.None;

    private static ApplyError ValidateKey(WriteBatch batch, in PutReader put) =>
        (put.IgnoreValue || put.IgnoreLease) && batch.Find(put.Key) is null ? ApplyError.KeyNotFound : ApplyError.None;
}
