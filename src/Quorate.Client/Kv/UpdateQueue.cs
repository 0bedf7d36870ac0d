namespace Quorate.Client;

/// <summary>
/// Applies the waiting updates of one key in order, with one conditional write in flight. Increments are combined: one
/// write applies all that are waiting.
/// </summary>
internal sealed class UpdateQueue(UpdateQueues owner, Bytes key, bool combines)
{
    private const int BackoffShiftMax = 8, PriorityConflicts = 2;

    private static readonly TransactionOptions Priority = new() { HasPriority = true, Label = "atomic update" };

    private readonly List<PendingUpdate> _waiting = [];

    // The last version that this queue has seen. It is only a guess, which each write checks.
    private KeyValue? _current;
    private bool _hasRead;
    private int _conflicts;
    private int _conflictsBeforePriority = PriorityConflicts;

    public Bytes Key => key;

    private TimeSpan Tenth => owner.Timeout / 10;

    /// <summary>Adds an update. The caller holds the owner's lock.</summary>
    public void Add(PendingUpdate update) => _waiting.Add(update);

    /// <summary>Runs until the queue is empty. It never throws.</summary>
    public async Task DrainAsync()
    {
        while (NextBatch() is { } batch)
        {
            // The step is canceled when all its callers have left.
            using var abandoned = new CancellationTokenSource();
            var step = StepAsync(batch, abandoned.Token);
            if (await Task.WhenAny(step, Task.WhenAll(batch.Select(static one => one.Done))).ConfigureAwait(false)
                != step)
            {
                await abandoned.CancelAsync().ConfigureAwait(false);
            }

            await step.ConfigureAwait(false);
        }
    }

    private PendingUpdate[]? NextBatch()
    {
        lock (owner.Gate)
        {
            // Start no write shortly before the deadline, which would interrupt it and leave its outcome unknown.
            foreach (var late in _waiting.TakeWhile(one => one.Age > owner.Timeout - Tenth))
            {
                late.Fail(new QuorateException(
                    QuorateErrorReason.Timeout,
                    $"{Interval.Show(key)} was not updated within the call timeout of {owner.Timeout.TotalSeconds} s, "
                    + "because other writes came first or the cluster is slow; nothing was written"));
            }

            _waiting.RemoveAll(static one => one.Done.IsCompleted);
            if (_waiting.Count == 0)
            {
                owner.Remove(key, combines);
                return null;
            }

            return combines ? [.. _waiting] : [_waiting[0]];
        }
    }

    private async Task StepAsync(PendingUpdate[] batch, CancellationToken abandoned)
    {
        if (batch[0].Context is { } context)
        {
            ExecutionContext.Restore(context);
        }

        try
        {
            if (!_hasRead)
            {
                _current = (await owner.Kv.GetAsync(key, options: null, abandoned).ConfigureAwait(false)).First;
                _hasRead = true;
            }
            else if (await TryWriteAsync(batch, abandoned).ConfigureAwait(false))
            {
                (_conflicts, _conflictsBeforePriority) = (0, PriorityConflicts);
                Settle(batch, static one => one.Confirm());
            }
            else
            {
                Settle(batch, static one => one.IsInFlight = false);

                // A failed write returns the current version, so the attempt right after it has the best chance.
                var backoffMs = ++_conflicts % 2 == 0 ? 1 << Math.Min(_conflicts / 2, BackoffShiftMax) : 0;
                await Task.Delay(Random.Shared.Next(backoffMs), abandoned).ConfigureAwait(false);
            }
        }
        catch (Exception error)
        {
            _hasRead = false;
            Settle(batch, one => one.Fail(error));
        }
    }

    // A client that is farther away than the other writers of a busy key would never win a conditional write.
    private Task<bool> TryWriteAsync(PendingUpdate[] batch, CancellationToken abandoned) =>
        owner.Transactions is { } transactions && _conflicts >= _conflictsBeforePriority && batch[0].Age > Tenth
            ? TryWriteWithPriorityAsync(transactions, batch, abandoned)
            : TryCompareAndSetAsync(batch, abandoned);

    private async Task<bool> TryCompareAndSetAsync(PendingUpdate[] batch, CancellationToken abandoned)
    {
        var (read, (value, timeToLive)) = (_current, Prepare(batch));
        var options = new PutOptions { TimeToLive = timeToLive, IgnoreLease = read is not null && timeToLive is null };
        var isSent = false;
        TxnAnswer response;
        try
        {
            response = await KvClient.TxnAsync(owner.Kv, options, CreateTxn, abandoned).ConfigureAwait(false);
        }
        catch (QuorateException error) when (!isSent)
        {
            // The lease was not granted, which concerns only those who asked for it.
            Settle(Array.FindAll(batch, one => one.TimeToLive == timeToLive), one => one.Fail(error));
            return false;
        }

        _current = ((GetAnswer)response.Answers[^1]).First;
        if (response.Succeeded && value is { } written)
        {
            // The read after the put omits the value, and some servers also omit the lease.
            _current = _current! with { Value = written, Lease = read?.Lease ?? default };
            _hasRead = timeToLive is null;
        }

        return response.Succeeded;

        // If every update has thrown, the transaction only confirms that they saw the current version.
        Txn CreateTxn(PutOptions? put)
        {
            isSent = true;
            return new()
            {
                If = [read is null ? Compare.Missing(key) : Compare.Unchanged(read)],
                Then = value is { } next
                    ? [new Op.Put(key, next, put), new Op.Get(key, new GetOptions { KeysOnly = true })]
                    : [new Op.Get(key)],
                Else = [new Op.Get(key)],
            };
        }
    }

    private async Task<bool> TryWriteWithPriorityAsync(
        TransactionClient transactions, PendingUpdate[] batch, CancellationToken abandoned)
    {
        // If this attempt fails, conditional writes follow, and report any error that lasts.
        _conflictsBeforePriority = _conflicts + 1 + PriorityConflicts;
        ITransaction transaction = transactions.Begin(Priority with { TimeLimit = owner.Timeout });
        await using (transaction.ConfigureAwait(false))
        {
            try
            {
                _current = await transaction.GetAsync(key, abandoned).ConfigureAwait(false);
                if (Prepare(batch) is not ({ } value, var timeToLive))
                {
                    return false;
                }

                var options = new PutOptions { TimeToLive = timeToLive, Lease = _current?.Lease ?? default };
                if (timeToLive is null)
                {
                    return await CommitAsync(options).ConfigureAwait(false);
                }

                return await ((KvClient)owner.Kv).WithLeaseAsync(options, (put, _) => CommitAsync(put), abandoned)
                    .ConfigureAwait(false);

                async Task<bool> CommitAsync(PutOptions put)
                {
                    transaction.Put(key, value, put.Lease);
                    await transaction.CommitAsync(abandoned).ConfigureAwait(false);
                    _hasRead = false;
                    return true;
                }
            }
            catch (QuorateException error) when (error.Reason != QuorateErrorReason.OutcomeUnknown)
            {
                // etcd cannot reserve keys.
                _conflictsBeforePriority =
                    error.Reason == QuorateErrorReason.Unsupported ? int.MaxValue : _conflictsBeforePriority;
                return false;
            }
        }
    }

    // Computes a write and marks it as in flight. It omits the callers that have left, even during the computation,
    // because their errors say that nothing was written.
    private (Bytes? Value, TimeSpan? TimeToLive) Prepare(PendingUpdate[] batch)
    {
        while (true)
        {
            var waiting = Array.FindAll(batch, static one => !one.Done.IsCompleted);
            var write = Compute(waiting);
            lock (owner.Gate)
            {
                if (!Array.Exists(waiting, static one => one.Done.IsCompleted))
                {
                    Array.ForEach(waiting, static one => one.IsInFlight = true);
                    return write;
                }
            }
        }
    }

    // Returns the value after all updates that did not throw, and the TTL if the key needs a new lease.
    private (Bytes? Value, TimeSpan? TimeToLive) Compute(PendingUpdate[] batch)
    {
        (Bytes? Value, TimeSpan? TimeToLive) write = default;
        var state = _current;
        foreach (var update in batch)
        {
            if (update.TryCompute(state, out var value))
            {
                state = new KeyValue(key, value, 0, 0, 0, _current?.Lease ?? default);
                write = (value, state.Lease == LeaseId.None ? write.TimeToLive ?? update.TimeToLive : null);
            }
        }

        return write;
    }

    private void Settle(PendingUpdate[] batch, Action<PendingUpdate> settle)
    {
        lock (owner.Gate)
        {
            Array.ForEach(batch, settle);
        }
    }
}
