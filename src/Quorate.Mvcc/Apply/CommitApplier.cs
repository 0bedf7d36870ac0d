using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// Applies a client transaction's commit atomically. Its deletes, puts and counter adjustments are merged first, so
/// that each key changes at most once in the new revision.
/// </summary>
internal sealed unsafe class CommitApplier(WriteBatch batch, CommitCommand commit)
{
    private readonly SpanSet _removes = new(commit.Removes);
    private readonly SortedDictionary<ReadOnlyMemory<byte>, PutCommand> _puts = new(KeyRange.Order);

    public ApplyResult Apply()
    {
        var result = batch.Conflicts.Check(commit.Base, commit.Reads);
        if (result.Error == ApplyError.None)
        {
            result = PrepareAndWrite();
        }

        // Release the keys that the transaction reserved, and let compaction discard the revision that it read. Skip
        // this if another transaction's reserved keys blocked the commit, because the commit will be retried.
        if (commit.TransactionId != 0 && result.Error != ApplyError.Reserved)
        {
            batch.Replace(batch.Tables.Claims.Without(new ReleaseCommand(commit.TransactionId)));
        }

        return result;
    }

    private ApplyResult PrepareAndWrite()
    {
        var error = Prepare();
        if (error != ApplyError.None)
        {
            return new ApplyResult { Error = error };
        }

        if (CheckLimits() is { } exceeded)
        {
            return ApplyResult.Of(exceeded);
        }

        var deleted = Write();
        return new ApplyResult { Deleted = deleted };
    }

    // Checks the commit and collects its puts in _puts. It writes nothing, so a failure leaves the keys unchanged.
    private ApplyError Prepare()
    {
        var before = new TxnConditions(batch.Reader, batch.Revision, usesChecksums: true);
        if (!before.Holds(commit.Conditions))
        {
            return ApplyError.ConditionFailed;
        }

        // Under a NOSPACE alarm, a commit that only deletes is still allowed.
        if (batch.Tables.Alarms.StopsPuts && StoreCost.Of(commit) > 0)
        {
            return ApplyError.NoSpace;
        }

        if (batch.Tables.Claims.IsAnyReserved(commit.WrittenSpans(), commit.TransactionId))
        {
            return ApplyError.Reserved;
        }

        foreach (var put in commit.Puts)
        {
            var error = PutApplier.Validate(batch, PutReader.Of(put));
            if (error != ApplyError.None)
            {
                return error;
            }

            _puts[put.Key] = put;
        }

        var areAllCounters = commit.Adjusts.All(TryConvertToPut);
        return areAllCounters ? ApplyError.None : ApplyError.NotACounter;
    }

    // Turns an adjustment into a put of the sum. It adds to this commit's own put of the key, or else to the stored
    // value. A missing or removed key counts as 0. Returns false if the value is not an 8-byte counter.
    private bool TryConvertToPut(Adjustment adjust)
    {
        var sum = new byte[sizeof(long)];
        ReadOnlySpan<byte> before = sum;
        var lease = 0L;
        using var values = new ValueReader(batch.Reader.Segments);
        if (_puts.TryGetValue(adjust.Key, out var put))
        {
            before = put.Value.Span;
            lease = put.Lease;
        }
        else if (!_removes.Contains(adjust.Key.Span))
        {
            var stored = batch.Find(adjust.Key.Span);
            if (stored is not null)
            {
                before = values.Read(stored);
                lease = stored->Lease;
            }
        }

        if (before.Length != sum.Length)
        {
            return false;
        }

        BinaryPrimitives.WriteInt64BigEndian(
            sum, unchecked(BinaryPrimitives.ReadInt64BigEndian(before) + adjust.Delta));
        _puts[adjust.Key] = new PutCommand(adjust.Key, sum, lease);
        return true;
    }

    private ExceededLimit? CheckLimits() => !batch.Usage.HasLimits ? null : LimitCheck.Of(
        batch,
        [.. _removes.Ranges.Select(static span => new DeleteRangeCommand(span.Key, span.RangeEnd)), .. _puts.Values]);

    private long Write()
    {
        foreach (var put in _puts.Values)
        {
            batch.Put(put.Key.Span, put.Value.Span, put.Lease);
        }

        return _removes.Ranges.Sum(range => batch.DeleteUnwritten(range.Key.Span, range.RangeEnd.Span));
    }
}
