using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>The key/value operations that all APIs share.</summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Authorizes calls.</param>
/// <param name="attempts">Waits for a leader and retries failed attempts.</param>
/// <param name="bounds">The limits that writes are checked against.</param>
/// <param name="proposer">Proposes writes.</param>
/// <param name="reads">Runs reads.</param>
/// <param name="tenants">Limits the space of prefixes and users.</param>
internal sealed class KvCalls(
    IHostedMember member, Authorizer auth, Attempts attempts, KvBounds bounds, Proposer proposer, ReadPipeline reads,
    TenantSpace tenants)
{
    private const int HashStepBytes = 4 << 20;

    // A timeout that is effectively infinite: no caller waits this long.
    private static readonly TimeSpan Unlimited = TimeSpan.FromDays(1);

    private readonly StoreQuota _quota = new(member, auth, proposer, attempts, tenants, bounds.QuotaBytes);
    private readonly ClaimConflicts _claims = new(member, auth, attempts, proposer, reads);

    /// <summary>Tracks how stale this member's state may be.</summary>
    public Freshness Freshness => proposer.Freshness;

    /// <summary>Schedules value reads, which may need the disk, for a view from <see cref="ViewAsync"/>.</summary>
    public ValueReads Values => reads.Values;

    public ReadPipeline Reads => reads;

    /// <summary>Validates a command without proposing it.</summary>
    public Outcome<ValidCommand> Validate(Command command, CallOptions options) => ValidCommand.Create(
        command,
        options.Bounds
            ?? (options.MaxTxnOps is { } max ? bounds.Commands with { TxnOperationsMax = max } : bounds.Commands));

    /// <summary>Validates and proposes a command, and returns when it is applied, never before.</summary>
    /// <param name="command">The command, which must not change until the call completes.</param>
    /// <param name="options">The caller and the options of the call.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<ApplyResult>> WriteAsync(Command command, CallOptions options) =>
        (await AdmitAsync(command, options)).TryGet(out var write, out var failure)
            ? await SubmitAsync(write) is var first && TryFinish(write, first)
                ? first.Result
                : await FinishAsync(write, first)
            : failure;

    /// <summary>
    /// The first step of <see cref="WriteAsync"/>: validation, quota and authorization. If it succeeds, the caller must
    /// also call <c>SubmitAsync</c> and <c>FinishAsync</c>. Usually only <c>SubmitAsync</c> waits, so a frontend that
    /// calls the three steps itself avoids allocating an async state machine in this layer.
    /// </summary>
    public ValueTask<Outcome<AdmittedWrite>> AdmitAsync(Command command, CallOptions options)
    {
        if (!Validate(command, options).TryGet(out var valid, out var fault))
        {
            return new(fault);
        }

        // Most writes read no stored value, and pass every check at once. The quota comes last, because it reserves.
        return command is PutCommand or TxnCommand && new ApplyInputs(command).IsEmpty
            && proposer.TryPrepare(valid, options) is { } proposal
            && _quota.TryAdmit(command, options, out var reserved)
                ? new(new AdmittedWrite(proposal, reserved))
                : WaitAndAdmitAsync(valid, options);
    }

    /// <summary>The second step of a write: proposes it, and completes with the outcome of that attempt.</summary>
    public ValueTask<ProposeOutcome> SubmitAsync(AdmittedWrite write)
    {
        try
        {
            return proposer.SubmitAsync(write.Proposal);
        }
        catch
        {
            _quota.Release(write.Reserved);
            throw;
        }
    }

    /// <summary>
    /// Replaces <see cref="FinishAsync"/> if the first attempt has succeeded and its result is complete. Returns false,
    /// and does nothing, in every other case.
    /// </summary>
    public bool TryFinish(in AdmittedWrite write, in ProposeOutcome first)
    {
        if (first is not { IsDone: true, Result: { Error: ApplyError.None, Pending: null } })
        {
            return false;
        }

        _quota.Release(write.Reserved);
        proposer.Record(write.Proposal, first);
        return true;
    }

    /// <summary>
    /// The last step of a write: retries the proposal if necessary, and then reads any values that the response needs.
    /// </summary>
    public async ValueTask<Outcome<ApplyResult>> FinishAsync(AdmittedWrite write, ProposeOutcome first)
    {
        var options = write.Proposal.Options;
        Outcome<ApplyResult> outcome = default;
        try
        {
            outcome = await proposer.FinishAsync(write.Proposal, first);
            if (outcome.Rejected is { Result.Claims: not null })
            {
                outcome = await _claims.RetryAsync(write.Proposal, outcome);
            }
        }
        finally
        {
            _quota.Release(write.Reserved, isInDoubt: outcome.Rejected?.Effect == Effect.Unknown);
        }

        return outcome.TryGet(out var result, out _) && result.Pending is not null
            ? await TxnRead.CompleteAsync(Values, result, wasApplied: true, options)
            : outcome;
    }

    /// <summary>
    /// Runs a transaction. A read-only one bypasses the log, and is served at the requested read level.
    /// </summary>
    public ValueTask<Outcome<ApplyResult>> TxnAsync(TxnCommand txn, CallOptions options) =>
        !txn.OnlyReads() ? WriteAsync(txn, options)
        : Validate(txn, options).Rejected is { } fault ? new(fault)
        : reads.ReadAsync<TxnRead, ApplyResult>(new(txn), options);

    /// <summary>Compacts the history.</summary>
    /// <param name="command">Specifies the revision to compact to.</param>
    /// <param name="waitsForSpace">Also waits until this member has reclaimed the space, or the caller cancels.</param>
    /// <param name="options">The caller and the options of the call.</param>
    public async ValueTask<Outcome<ApplyResult>> CompactAsync(
        CompactCommand command, bool waitsForSpace, CallOptions options)
    {
        var outcome = await WriteAsync(command, options);
        if (waitsForSpace && outcome.Rejected is null)
        {
            await WaitForSpaceAsync(options.CallerGone);
        }

        return outcome;
    }

    /// <summary>Waits until this member has reclaimed the space of compacted history.</summary>
    public Task WaitForSpaceAsync(CancellationToken callerGone) => attempts.UnlessStoppedAsync(
        either => member.SeesAsync(static status => !status.IsReclaiming, Unlimited, either), callerGone);

    /// <summary>A view of the keys that the caller may read, as fresh as requested. Dispose it.</summary>
    /// <param name="needed">Must cover everything that the caller learns from the view.</param>
    /// <param name="options">The caller and the options of the call.</param>
    public ValueTask<Outcome<ReadView>> ViewAsync(Privilege needed, CallOptions options) =>
        reads.OpenAsync(needed, options);

    /// <summary>Reads one key.</summary>
    public ValueTask<Outcome<Found>> GetAsync(byte[] key, CallOptions options) =>
        reads.ReadAsync<KeyRead, Found>(new(key), options);

    /// <summary>Starts a range read that returns its keys in batches; see <see cref="RangeReading.Start"/>.</summary>
    public ValueTask<Outcome<RangeReading>> RangeAsync(RangeQuery query, CallOptions options, bool isPinned = false) =>
        reads.ReadAsync<RangeReading.Start, RangeReading>(new(query, isPinned), options);

    /// <summary>Validates a query by etcd's rules, then starts to read the range in pieces.</summary>
    public ValueTask<Outcome<RangeReading>> CheckedRangeAsync(RangeQuery query, CallOptions options) =>
        CommandValidator.Validate(query) is { } fault ? new(Failures.Of(fault)) : RangeAsync(query, options);

    /// <summary>Validates a query, and reads all its keys at once.</summary>
    public ValueTask<Outcome<RangeResult>> RangeWholeAsync(RangeQuery query, IResponseSink sink, CallOptions options) =>
        CommandValidator.Validate(query) is { } fault
            ? new(Failures.Of(fault))
            : reads.ReadAsync<RangeRead, RangeResult>(new(query, sink), options);

    /// <summary>
    /// Computes etcd's hash of this member's key versions up to a revision. Revision 0 means the newest.
    /// </summary>
    public async ValueTask<Outcome<KvHashFound>> HashAsync(long revision, CallOptions options)
    {
        var failure = await attempts.WaitUntilServingAsync(options);
        if (failure is not null || !reads.Open(Privilege.Root, options.Caller).TryGet(out var view, out failure))
        {
            return failure;
        }

        using (view)
        {
            if (view.BeginHash(revision, out var error) is not { } scan)
            {
                return Failures.Of(error, revision, view.CompactRevision, view.Revision)!;
            }

            for (var hasMore = true; hasMore;)
            {
                options.CallerGone.ThrowIfCancellationRequested();
                var stepped = reads.StopError
                    ?? await Values.ScanAsync(() => scan.Step(HashStepBytes), options.CallerGone);
                if (!stepped.TryGet(out hasMore, out failure))
                {
                    return failure;
                }
            }

            return new KvHashFound(scan.Result, view.Revision);
        }
    }

    // Most puts and transactions never get here. A check that applies to them also belongs in AdmitAsync.
    private async ValueTask<Outcome<AdmittedWrite>> WaitAndAdmitAsync(ValidCommand valid, CallOptions options)
    {
        var command = valid.Command;
        if (!options.RequestId.IsEmpty && command is DeleteRangeCommand { PrevKv: true })
        {
            return Failure.Invalid(
                "a delete cannot use both a request id and prev_kv, because the deleted values are not kept for "
                + "retries");
        }

        // These commands affect all clients, so they need admin access.
        if (command is CompactCommand or AlarmCommand or PolicyCommand or PurgeCommand
            && await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } forbidden)
        {
            return forbidden;
        }

        if (await attempts.WaitUntilServingAsync(options) is { } unavailable)
        {
            return unavailable;
        }

        if (command is ClaimCommand && !await _claims.TryWaitToClaimAsync(options))
        {
            return Failures.Of(RefusalReason.Overloaded);
        }

        if (!(await _quota.AdmitAsync(command, options)).TryGet(out var reserved, out var full))
        {
            return full;
        }

        Proposal? proposal = null;
        try
        {
            var error = await ApplyPrefetch.RunAsync(reads, command, options);
            return error is null && (await proposer.PrepareAsync(valid, options)).TryGet(out proposal, out error)
                ? new AdmittedWrite(proposal, reserved)
                : error;
        }
        finally
        {
            _quota.Release(proposal is null ? reserved : default);
        }
    }
}

/// <summary>A write that has passed all checks, and the storage quota reserved for it until it completes.</summary>
internal readonly record struct AdmittedWrite(Proposal Proposal, QuotaReservation Reserved);

/// <summary>The hash of a store.</summary>
/// <param name="Hash">The hash, and what it covers.</param>
/// <param name="Current">The store's revision when the hash was computed.</param>
internal readonly record struct KvHashFound(KvHash Hash, Revision Current);
