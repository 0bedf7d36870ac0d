namespace Quorate.Mvcc;

/// <summary>
/// Applies one transaction atomically. It first evaluates the compares against the previous state, then checks the
/// chosen branches for errors, and only then writes.
/// </summary>
internal sealed class TxnEvaluator(WriteBatch batch, WriteTrace trace, bool wantsResult)
{
    // The branch chosen for each transaction, including nested ones, in execution order.
    private readonly List<bool> _taken = [];
    private Queue<byte[]>? _storedValues;
    private int _at;
    private bool _hasPendingReads;

    // This is the state before the transaction, because nothing is written until all checks have passed.
    private TxnJudge Before => new(batch.Reader, batch.Revision, batch.CompactRevision, usesChecksums: true);

    public ApplyResult Evaluate(TxnCommand txn)
    {
        Choose(txn);
        if (Judge(txn) is var error and not ApplyError.None)
        {
            return new ApplyResult { Error = error };
        }

        _at = 0;
        if (batch.Usage.HasLimits && LimitCheck.Of(batch, CollectWrites(txn, [])) is { } exceeded)
        {
            return exceeded.ToResult();
        }

        _at = 0;
        ReadStoredValues(txn);
        _at = 0;
        var result = Run(txn);
        return _hasPendingReads ? new ApplyResult { Pending = new(result!) } : new ApplyResult { Txn = result };
    }

    private static IReadOnlyList<TxnOperation> Branch(TxnCommand txn, bool succeeded) =>
        succeeded ? txn.Success : txn.Failure;

    private void Choose(TxnCommand txn)
    {
        var succeeded = Before.Holds(txn.Compares);
        _taken.Add(succeeded);
        foreach (var operation in Branch(txn, succeeded))
        {
            if (operation is TxnOperation.Txn nested)
            {
                Choose(nested.Command);
            }
        }
    }

    // If there are several errors, etcd reports the first failing put, and otherwise the first failing read.
    private ApplyError Judge(TxnCommand txn)
    {
        _at = 0;
        var error = Judge(txn, ofPuts: true);
        _at = 0;
        return error == ApplyError.None ? Judge(txn, ofPuts: false) : error;
    }

    private ApplyError Judge(TxnCommand txn, bool ofPuts)
    {
        foreach (var operation in Branch(txn, _taken[_at++]))
        {
            var error = operation switch
            {
                _ when ofPuts && IsReserved(operation) => ApplyError.Reserved,
                TxnOperation.Put put when ofPuts => PutApplier.JudgeInTxn(batch, PutReader.Of(put.Command)),
                TxnOperation.Range range when !ofPuts => Before.JudgeRevision(range.Query.Revision),
                TxnOperation.Txn nested => Judge(nested.Command, ofPuts),
                _ => ApplyError.None,
            };
            if (error != ApplyError.None)
            {
                return error;
            }
        }

        return ApplyError.None;
    }

    private List<Command> CollectWrites(TxnCommand txn, List<Command> writes)
    {
        foreach (var operation in Branch(txn, _taken[_at++]))
        {
            switch (operation)
            {
                case TxnOperation.Put put:
                    writes.Add(put.Command);
                    break;
                case TxnOperation.DeleteRange delete:
                    writes.Add(delete.Command);
                    break;
                case TxnOperation.Txn nested:
                    CollectWrites(nested.Command, writes);
                    break;
            }
        }

        return writes;
    }

    // A read may fail, and the entry can be rolled back only while it has written nothing.
    private void ReadStoredValues(TxnCommand txn)
    {
        var operations = Branch(txn, _taken[_at++]);
        for (var i = 0; i < operations.Count; i++)
        {
            if (operations[i] is TxnOperation.Put { Command: { IgnoreValue: true } put })
            {
                (_storedValues ??= new()).Enqueue(PutApplier.ReadStored(batch, put.Key.Span));
            }
            else if (operations[i] is TxnOperation.Txn nested)
            {
                ReadStoredValues(nested.Command);
            }
        }
    }

    private bool IsReserved(TxnOperation operation) => operation switch
    {
        TxnOperation.Put { Command: var put } => batch.Tables.Claims.IsReserved(put.Key.Span, []),
        TxnOperation.DeleteRange { Command: var delete } =>
            batch.Tables.Claims.IsReserved(delete.Key.Span, delete.RangeEnd.Span),
        _ => false,
    };

    private TxnResult? Run(TxnCommand txn)
    {
        var succeeded = _taken[_at++];
        trace.Add(succeeded ? 1 : 0);
        var responses = wantsResult ? new List<OperationResult>() : null;
        foreach (var operation in Branch(txn, succeeded))
        {
            var response = Run(operation);
            _hasPendingReads |= response is PendingRead;
            if (response is not null)
            {
                responses?.Add(response);
            }
        }

        return responses is null ? null : new TxnResult(succeeded, responses);
    }

    // Reads have no effect, so only the node whose client waits records them.
    private OperationResult? Run(TxnOperation operation)
    {
        var position = batch.Position;
        switch (operation)
        {
            case TxnOperation.Put { Command: var put }:
                var stored = put.IgnoreValue ? _storedValues!.Dequeue() : null;
                OperationResult? previous = PutApplier.Put(batch, PutReader.Of(put), wantsResult, stored);
                return wantsResult ? previous ?? new PutOperationResult([]) : null;
            case TxnOperation.DeleteRange { Command: var delete }:
                var deleted = batch.DeleteRange(delete.Key.Span, delete.RangeEnd.Span);
                trace.Add(deleted);
                return !wantsResult ? null
                    : delete.PrevKv ? PendingRead.OfDelete(delete, position)
                    : new DeleteRangeOperationResult(deleted, []);
            case TxnOperation.Range { Query: var query }:
                return wantsResult ? PendingRead.OfRange(query, position) : null;
            case TxnOperation.Txn nested:
                return Run(nested.Command);
            default:
                throw new StoreInvariantException("a transaction holds only operations that the reader knows");
        }
    }
}
