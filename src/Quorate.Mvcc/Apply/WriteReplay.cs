namespace Quorate.Mvcc;

/// <summary>
/// Rebuilds the result of an already applied write for a retry, without changing the store. The stored result has no
/// key-values, so they are read from the history, as the original operations saw them.
/// </summary>
/// <param name="first">The write that was applied.</param>
/// <param name="floors">How far back the store can be read now.</param>
internal sealed class WriteReplay(WriteSlots.Row first, ReadFloors floors)
{
    private ReadPosition _position = new(first.Before, Changes: 0);
    private int _at;
    private bool _hasReads;
    private bool _cannotRebuild;

    /// <summary>
    /// Rebuilds the result of the original write. <c>wantsResult</c> is true if a caller on this member is waiting. It
    /// must not affect the result's error, which has to be the same on all members.
    /// </summary>
    public ApplyResult Run(Command? command, bool wantsResult)
    {
        // Rebuilding the operations also advances _position, and sets _cannotRebuild and _hasReads.
        var rebuilt = first.Error != ApplyError.None ? null : command switch
        {
            PutCommand put => Put(put),
            DeleteRangeCommand delete => Delete(delete),
            TxnCommand txn => Txn(txn),
            _ => null,
        };
        if (_cannotRebuild)
        {
            // A revision that the write read is no longer readable, or its branches and delete counts were too many to
            // store.
            return new ApplyResult { Error = ApplyError.RequestIdForgotten };
        }

        return new ApplyResult
        {
            IsReplayed = true,
            Error = first.Error,
            Exceeded = first.Exceeded,
            Revision = _position.Visible,
            Deleted = command is DeleteRangeCommand ? _position.Changes : 0,

            // A result that still has key-values to read is returned as Pending instead.
            Txn = _hasReads ? null : rebuilt as TxnResult,
            Pending = _hasReads && wantsResult ? new PendingResult(rebuilt!) : null,
        };
    }

    private OperationResult Put(PutCommand put)
    {
        var before = Advance(changes: 1);
        return put.PrevKv ? Track(PendingRead.OfPut(put.Key.Span, before)) : new PutOperationResult([]);
    }

    private OperationResult Delete(DeleteRangeCommand delete)
    {
        var deleted = NextNumber();
        var before = Advance(deleted);
        return delete.PrevKv
            ? Track(PendingRead.OfDelete(delete, before))
            : new DeleteRangeOperationResult(deleted, []);
    }

    private TxnResult Txn(TxnCommand txn)
    {
        var succeeded = NextNumber() == 1;
        return new TxnResult(succeeded, [.. (succeeded ? txn.Success : txn.Failure).Select(Operation)]);
    }

    private OperationResult Operation(TxnOperation operation) => operation switch
    {
        TxnOperation.Put put => Put(put.Command),
        TxnOperation.DeleteRange delete => Delete(delete.Command),
        TxnOperation.Range range => Track(PendingRead.OfRange(range.Query, _position)),
        _ => Txn(((TxnOperation.Txn)operation).Command),
    };

    private PendingRead Track(PendingRead read)
    {
        var revision = read.Query.Revision > 0 ? new Revision(read.Query.Revision) : first.Before;
        _hasReads = true;
        _cannotRebuild |= revision < floors.Of(read.Query) || revision > first.Before;
        return read;
    }

    private ReadPosition Advance(long changes)
    {
        var before = _position;
        _position = before with { Changes = before.Changes + (uint)changes };
        return before;
    }

    private long NextNumber()
    {
        var number = WriteTrace.Read(first.Trace, ref _at);
        _cannotRebuild |= number is null;
        return number ?? 0;
    }
}
