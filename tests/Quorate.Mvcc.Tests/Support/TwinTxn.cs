namespace Quorate.Mvcc.Tests;

/// <summary>One transaction in the reference model, following etcd's documentation.</summary>
internal sealed class TwinTxn(TwinStore store)
{
    private readonly Dictionary<TxnCommand, bool> _succeeded = new(ReferenceEqualityComparer.Instance);

    /// <summary>
    /// Returns the first error in the branches that the transaction would run. It writes nothing, because a failed
    /// transaction must have no effect. Puts are validated before reads, as observed in etcd.
    /// </summary>
    public ApplyError Judge(TxnCommand txn)
    {
        Choose(txn);
        var path = Path(txn).OrderBy(static operation => operation is TxnOperation.Put ? 0 : 1);
        return path.Select(operation => operation switch
        {
            TxnOperation.Put put => store.JudgePut(put.Command, inTxn: true),
            TxnOperation.Range { Query.Revision: not 0 and var revision } when revision > store.Revision =>
                ApplyError.FutureRevision,
            TxnOperation.Range { Query.Revision: not 0 and var revision } when revision < store.Compact =>
                ApplyError.Compacted,
            _ => ApplyError.None,
        }).FirstOrDefault(error => error != ApplyError.None);
    }

    /// <summary>
    /// Evaluates the compares, runs the success or failure branch, and returns its responses in order.
    /// </summary>
    public IEnumerable<string> Run(TxnCommand txn)
    {
        Choose(txn);
        return RunChosen(txn);
    }

    private static bool Holds(TxnCompare compare, TwinVersion? version)
    {
        var order = compare.Target switch
        {
            CompareTarget.Version => (version?.Version ?? 0).CompareTo(compare.Number),
            CompareTarget.CreateRevision => (version?.Create ?? 0).CompareTo(compare.Number),
            CompareTarget.ModRevision => (version?.Mod ?? 0).CompareTo(compare.Number),
            CompareTarget.Value => string.CompareOrdinal(version?.Value, TwinStore.Text(compare.Value)),
            _ => 0L.CompareTo(compare.Number),
        };

        // As in etcd, comparing the value of a missing key is false for every operator, even "not equal".
        return (version is not null || compare.Target != CompareTarget.Value) && compare.Relation switch
        {
            CompareRelation.Equal => order == 0,
            CompareRelation.Greater => order > 0,
            CompareRelation.Less => order < 0,
            _ => order != 0,
        };
    }

    // Chooses the success branch if all compares hold, and the failure branch otherwise. The compares of nested
    // transactions see the store as it was before the outermost transaction began.
    private void Choose(TxnCommand txn)
    {
        _succeeded[txn] = txn.Compares.All(compare =>
        {
            var range = store.Range(compare.Key, compare.RangeEnd, long.MaxValue);
            return range.Count == 0 ? Holds(compare, null) : range.All(version => Holds(compare, version));
        });
        foreach (var nested in Branch(txn).OfType<TxnOperation.Txn>())
        {
            Choose(nested.Command);
        }
    }

    private IReadOnlyList<TxnOperation> Branch(TxnCommand txn) => _succeeded[txn] ? txn.Success : txn.Failure;

    private IEnumerable<TxnOperation> Path(TxnCommand txn) =>
        Branch(txn).SelectMany(operation => operation is TxnOperation.Txn nested ? Path(nested.Command) : [operation]);

    private IEnumerable<string> RunChosen(TxnCommand txn)
    {
        var lines = new List<string> { $"txn succeeded={_succeeded[txn]} responses={Branch(txn).Count}" };
        foreach (var operation in Branch(txn))
        {
            lines.AddRange(operation switch
            {
                TxnOperation.Put put => store.Put(put.Command),
                TxnOperation.DeleteRange delete => store.Delete(delete.Command),
                TxnOperation.Txn nested => RunChosen(nested.Command),
                TxnOperation.Range range => Read(range.Query),
                _ => [],
            });
        }

        return lines;
    }

    // From etcd's API documentation: "If revision is less or equal to zero, the range is over the newest key-value
    // store."
    private IEnumerable<string> Read(RangeQuery query)
    {
        var range = store.Range(query.Key, query.RangeEnd, query.Revision > 0 ? query.Revision : store.Visible);
        return TwinQuery.Lines(query, range, store.Visible);
    }
}
