namespace Quorate.Mvcc;

/// <summary>
/// The reads that a command's result still needs: a transaction's ranges, and <c>prev_kv</c>. These can return
/// gigabytes for a small request, so applying the command only records what to read. The member that responds to the
/// client measures and copies the data later, from a store view that this object keeps open until it is disposed.
/// </summary>
/// <param name="plan">The result, with a <see cref="PendingRead"/> in place of each part that is not read yet.</param>
internal sealed class PendingResult(OperationResult plan) : IDisposable
{
    private ReadView? _view;

    private KvReader Reader => (_view ?? throw new InvalidOperationException("No view is attached.")).Reader;

    /// <summary>
    /// Takes ownership of the view to read the result from. The view must show the store as it was after applying the
    /// batch of log entries that produced this result.
    /// </summary>
    public void Attach(ReadView view) => _view = view;

    /// <summary>
    /// Returns the bytes needed to copy the result's key-values out of the store. Stops counting once the total exceeds
    /// <paramref name="maxBytes"/>.
    /// </summary>
    public long Measure(long maxBytes)
    {
        var counter = new ByteCounter(maxBytes);
        Measure(plan, counter);
        return counter.Bytes;
    }

    /// <summary>Whether measuring or completing the result may need a disk read; see <see cref="ColdProbe"/>.</summary>
    public bool IsCold()
    {
        var probe = new ColdProbe();
        Probe(plan, probe);
        return probe.IsCold;
    }

    /// <summary>
    /// Whether completing the result visits many keys or copies many bytes; see <see cref="RangeCost"/>.
    /// </summary>
    public bool IsExpensive() => AddRanges(plan, ranges: null) is { } ranges && RangeCost.IsHigh(_view!, [.. ranges]);

    /// <inheritdoc cref="ReadView.UseForScan"/>
    public void UseForScan() => _view!.UseForScan();

    /// <summary>The complete result, read from the attached view.</summary>
    public ApplyResult Complete(in ApplyResult result) => Complete(result, Reader);

    /// <summary>
    /// Runs the pending reads and returns the complete result. <paramref name="reader"/> must still be able to read the
    /// store as it was when this result's log entry was applied.
    /// </summary>
    public ApplyResult Complete(in ApplyResult result, in KvReader reader) => Read(plan, reader) switch
    {
        PutOperationResult put => result with { Pending = null, PrevKvs = put.PrevKvs },
        DeleteRangeOperationResult delete => result with { Pending = null, PrevKvs = delete.PrevKvs },
        var txn => result with { Pending = null, Txn = (TxnResult)txn },
    };

    /// <inheritdoc/>
    public void Dispose() => _view?.Dispose();

    private static OperationResult Read(OperationResult part, KvReader reader) => part switch
    {
        PendingRead read => read.Read(reader),
        TxnResult txn => new TxnResult(txn.Succeeded, [.. txn.Responses.Select(response => Read(response, reader))]),
        _ => part,
    };

    // Collects the multi-key queries of a result. The list is allocated lazily, because most results have none.
    private static List<RangeQuery>? AddRanges(OperationResult part, List<RangeQuery>? ranges)
    {
        if (part is PendingRead { Query.RangeEnd.IsEmpty: false } read)
        {
            (ranges ??= []).Add(read.Query);
        }

        for (var i = 0; part is TxnResult txn && i < txn.Responses.Count; i++)
        {
            ranges = AddRanges(txn.Responses[i], ranges);
        }

        return ranges;
    }

    private void Probe(OperationResult part, ColdProbe probe)
    {
        (part as PendingRead)?.Probe(Reader, probe);
        foreach (var response in (part as TxnResult)?.Responses ?? [])
        {
            Probe(response, probe);
        }
    }

    private void Measure(OperationResult part, ByteCounter counter)
    {
        if (part is PendingRead read)
        {
            read.Visit(Reader, counter);
        }
        else if (part is TxnResult txn)
        {
            for (var i = 0; i < txn.Responses.Count && counter.IsWithinMax; i++)
            {
                Measure(txn.Responses[i], counter);
            }
        }
    }

    private sealed class ByteCounter(long maxBytes) : IRangeSink
    {
        // The memory overhead of each key-value: its objects here and in the response message.
        private const int OverheadBytes = 200;

        public long Bytes { get; private set; }

        public bool IsWithinMax => Bytes <= maxBytes;

        ValueUse IRangeSink.Values => ValueUse.Length;

        public bool TryTake(in StoredKeyValue kv)
        {
            Bytes += OverheadBytes + kv.Key.Length + kv.UnreadLength;
            return IsWithinMax;
        }
    }
}
