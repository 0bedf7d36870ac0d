namespace Quorate.Mvcc;

/// <summary>
/// Limits how much stored data a transaction's compares may read, because those reads happen during apply and delay
/// every later write. The cost is estimated before the transaction is proposed, without reading any value.
/// </summary>
/// <remarks>Both branches count, since the one that is taken is known only at apply.</remarks>
internal unsafe struct CompareCost
{
    /// <summary>The most values that compares over ranges may read.</summary>
    public const int ValuesMax = 1024;

    /// <summary>The most bytes of stored values that the compares of one transaction may read in total.</summary>
    public const int BytesMax = 32 << 20;

    private long _values;
    private long _bytes;

    private readonly bool IsOverLimit => _values > ValuesMax || _bytes > BytesMax;

    /// <summary>
    /// Whether the cost of a transaction's compares depends on the stored data, instead of being bounded by the size of
    /// the request.
    /// </summary>
    public static bool DependsOnStore(Command command) => command switch
    {
        TxnCommand txn =>
            txn.Compares.Any(DependsOnStore) || txn.Success.Any(DependsOnStore) || txn.Failure.Any(DependsOnStore),
        CommitCommand commit => commit.Conditions.Any(DependsOnStore),
        _ => false,
    };

    /// <summary>
    /// Whether a transaction's compares would exceed <c>ValuesMax</c> or <c>BytesMax</c>, given the data in the view.
    /// </summary>
    public static bool IsTooHigh(Command command, ReadView view)
    {
        var cost = default(CompareCost);
        cost.Add(command, view.Reader);
        return cost.IsOverLimit;
    }

    private static bool DependsOnStore(TxnOperation operation) =>
        operation is TxnOperation.Txn nested && DependsOnStore(nested.Command);

    // An equality compare reads the stored value only if that value is as long as the one in the request. For a single
    // key, it therefore never reads more bytes than the request contains.
    private static bool DependsOnStore(TxnCompare compare) => compare.Target == CompareTarget.Value
        && (!KeyRange.IsSingle(compare.RangeEnd.Span)
            || compare.Relation is CompareRelation.Greater or CompareRelation.Less);

    // Adds the stored values that the command's compares may read, including those of nested transactions.
    private void Add(Command command, in KvReader reader)
    {
        // A commit's conditions cost the same as a transaction that has only compares.
        var txn = command as TxnCommand ?? new TxnCommand((command as CommitCommand)?.Conditions ?? [], [], []);
        foreach (var compare in txn.Compares.Where(DependsOnStore))
        {
            if (!KeyRange.IsSingle(compare.RangeEnd.Span))
            {
                AddRange(compare, reader);
                continue;
            }

            var record = reader.Find(compare.Key.Span, KvReader.Newest);
            if (record is not null)
            {
                _bytes += record->ValueLength;
            }
        }

        foreach (var nested in txn.Success.Concat(txn.Failure).OfType<TxnOperation.Txn>())
        {
            Add(nested.Command, reader);
        }
    }

    // Counts the values that a compare must read. A different length or checksum decides equality without a read.
    private void AddRange(TxnCompare compare, in KvReader reader)
    {
        var checksum = StateFormat.Checksum(0, compare.Value.Span);
        var (cursor, end) = reader.Seek(compare.Key.Span, compare.RangeEnd.Span);
        for (; !IsOverLimit && !cursor.IsAt(end); cursor.MoveNext())
        {
            var record = reader.VersionAt(cursor.Value, KvReader.Newest);
            if (record is null)
            {
                // The key is deleted, but still in the index.
                continue;
            }

            // Records have checksums only if the store keeps its values in segment files.
            var differs = record->ValueLength != compare.Value.Length
                || (reader.Segments is not null && record->Checksum != checksum);
            if (differs && compare.Relation == CompareRelation.Equal)
            {
                // The compare fails at this key, so apply reads no further.
                return;
            }

            var isDecidedWithoutReading = differs && compare.Relation == CompareRelation.NotEqual;
            if (!isDecidedWithoutReading)
            {
                _values++;
                _bytes += record->ValueLength;
            }
        }
    }
}
