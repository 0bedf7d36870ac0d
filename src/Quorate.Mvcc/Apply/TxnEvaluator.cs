using Step = Quorate.Mvcc.TxnPlan.Step;

namespace Quorate.Mvcc;

/// <summary>
/// Applies one well-formed transaction atomically, reading it directly from its encoded bytes. It first evaluates the
/// compares against the previous state, then checks the chosen branches for errors, and only then writes.
/// </summary>
internal struct TxnEvaluator(
    WriteBatch batch, WriteTrace trace, TxnPlan plan, ReadOnlyMemory<byte> body, bool wantsResult)
{
    private static readonly PutOperationResult PutWithoutPrevKv = new([]);

    private Queue<byte[]>? _storedValues;
    private int _at;
    private bool _hasPendingReads;

    // Evaluates the transaction's compares and validates its operations. It sees the store as it was before the
    // transaction, because nothing is written to `batch` until validation has passed.
    private readonly TxnConditions Before => new(batch.Reader, batch.Revision, usesChecksums: true);

    public ApplyResult Evaluate()
    {
        plan.Choose(body.Span, Before);
        var error = Check();
        if (error != ApplyError.None)
        {
            return new ApplyResult { Error = error };
        }

        if (batch.Usage.HasLimits && LimitCheck.Of(batch, DecodeWrites()) is { } exceeded)
        {
            return ApplyResult.Of(exceeded);
        }

        ReadStoredValues();
        // The first step is the outermost transaction. Its reads stay pending, and run after all its writes.
        var result = RunTxn(plan.Steps[_at++]);
        return _hasPendingReads ? new ApplyResult { Pending = new(result!) } : new ApplyResult { Txn = result };
    }

    // Returns the error of the first failing put or, if no put fails, of the first failing read. etcd does the same.
    private readonly ApplyError Check()
    {
        var readError = ApplyError.None;
        foreach (var step in plan.Steps)
        {
            var error = CheckWrite(step);
            if (error != ApplyError.None)
            {
                return error;
            }

            if (step.Kind == CommandFormat.Range && readError == ApplyError.None)
            {
                var query = RangeOf(step);
                readError = Before.ValidateRevision(query.Revision, batch.ReadFloors.Of(query));
            }
        }

        return readError;
    }

    private readonly ApplyError CheckWrite(Step step)
    {
        var claims = batch.Tables.Claims;
        if (step.Kind == CommandFormat.Put)
        {
            var put = PutOf(step);
            return claims.IsReserved(put.Key, []) ? ApplyError.Reserved : PutApplier.ValidateInTxn(batch, put);
        }

        var deletesReservedKey = step.Kind == CommandFormat.DeleteRange && Decode(step) is DeleteRangeCommand delete
            && claims.IsReserved(delete.Key.Span, delete.RangeEnd.Span);
        return deletesReservedKey ? ApplyError.Reserved : ApplyError.None;
    }

    private readonly List<Command> DecodeWrites()
    {
        List<Command> writes = [];
        foreach (var step in plan.Steps)
        {
            if (step.Kind is CommandFormat.Put or CommandFormat.DeleteRange)
            {
                writes.Add(Decode(step));
            }
        }

        return writes;
    }

    // Reads the values for puts with ignore_value before any write. A read may fail, and the entry can be rolled back
    // only while it has written nothing.
    private void ReadStoredValues()
    {
        foreach (var step in plan.Steps)
        {
            if (step.Kind == CommandFormat.Put && PutOf(step) is { IgnoreValue: true } put)
            {
                (_storedValues ??= new()).Enqueue(PutApplier.ReadStored(batch, put.Key));
            }
        }
    }

    // Runs the chosen branch, and records the choice for retries. Returns null if no client of this node is waiting.
    private TxnResult? RunTxn(Step txn)
    {
        trace.Add(txn.Succeeded ? 1 : 0);
        var responses = wantsResult ? new OperationResult[txn.Count] : null;
        for (var i = 0; i < txn.Count; i++)
        {
            var response = Run(plan.Steps[_at++]);
            _hasPendingReads |= response is PendingRead;
            responses?[i] = response!;
        }

        return responses is null ? null : new TxnResult(txn.Succeeded, responses);
    }

    // Runs one operation. A read changes no state, so it is skipped unless a client of this node awaits the result.
    private OperationResult? Run(Step step)
    {
        var position = batch.Position;
        switch (step.Kind)
        {
            case CommandFormat.Put:
                var put = PutOf(step);
                var stored = put.IgnoreValue ? _storedValues!.Dequeue() : null;
                OperationResult? previous = PutApplier.Put(batch, put, wantsResult, stored);
                return previous ?? PutWithoutPrevKv;
            case CommandFormat.DeleteRange:
                var delete = (DeleteRangeCommand)Decode(step);
                var deleted = batch.DeleteRange(delete.Key.Span, delete.RangeEnd.Span);

                // The trace is stored with a write id, so that the response can be rebuilt for a retry.
                trace.Add(deleted);
                if (!wantsResult)
                {
                    return null;
                }

                return delete.PrevKv
                    ? PendingRead.OfDelete(delete, position)
                    : new DeleteRangeOperationResult(deleted, []);
            case CommandFormat.Range:
                return wantsResult ? PendingRead.OfRange(RangeOf(step), position) : null;
            default:
                return RunTxn(step);
        }
    }

    private readonly PutReader PutOf(Step step) => PutReader.TryRead(body.Span[step.Body], out var put)
        ? put
        : throw new StoreInvariantException("cannot decode a put of a transaction that was validated");

    private readonly RangeQuery RangeOf(Step step) => new CommandReader(body[step.Body]).ReadWholeRange()!.Value;

    private readonly Command Decode(Step step) => new CommandReader(body[step.Body]).ReadWhole(step.Kind)!;
}
