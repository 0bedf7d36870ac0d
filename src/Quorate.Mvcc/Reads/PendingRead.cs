namespace Quorate.Mvcc;

/// <summary>
/// A placeholder for the result of an operation that returns stored key-values. It records what to read, and the point
/// in the store's history at which the operation ran. The read can therefore be deferred until after later operations
/// and log entries have been applied.
/// </summary>
/// <param name="query">What to read. Its revision has been validated, and it refers to no log entry.</param>
/// <param name="at">The state that the operation saw.</param>
/// <param name="toResult">Makes the operation's result from what was read.</param>
internal sealed class PendingRead(RangeQuery query, ReadPosition at, Func<RangeResult, OperationResult> toResult)
    : OperationResult
{
    /// <summary>The query to run.</summary>
    public RangeQuery Query => query;

    /// <summary>Creates the pending read of a range operation.</summary>
    public static PendingRead OfRange(in RangeQuery query, ReadPosition at) => new(
        query with { Key = query.Key.ToArray(), RangeEnd = query.RangeEnd.ToArray() }, at,
        static range => new RangeOperationResult(range));

    /// <summary>Creates the pending read of the key-value that a put overwrites.</summary>
    public static PendingRead OfPut(ReadOnlySpan<byte> key, ReadPosition before) => new(
        new RangeQuery(key.ToArray()), before, static range => new PutOperationResult(range.Kvs));

    /// <summary>Creates the pending read of the key-values that a delete removes.</summary>
    public static PendingRead OfDelete(DeleteRangeCommand delete, ReadPosition before) => new(
        new RangeQuery(delete.Key.ToArray(), delete.RangeEnd.ToArray()) { NoCount = true }, before,
        static range => new DeleteRangeOperationResult(range.Taken, range.Kvs));

    /// <summary>Passes the key-values to a sink without copying them.</summary>
    public void Visit(in KvReader reader, IRangeSink sink)
    {
        if (!query.CountOnly)
        {
            RangeReader.Read(reader.At(at), query with { NoCount = true }, at.Visible, Revision.NeverCompacted, sink);
        }
    }

    /// <summary>Uses the probe to check whether this read would have to wait for the disk.</summary>
    public void Probe(in KvReader reader, ColdProbe probe) =>
        probe.Probe(reader.At(at), query, at.Visible, Revision.NeverCompacted);

    /// <summary>Copies the key-values into the operation's result.</summary>
    public OperationResult Read(in KvReader reader) =>
        toResult(RangeReader.Read(reader.At(at), query, at.Visible, Revision.NeverCompacted));
}
