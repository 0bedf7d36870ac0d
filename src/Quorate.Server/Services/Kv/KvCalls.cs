using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>What can be asked of the store: limits, freshness, and what is tried again, once for every door.</summary>
/// <param name="member">Who decides.</param>
/// <param name="auth">Authorizes calls.</param>
/// <param name="attempts">Waits and repeats.</param>
/// <param name="causes">Tells what may have kept an answer from coming in time.</param>
/// <param name="bounds">From where on writes are refused.</param>
/// <param name="monitor">Hears how requests have ended.</param>
/// <param name="proposer">Proposes writes.</param>
/// <param name="values">Reads stored values.</param>
internal sealed class KvCalls(
    IHostedMember member, Authorizer auth, Attempts attempts, TimeoutCauses causes, KvBounds bounds,
    RequestMonitor monitor, Proposer proposer, ValueReads values)
{
    private const int HashStepBytes = 4 << 20;

    // Longer than any caller stays.
    private static readonly TimeSpan Unlimited = TimeSpan.FromDays(1);

    // What is at hand needs nobody's word.
    private static readonly ReadOutcome AtHand = new(Confirmed: true, Refused: null, LogIndex.Zero);

    private readonly StoreQuota _quota = new(member, auth, proposer, attempts, bounds.QuotaBytes);

    /// <summary>How old the state here may be.</summary>
    public Freshness Freshness => proposer.Freshness;

    /// <summary>Runs the reads of values in a view from <see cref="ViewAsync"/>.</summary>
    public ValueReads Values => values;

    /// <summary>Validates a command without proposing it.</summary>
    public Outcome<ValidCommand> Validate(Command command, CallOptions options) => ValidCommand.Create(
        command, options.MaxTxnOps is { } max ? bounds.Commands with { TxnOperationsMax = max } : bounds.Commands);

    /// <summary>Validates and proposes a command, and returns when it is applied, never before.</summary>
    /// <param name="command">What to do; it must stay as it is until the call has ended.</param>
    /// <param name="options">How the caller wants it.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<ApplyResult>> WriteAsync(Command command, CallOptions options)
    {
        if (!Validate(command, options).TryGet(out var valid, out var fault))
        {
            return fault;
        }

        if (!options.RequestId.IsEmpty && command is DeleteRangeCommand { PrevKv: true })
        {
            return Failure.Invalid(
                "a delete cannot use both a request id and prev_kv, because the deleted values are not kept for "
                + "retries");
        }

        // History that is given up is gone for everybody, and an alarm stands for everybody.
        if (command is CompactCommand or AlarmCommand
            && await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } forbidden)
        {
            return forbidden;
        }

        if (!(await _quota.AdmitAsync(command, options)).TryGet(out var reserved, out var full))
        {
            return full;
        }

        Outcome<ApplyResult> outcome;
        try
        {
            do
            {
                outcome = await proposer.ProposeAsync(valid, options);
            }
            while (outcome.Refused is { Code: FailureCode.Reserved, Result.Claims: { } claims }
                && await ClaimsChangeAsync(claims, options));
        }
        finally
        {
            _quota.Release(reserved);
        }

        if (!outcome.TryGet(out var result, out _) || result.Pending is not { } pending)
        {
            return outcome;
        }

        if (command is TxnCommand txn && IsExpensive(txn, options))
        {
            await ReadThreads.EnterAsync();
        }

        return await CompleteAsync(result, pending, wasApplied: true, options);
    }

    /// <summary>
    /// Runs a transaction. One that only reads needs no place in the log: it is served as a read, as fresh as the
    /// caller wants it.
    /// </summary>
    public ValueTask<Outcome<ApplyResult>> TxnAsync(TxnCommand txn, CallOptions options) =>
        txn.OnlyReads() ? ReadAsync(txn, options) : WriteAsync(txn, options);

    /// <summary>Gives up history.</summary>
    /// <param name="command">Which.</param>
    /// <param name="waitsForRoom">
    /// Answers only when this member has taken back the room that it took, however long the caller waits for that.
    /// </param>
    /// <param name="options">How the caller wants it.</param>
    public async ValueTask<Outcome<ApplyResult>> CompactAsync(
        CompactCommand command, bool waitsForRoom, CallOptions options)
    {
        var outcome = await WriteAsync(command, options);
        if (waitsForRoom && outcome.Refused is null)
        {
            await WaitForRoomAsync(options.CallerGone);
        }

        return outcome;
    }

    /// <summary>Waits until this member has taken back the room of compacted history.</summary>
    public Task WaitForRoomAsync(CancellationToken callerGone) => attempts.UnlessStoppedAsync(
        either => member.SeesAsync(static status => !status.IsReclaiming, Unlimited, either), callerGone);

    /// <summary>A view of the store, as fresh as the caller wants it. Dispose it.</summary>
    /// <param name="needed">Must cover everything that the caller learns from the view.</param>
    /// <param name="options">The caller and the options of the call.</param>
    public async ValueTask<Outcome<ReadView>> ViewAsync(Privilege needed, CallOptions options)
    {
        var refused = WhyUnconfirmed(await ConfirmAsync(options), options);
        if ((refused ?? await auth.AuthorizeAsync(options.Caller, needed)) is { } error)
        {
            return error;
        }

        if (await TurnAsync(options) is { } stopped)
        {
            return stopped;
        }

        try
        {
            var view = member.OpenView();
            if (Authorizer.Check(options.Caller, needed, view) is not { } denial)
            {
                return view;
            }

            view.Dispose();
            return denial;
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    // Copies the key-values of a response out of the store, once the memory for them is reserved.
    private async ValueTask<Outcome<ApplyResult>> CompleteAsync(
        ApplyResult result, PendingResult pending, bool wasApplied, CallOptions options)
    {
        using (pending)
        {
            var isCold = pending.IsCold();
            if (options.Memory is { } memory)
            {
                // Measuring reads values only to sort by them.
                var measured = await values.RunAsync(
                    isCold, (pending, memory), static Outcome<long> (of) => of.pending.Measure(of.memory.MaxBytes / 2),
                    options.CallerGone);
                if (!measured.TryGet(out var bytes, out var unreadable))
                {
                    return wasApplied ? Failures.ResultUnreadable : unreadable;
                }

                // The copies and the serialized response exist at the same time. The wait for memory is short, so a
                // client that does not read cannot keep the view pinned.
                if (!await memory.ReserveAsync(2 * bytes, options.CallerGone))
                {
                    return memory.Reject(wasApplied);
                }
            }

            var outcome = await values.RunAsync(
                isCold, (pending, result), static Outcome<ApplyResult> (of) => of.pending.Complete(of.result),
                options.CallerGone);
            return wasApplied && outcome.Refused is not null ? Failures.ResultUnreadable : outcome;
        }
    }

    // A write that met a reservation waits here, and not in the log, so that its caller sees only a delay.
    private async ValueTask<bool> ClaimsChangeAsync(ClaimTable claims, CallOptions options)
    {
        var local = options with { Level = ReadLevel.Stale, Unsent = null };
        while (await attempts.PauseAsync(options)
            && (await ViewAsync(Privilege.AnyUser, local)).TryGet(out var view, out _))
        {
            using (view)
            {
                if (view.Claims != claims)
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Reads one key, as fresh as the caller wants it.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<Found>> GetAsync(byte[] key, CallOptions options)
    {
        var refused = WhyUnconfirmed(await ConfirmAsync(options), options);
        refused ??= await auth.AuthorizeAsync(options.Caller, Privilege.Read(key));
        refused ??= await TurnAsync(options, new RangeQuery(key));
        return refused ?? await LookAsync(key, options);
    }

    /// <summary>
    /// Begins to read a range, as fresh as the caller wants it: the revision is settled and, if that is wanted, the
    /// keys are counted. The caller takes them piece by piece.
    /// </summary>
    public async ValueTask<Outcome<RangeReading>> RangeAsync(RangeQuery query, CallOptions options)
    {
        var refused = WhyUnconfirmed(await ConfirmAsync(options), options);
        refused ??= await auth.AuthorizeAsync(options.Caller, Privilege.Read(query));
        refused ??= await TurnAsync(options, query);

        // Nothing is read for somebody who has gone while a majority was asked.
        options.CallerGone.ThrowIfCancellationRequested();
        return refused is null
            ? RangeReading.Begin(member, values, query, options, attempts.Stopping)
            : refused;
    }

    /// <summary>The same for a query that its caller has made: it is judged first, by the rules of etcd.</summary>
    public ValueTask<Outcome<RangeReading>> CheckedRangeAsync(RangeQuery query, CallOptions options) =>
        CommandValidator.Validate(query) is { } fault
            ? ValueTask.FromResult<Outcome<RangeReading>>(Failures.Of(fault))
            : RangeAsync(query, options);

    /// <summary>The same for a caller that takes all keys at once: they are counted and read in one view.</summary>
    public async ValueTask<Outcome<RangeResult>> RangeWholeAsync(RangeQuery query, IRangeSink sink, CallOptions options)
    {
        if (CommandValidator.Validate(query) is { } fault)
        {
            return Failures.Of(fault);
        }

        var first = options.ReadIndex ?? await RequestReadIndexAsync(options);
        var refused = WhyUnconfirmed(await attempts.SettleAsync(default(ReadQuestion), first, options), options)
            ?? await auth.AuthorizeAsync(options.Caller, Privilege.Read(query))
            ?? await TurnAsync(options, query);
        options.CallerGone.ThrowIfCancellationRequested();
        return refused ?? await RangeReading.ReadWholeAsync(member, values, query, sink, options);
    }

    /// <summary>Makes the first attempt to confirm a read. A serializable read needs none.</summary>
    public ValueTask<ReadOutcome> RequestReadIndexAsync(CallOptions options) => options.Level == ReadLevel.Stale
        ? new(AtHand)
        : attempts.FirstAsync<ReadQuestion, ReadOutcome>(default, options);

    /// <summary>
    /// Reads one key without waiting, after <see cref="RequestReadIndexAsync"/>. Null if the read would have to wait or
    /// fail, or if the sink declines the value. The sink is then empty; continue with <see cref="RangeWholeAsync"/>.
    /// </summary>
    public RangeResult? TryGet(in RangeQuery query, IRangeSink sink, in ReadOutcome readIndex, CallOptions options)
    {
        if (!readIndex.Confirmed || options.CallerGone.IsCancellationRequested)
        {
            return null;
        }

        try
        {
            using var view = member.OpenView();
            if (Authorizer.Check(options.Caller, Privilege.Read(query), view) is not null
                || ResidentGet.TryRead(view, query, sink) is not { More: false } result)
            {
                return null;
            }

            RecordRead(readIndex, options);
            return result;
        }
        catch (MemberRestartingException)
        {
            return null;
        }
    }

    /// <summary>
    /// etcd's hash over all versions up to a revision, 0 for the newest, as this member has them; nobody else is asked.
    /// </summary>
    public async ValueTask<Outcome<KvHashFound>> HashAsync(long revision, CallOptions options)
    {
        try
        {
            using var view = member.OpenView();
            if (Authorizer.Check(options.Caller, Privilege.Root, view) is { } denial)
            {
                return denial;
            }

            if (view.BeginHash(revision, out var error) is not { } scan)
            {
                return Failures.Of(error, revision, view.CompactRevision, view.Revision)!;
            }

            for (var hasMore = true; hasMore;)
            {
                options.CallerGone.ThrowIfCancellationRequested();
                if (attempts.Stopping.IsCancellationRequested)
                {
                    return Failures.Of(RefusalReason.ShuttingDown);
                }

                var stepped = await values.ScanAsync(() => scan.Step(HashStepBytes), options.CallerGone);
                if (!stepped.TryGet(out hasMore, out var unreadable))
                {
                    return unreadable;
                }
            }

            return new KvHashFound(scan.Result, view.Revision);
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    private async ValueTask<Outcome<ApplyResult>> ReadAsync(TxnCommand txn, CallOptions options)
    {
        if (Validate(txn, options).Refused is { } fault)
        {
            return fault;
        }

        options = IsExpensive(txn, options) ? options with { IsExpensive = true } : options;
        var passes = options is { Unsent.AreMany: true, IsExpensive: false } && RangeReading.IsSmall(
            member, [.. txn.Success.Concat(txn.Failure).Cast<TxnOperation.Range>().Select(static read => read.Query)]);
        var opened = await ViewAsync(Privilege.Run(txn), passes ? options with { Unsent = null } : options);
        if (!opened.TryGet(out var view, out var refused))
        {
            return refused;
        }

        using (view)
        {
            var planned = await values.RunAsync(
                ComparesColdValues(txn, view), (view, txn), static Outcome<ApplyResult> (of) => of.view.Plan(of.txn),
                options.CallerGone);
            if (!planned.TryGet(out var result, out refused))
            {
                return refused;
            }

            if (result.Pending is not { } pending)
            {
                return Failures.Of(result)!;
            }

            pending.Attach(view);
            return await CompleteAsync(result, pending, wasApplied: false, options);
        }
    }

    private static bool ComparesColdValues(TxnCommand txn, ReadView view) => txn.Compares.Any(compare =>
        compare.Target == CompareTarget.Value && ValueReads.IsCold(view, new(compare.Key, compare.RangeEnd)));

    // Behind the confirmation, for which any number of reads wait together; a later view is as good.
    private async ValueTask<Failure?> TurnAsync(CallOptions options)
    {
        if (options.Unsent is { } unsent && (unsent.AreMany || options.IsExpensive))
        {
            await attempts.UnlessStoppedAsync(unsent.TurnAsync, options.CallerGone);
        }
        else if (!options.IsExpensive)
        {
            return null;
        }

        if (options.IsExpensive)
        {
            await ReadThreads.EnterAsync();
        }

        return attempts.Stopping.IsCancellationRequested ? Failures.Of(RefusalReason.ShuttingDown) : null;
    }

    // What is small passes the crowd.
    private ValueTask<Failure?> TurnAsync(CallOptions options, in RangeQuery query) =>
        IsExpensive(query, options) ? TurnAsync(options with { IsExpensive = true })
        : options.Unsent is { AreMany: true } && !RangeReading.IsSmall(member, query) ? TurnAsync(options)
        : default;

    private static IEnumerable<RangeQuery> QueriesOf(TxnCommand txn) => txn.Compares
        .Where(static compare => !compare.RangeEnd.IsEmpty)
        .Select(static compare => new RangeQuery(compare.Key, compare.RangeEnd) { CountOnly = true })
        .Concat(txn.Success.Concat(txn.Failure).SelectMany(static operation => operation switch
        {
            TxnOperation.Range { Query.RangeEnd.IsEmpty: false } read => [read.Query],
            TxnOperation.Txn nested => QueriesOf(nested.Command),
            _ => [],
        }));

    // Only calls from the network have a memory reservation.
    private bool IsExpensive(in RangeQuery query, CallOptions options) =>
        options.Memory is not null && !query.RangeEnd.IsEmpty && member.IsExpensive([query]);

    // Most transactions read single keys only.
    private bool IsExpensive(TxnCommand txn, CallOptions options) =>
        (txn.Compares.Any(static compare => !compare.RangeEnd.IsEmpty) || txn.Success.Any(MayReadRange)
            || txn.Failure.Any(MayReadRange))
        && options.Memory is not null && member.IsExpensive([.. QueriesOf(txn)]);

    private static bool MayReadRange(TxnOperation operation) =>
        operation is TxnOperation.Txn or TxnOperation.Range { Query.RangeEnd.IsEmpty: false };

    private ValueTask<ReadOutcome> ConfirmAsync(CallOptions options) => options.Level == ReadLevel.Stale
        ? ValueTask.FromResult(AtHand)
        : attempts.AskAsync<ReadQuestion, ReadOutcome>(default, options);

    private Failure? WhyUnconfirmed(in ReadOutcome outcome, CallOptions options)
    {
        RecordRead(outcome, options);
        return Failures.Of(outcome) is { } refused ? causes.Note(refused, options.Deadline.Elapsed) : null;
    }

    private void RecordRead(in ReadOutcome outcome, CallOptions options)
    {
        if (outcome.Confirmed && options.Level != ReadLevel.Stale)
        {
            Freshness.OnProved(options.Deadline);
        }

        monitor.Confirmed(outcome, options);
    }

    private async ValueTask<Outcome<Found>> LookAsync(byte[] key, CallOptions options)
    {
        var level = options.Level;
        var age = ReadPoint.AgeOf(member, level);
        try
        {
            using var view = member.OpenView();
            if (Authorizer.Check(options.Caller, Privilege.Read(key), view) is { } denial)
            {
                return denial;
            }

            var at = new ReadPoint(view.Revision, view.Applied.Index, level, age);
            return await values.RunAsync(
                view.IsCold(new RangeQuery(key)), (view, key, at),
                static Outcome<Found> (of) => new Found(of.view.TryGet(of.key, out var kv), kv, of.at),
                options.CallerGone);
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    private readonly struct ReadQuestion : IAttempt<ReadOutcome>
    {
        public ValueTask<ReadOutcome> OnceAsync(IHostedMember member, TimeSpan timeout) =>
            member.ReadIndexAsync(timeout);

        public bool WasRefused(in ReadOutcome outcome, out RefusalReason? why)
        {
            why = outcome.Refused;
            return why is not null;
        }
    }
}

/// <summary>What a read of one key found.</summary>
/// <param name="Exists">Whether the key is there.</param>
/// <param name="Kv">Key and value; meaningful when it is.</param>
/// <param name="At">What the read had taken in.</param>
internal readonly record struct Found(bool Exists, KeyValue Kv, ReadPoint At);

/// <summary>The hash of a store.</summary>
/// <param name="Hash">The hash, and what it covers.</param>
/// <param name="Current">The revision at which the store stood.</param>
internal readonly record struct KvHashFound(KvHash Hash, Revision Current);
