namespace Quorate.Mvcc;

/// <summary>The stored values that applying a command may read, on any of its branches.</summary>
internal readonly struct ApplyInputs
{
    private readonly List<TxnCompare>? _reads;

    /// <summary>Finds the stored values that a command may read. Allocates nothing if there are none.</summary>
    public ApplyInputs(Command command) => Collect(command, ref _reads);

    /// <summary>Whether the command reads no stored value.</summary>
    public bool IsEmpty => _reads is null;

    /// <summary>
    /// Whether <see cref="Read"/> may be slow, because it reads a key range or a value that is not in memory. This
    /// check itself never waits for the disk.
    /// </summary>
    public bool AreCold(ReadView view) =>
        _reads!.Exists(read => !KeyRange.IsSingle(read.RangeEnd.Span) || view.IsCold(new RangeQuery(read.Key)));

    /// <summary>
    /// Reads from the view every stored value that the command may need. Throws if one is unreadable, in which case the
    /// command could not be applied either.
    /// </summary>
    public void Read(ReadView view)
    {
        var state = new TxnConditions(view.UnrestrictedReader, view.Revision, usesChecksums: true);
        foreach (var read in _reads!)
        {
            _ = state.Holds(CompareReader.Of(read));
        }
    }

    // Besides compares, two writes read a stored value: a put that keeps the value, and a counter adjustment.
    private static void Collect(Command? command, ref List<TxnCompare>? reads)
    {
        switch (command)
        {
            case PutCommand { IgnoreValue: true } put:
                (reads ??= []).Add(ReadOf(put.Key));
                break;
            case TxnCommand txn:
                Collect(txn.Compares, ref reads);
                Collect(txn.Success, ref reads);
                Collect(txn.Failure, ref reads);
                break;
            case CommitCommand commit:
                Collect(commit.Conditions, ref reads);
                for (var i = 0; i < commit.Adjusts.Count; i++)
                {
                    (reads ??= []).Add(ReadOf(commit.Adjusts[i].Key));
                }

                break;
        }
    }

    private static void Collect(IReadOnlyList<TxnCompare> compares, ref List<TxnCompare>? reads)
    {
        for (var i = 0; i < compares.Count; i++)
        {
            if (compares[i].Target == CompareTarget.Value)
            {
                (reads ??= []).Add(compares[i]);
            }
        }
    }

    private static void Collect(IReadOnlyList<TxnOperation> operations, ref List<TxnCompare>? reads)
    {
        foreach (var operation in operations.ToSpan())
        {
            Collect((operation as TxnOperation.Put)?.Command, ref reads);
            Collect((operation as TxnOperation.Txn)?.Command, ref reads);
        }
    }

    // Expresses a plain read of a key as a transaction compare, because _reads holds only compares. It uses "value
    // greater than", which cannot be evaluated without loading the value.
    private static TxnCompare ReadOf(ReadOnlyMemory<byte> key) =>
        new(key, RangeEnd: default, CompareTarget.Value, CompareRelation.Greater);
}
