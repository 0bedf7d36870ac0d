using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>
/// One transaction: its read set, its write set and its state. A key is added to the read set before the caller sees
/// it, and neither set changes unless the transaction is open.
/// </summary>
internal sealed class Transaction : ITransaction
{
    private const int RequestIdBytes = 16;

    private readonly Lock _gate = new();
    private readonly long _begunAt = Stopwatch.GetTimestamp();
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenSource _failed = new();
    private readonly TransactionCalls _calls;
    private readonly KeyWatches _keyWatches;
    private readonly TransactionBasis _basis;
    private readonly ConflictWatch? _conflicts;
    private readonly Timer _timeLimit;
    private IntervalSet _reads = IntervalSet.Empty;
    private WriteSet _writes = WriteSet.Empty;
    private PendingCommit? _commit;
    private bool _isCommitting;
    private bool _hasKeyWatches;

    /// <summary>Begins a transaction and starts its time limit.</summary>
    public Transaction(TransactionCalls calls, IWatchClient watches, KeyWatches keyWatches, TransactionOptions options)
    {
        (_calls, _keyWatches, Options) = (calls, keyWatches, options);
        _basis = new TransactionBasis(calls, options, Id);
        _conflicts = options.EarlyConflict == EarlyConflict.Off || options.IsReadOnly
            ? null
            : new ConflictWatch(calls, watches, options, OnConflict);
        _timeLimit = new Timer(_ => Expire(), null, options.TimeLimit, Timeout.InfiniteTimeSpan);
        if (options.IsReadOnly || options.PinTime > TimeSpan.Zero)
        {
            _ = OpenEarlyAsync();
        }
    }

    /// <inheritdoc/>
    public ulong Id { get; } = (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    /// <inheritdoc/>
    public TransactionOptions Options { get; }

    /// <inheritdoc/>
    public TransactionState State { get; private set; }

    /// <inheritdoc/>
    public BasisAnswer? Basis => _basis.Current;

    /// <inheritdoc/>
    public int WriteCount => _writes.Count;

    /// <inheritdoc/>
    public CancellationToken Lost => _lost.Token;

    /// <inheritdoc/>
    public TransactionConflict? Conflict { get; private set; }

    /// <inheritdoc/>
    public ITransactionReader Weak => new WeakReader(this);

    /// <summary>Why the transaction failed, or null.</summary>
    public QuorateException? Failure { get; private set; }

    /// <inheritdoc/>
    public Task<BasisAnswer> OpenAsync(CancellationToken cancellationToken = default) =>
        WhileOpenAsync(token => _basis.SettleAsync(toRead: null, token), cancellationToken);

    /// <inheritdoc/>
    public async IAsyncEnumerable<KeyValue> ScanAsync(
        KeyRange keys, ScanOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var (asked, writes) = (Interval.Of(keys), _writes);
        var isChecked = !writes.Decides(asked);
        var (count, passed) = (0L, (Interval?)null);
        try
        {
            var pairs = ViewOf(writes, asked).ScanAsync(keys, options, cancellationToken);
            await foreach (var pair in pairs.ConfigureAwait(false))
            {
                count++;
                Pass(asked.Through(pair.Key, options is { IsReverse: true }));
                yield return pair;
            }

            // Unless the scan stopped at its limit, add the whole range to the read set. The caller has learned that no
            // keys follow the last result.
            if (count == 0 || count != options?.Limit)
            {
                Pass(asked);
            }
        }
        finally
        {
            if (isChecked && passed is { } read && Basis is { } basis)
            {
                _conflicts?.Add(read, basis.Revision);
            }
        }

        void Pass(Interval part)
        {
            lock (_gate)
            {
                RequireOpen();
                (passed, _reads) = (part, isChecked ? _reads.Add(part) : _reads);
            }
        }
    }

    /// <inheritdoc/>
    public async Task<ITransactionReader> SnapshotAsync(CancellationToken cancellationToken = default)
    {
        var writes = _writes;
        var basis = await OpenAsync(cancellationToken).ConfigureAwait(false);
        return new TransactionView((page, token) => _calls.ReadAsync(basis, page, token), writes);
    }

    /// <inheritdoc/>
    public void Put(Bytes key, Bytes value, LeaseId lease = default) => Write(writes => writes.Put(key, value, lease));

    /// <inheritdoc/>
    public void Remove(KeyRange keys) => Write(writes => writes.Remove(Interval.Of(keys)));

    /// <inheritdoc/>
    public void Adjust(Bytes key, long delta) => Write(writes => writes.Adjust(key, delta));

    /// <inheritdoc/>
    public void Apply(WriteBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        Write(writes =>
        {
            writes = batch.Removes.Aggregate(writes, static (all, keys) => all.Remove(Interval.Of(keys)));
            writes = batch.Puts.Aggregate(writes, static (all, put) => all.Put(put.Key, put.Value, LeaseId.None));
            return batch.Adjusts.Aggregate(writes, static (all, adjust) => all.Adjust(adjust.Key, adjust.Delta));
        });
    }

    /// <inheritdoc/>
    public async Task<KeyWatchReason> WatchKeyAsync(Bytes key, CancellationToken cancellationToken = default)
    {
        RequireOpen();
        _hasKeyWatches = true;
        Bytes own = key.Span;
        var basis = Basis ?? await _basis.SettleAsync(toRead: null, cancellationToken).ConfigureAwait(false);

        // The transaction may be reading uncommitted log entries, whose revisions could be reassigned to other changes.
        // Start the watch from a committed revision instead.
        var revision = basis.Tail.Index == 0 ? basis.Revision : Math.Min(basis.Revision, basis.Header.Revision);
        return await _keyWatches.WaitAsync(own, revision, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<TransactionConflict?> CheckAsync(CancellationToken cancellationToken = default)
    {
        var basis = await OpenAsync(cancellationToken).ConfigureAwait(false);
        var check = new CheckRequest { BaseRevision = basis.Revision, Label = Options.Label };
        return await WhileOpenAsync(token => _calls.CheckAsync(check, _reads.Items, token), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<CommitAnswer> CommitAsync(CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _isCommitting, true))
        {
            throw new InvalidOperationException("the transaction is already being committed");
        }

        try
        {
            _commit ??= await WhileOpenAsync(PrepareAsync, cancellationToken).ConfigureAwait(false);
            if (_commit is not null)
            {
                return await SendAsync(_commit, cancellationToken).ConfigureAwait(false);
            }

            await _basis.ReleaseAsync().ConfigureAwait(false);
            return new CommitAnswer(Basis?.Header ?? default, Basis?.Revision ?? 0);
        }
        finally
        {
            Volatile.Write(ref _isCommitting, false);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            Become(State == TransactionState.Open ? TransactionState.RolledBack : State);
        }

        await _timeLimit.DisposeAsync().ConfigureAwait(false);
        await _basis.ReleaseAsync().ConfigureAwait(false);
    }

    // Requests the transaction's read revision in the background. If that fails, the first read retries and reports the
    // error.
    private async Task OpenEarlyAsync() =>
        await ((Task)OpenAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // Returns a view that reads every page at the revision of its first page. The transaction's own revision can change
    // during a scan: a transaction with priority moves to a newer revision whenever it reserves more keys.
    private TransactionView ViewOf(WriteSet writes, Interval? toCheck)
    {
        RequireOpen();
        BasisAnswer? first = null;
        return new TransactionView((page, outer) => WhileOpenAsync(token => ReadAsync(page, token), outer), writes);

        async Task<ReadResponse> ReadAsync(ReadRequest page, CancellationToken token)
        {
            var basis = await _basis.SettleAsync(toCheck, token).ConfigureAwait(false);
            return await _calls.ReadAsync(first ??= basis, page, token).ConfigureAwait(false);
        }
    }

    private void Write(Func<WriteSet, WriteSet> change)
    {
        lock (_gate)
        {
            RequireOpen();
            if (Options.IsReadOnly)
            {
                throw new QuorateException(
                    QuorateErrorReason.InvalidArgument,
                    "this transaction is read-only; writes require a linearizable read-write transaction");
            }

            var changed = change(_writes);
            if (_calls.Limits is { } limits)
            {
                RequireSpace(changed, limits);
            }

            _writes = changed;
        }
    }

    // Closes the transaction and returns the commit request to send. A transaction without writes needs no such
    // request: it is marked as committed, and null is returned.
    private async Task<PendingCommit?> PrepareAsync(CancellationToken cancellationToken)
    {
        if (_hasKeyWatches || _writes.Count > 0)
        {
            // Wait for background calls before committing. A key watch may still be fetching its start revision. A
            // request to protect the read revision from compaction may still be in flight, and must reach the server
            // first so that the commit can end that protection.
            await _basis.DrainAsync(cancellationToken).ConfigureAwait(false);
        }

        if (Basis is { Isolation: Isolation.Eventual, Tail.Index: > 0 } basis)
        {
            await _calls.ConfirmAsync(basis, cancellationToken).ConfigureAwait(false);
        }

        lock (_gate)
        {
            RequireOpen();
            if (_writes.Count == 0)
            {
                Become(TransactionState.Committed);
                return null;
            }
        }

        var limits = await _calls.GetLimitsAsync(cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            RequireOpen();
            RequireSpace(_writes, limits);
            var request = new CommitRequest
            {
                BaseRevision = Basis?.Revision ?? 0,
                Reads = { _reads.Items.Select(static keys => keys.ToWire()) },
                RequestId = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(RequestIdBytes)),
                Label = Options.Label,
                TransactionId = _basis.HasClaims ? Id : 0,
            };
            _writes.WriteTo(request);
            Become(TransactionState.InDoubt);
            return new PendingCommit(request, limits.RequestIdTime, _calls.HeardRevision);
        }
    }

    private async Task<CommitAnswer> SendAsync(PendingCommit commit, CancellationToken cancellationToken)
    {
        CommitResponse response;
        AnswerHeader header;
        try
        {
            (response, header) = await _calls.CommitAsync(commit, cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateException fault) when (commit.IsInDoubt)
        {
            throw commit.ToUnknownOutcome(fault);
        }
        catch (Exception) when (!commit.IsInDoubt)
        {
            // Nothing was applied, so the caller may change the transaction or commit again.
            (_commit, State) = (null, TransactionState.Open);
            throw;
        }

        _commit = null;
        _basis.OnVerdict();
        if (response.Verdict != Verdict.Ok)
        {
            throw Fail(TransactionState.InDoubt, response.Verdict == Verdict.Conflict
                ? TransactionCalls.ConflictOf(response.Conflict).ToException()
                : TransactionCalls.BaseCompacted(commit.BaseRevision));
        }

        State = TransactionState.Committed;
        return new CommitAnswer(header, response.Revision)
        {
            Deleted = response.Deleted,
            IsReplayed = response.Replayed,
        };
    }

    // Runs a call that is canceled if the transaction fails. A conflict or compaction fails the transaction.
    private async Task<T> WhileOpenAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        RequireOpen();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_failed.Token, cancellationToken);
        try
        {
            return await call(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (Failure is { } failure && !cancellationToken.IsCancellationRequested)
        {
            throw failure;
        }
        catch (QuorateException e) when (e.Reason is QuorateErrorReason.Conflict or QuorateErrorReason.Compacted)
        {
            Fail(TransactionState.Open, e);
            throw;
        }
    }

    private void RequireSpace(WriteSet writes, TransactionLimits limits)
    {
        var size = _reads.Size + writes.Size + (limits.ItemBytes * (_reads.Items.Count + writes.Count));
        if (size > limits.CommitBytes)
        {
            throw new QuorateException(
                QuorateErrorReason.TooLarge,
                $"the transaction would be {size} bytes, and the limit is {limits.CommitBytes} bytes; split it, or "
                + "raise --max-request-bytes on the members");
        }
    }

    private void RequireOpen()
    {
        // Check the time limit here too, because its timer may fire late.
        if (Options.TimeLimit != Timeout.InfiniteTimeSpan && Stopwatch.GetElapsedTime(_begunAt) >= Options.TimeLimit)
        {
            Expire();
        }

        lock (_gate)
        {
            if (State != TransactionState.Open)
            {
                throw Failure ?? (Exception)new InvalidOperationException(
                    $"the transaction is no longer open (state: {State})");
            }
        }
    }

    private void Expire() => Fail(TransactionState.Open, new QuorateException(
        QuorateErrorReason.Expired,
        FormattableString.Invariant($"the transaction exceeded its time limit of {Options.TimeLimit.TotalSeconds} s")
        + "; nothing was written"));

    private void OnConflict(TransactionConflict conflict)
    {
        lock (_gate)
        {
            if (Options.EarlyConflict == EarlyConflict.Fail)
            {
                Fail(TransactionState.Open, conflict.ToException());
            }
            else if (State == TransactionState.Open)
            {
                Conflict = conflict;
                _ = _calls.Supervisor.ObserveAsync("transaction callback", _lost.CancelAsync());
            }
        }
    }

    // Fails the transaction if its state is ifStill. Its cancellation tokens are cancelled asynchronously, so that no
    // application callback runs under the lock.
    private QuorateException Fail(TransactionState ifStill, QuorateException why)
    {
        lock (_gate)
        {
            if (State == ifStill)
            {
                (Failure, Conflict) = (why, why.Conflict ?? Conflict);
                Become(TransactionState.Failed);
                _ = _failed.CancelAsync();
                _ = _calls.Supervisor.ObserveAsync("transaction callback", _lost.CancelAsync());
            }

            return why;
        }
    }

    private void Become(TransactionState closed)
    {
        State = closed;
        _conflicts?.Stop();
    }

    private sealed class WeakReader(Transaction owner) : ITransactionReader
    {
        public IAsyncEnumerable<KeyValue> ScanAsync(
            KeyRange keys, ScanOptions? options = null, CancellationToken cancellationToken = default) =>
            owner.ViewOf(owner._writes, toCheck: null).ScanAsync(keys, options, cancellationToken);
    }
}
