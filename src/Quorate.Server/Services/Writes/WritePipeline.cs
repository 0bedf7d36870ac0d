using System.Diagnostics;
using System.Runtime.CompilerServices;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Runs a write: admit, submit, finish. It does the waiting that <see cref="WriteAdmission"/> asks for, and releases
/// the write's reserved space however the write ends.
/// </summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Authorizes callers when that needs a wait.</param>
/// <param name="authors">Determines the author of a forwarded write.</param>
/// <param name="attempts">Waits for a leader, and pauses between checks.</param>
/// <param name="bounds">The limits that commands are validated against.</param>
/// <param name="admission">Checks writes.</param>
/// <param name="quota">Tracks the reserved space.</param>
/// <param name="proposer">Proposes admitted writes.</param>
/// <param name="reads">Reads the values that a write or its response needs.</param>
internal sealed class WritePipeline(
    IHostedMember member, Authorizer auth, Authors authors, Attempts attempts, CommandBounds bounds,
    WriteAdmission admission, StoreQuota quota, Proposer proposer, ReadPipeline reads)
{
    private static readonly TimeSpan StampWaitMax = TimeSpan.FromSeconds(1);

    private volatile bool _hasGivenUpOnStamps;

    private ClaimConflicts Claims => field ??= new(auth, attempts, this, reads);

    /// <summary>Validates a command without proposing it.</summary>
    public Outcome<ValidCommand> Validate(Command command, CallOptions options) => ValidCommand.Create(
        command, options.Bounds ?? (options.MaxTxnOps is { } max ? bounds with { TxnOperationsMax = max } : bounds));

    /// <summary>Validates and proposes a command, and returns when it is applied, never before.</summary>
    /// <param name="command">The command, which must not change until the call completes.</param>
    /// <param name="options">The caller and the options of the call.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<ApplyResult>> WriteAsync(Command command, CallOptions options)
    {
        var admitted = await AdmitAsync(command, options);
        if (!admitted.TryGet(out var write, out var failure))
        {
            return failure;
        }

        var firstAttempt = await SubmitAsync(write);
        if (TryFinish(write, firstAttempt))
        {
            return firstAttempt.Result;
        }

        return await FinishAsync(write, firstAttempt);
    }

    /// <summary>
    /// Authorizes and proposes a lease renewal, a command of the node itself, or a write that was admitted before.
    /// These skip the steps before <see cref="AdmissionStep.Availability"/>, including the quota. The caller must
    /// dispose any unfinished reads in <see cref="ApplyResult.Pending"/>.
    /// </summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome<ApplyResult>> ProposeAsync(ValidCommand valid, CallOptions options)
    {
        var admitted = await AdmitFromAsync(AdmissionStep.Availability, valid, options);
        if (!admitted.TryGet(out var write, out var failure))
        {
            return failure;
        }

        var firstAttempt = await proposer.SubmitAsync(write.Proposal);
        return await proposer.FinishAsync(write.Proposal, firstAttempt, options);
    }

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

        return AdmitFromAsync(AdmissionStep.Request, valid, options);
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
            quota.Release(write.Reserved);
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

        quota.Release(write.Reserved);
        proposer.Record(write.Proposal, first);
        return true;
    }

    /// <summary>
    /// The last step of a write: retries the proposal if necessary, and then reads any values that the response needs.
    /// </summary>
    public async ValueTask<Outcome<ApplyResult>> FinishAsync(AdmittedWrite write, ProposeOutcome first)
    {
        var options = write.Proposal.Options;
        var reserved = write.Reserved;
        Outcome<ApplyResult> outcome = default;
        try
        {
            // The throttle bounds only this member's puts, so those of all members can still fill the leader's log.
            var retries = reserved.IsInFlight ? options with { RetriesWhenOverloaded = true } : options;
            outcome = await proposer.FinishAsync(write.Proposal, first, retries);

            // A claim (a compaction pin or key reservation) blocked the command. It may end or be revoked.
            if (outcome.Rejected is { Result.Claims: not null })
            {
                // Other writes must not wait for that claim too.
                reserved = quota.ExitThrottle(reserved);
                outcome = await Claims.RetryAsync(write.Proposal, outcome);
            }
        }
        finally
        {
            // A write with an unknown outcome may still be applied, so its space under a policy stays reserved briefly.
            quota.Release(reserved, isInDoubt: outcome.Rejected?.Effect == Effect.Unknown);
        }

        if (outcome.TryGet(out var result, out _) && result.Pending is not null)
        {
            return await TxnRead.CompleteAsync(reads.Values, result, wasApplied: true, options);
        }

        return outcome;
    }

    // Most writes are admitted in this first pass, which is why it is not in an async method.
    private ValueTask<Outcome<AdmittedWrite>> AdmitFromAsync(
        AdmissionStep firstStep, ValidCommand valid, CallOptions options)
    {
        var write = new AdmissionState(valid, options, firstStep);
        AdmissionVerdict verdict;
        try
        {
            verdict = admission.Advance(ref write);
        }
        catch
        {
            quota.Release(write.Reserved);
            throw;
        }

        return verdict.IsAdmitted ? new(write.ToAdmitted()) : ContinueAdmissionAsync(write, verdict);
    }

    // Alternates between waiting and resuming the checks until the write is admitted or rejected. Only an admitted
    // write keeps the space that the checks have reserved.
    private async ValueTask<Outcome<AdmittedWrite>> ContinueAdmissionAsync(
        AdmissionState write, AdmissionVerdict verdict)
    {
        try
        {
            while (verdict.Wait != WaitReason.None)
            {
                // This is the only wait that produces a value.
                if (verdict.Wait == WaitReason.Author)
                {
                    write.Author = await authors.OfAsync(write.Options.Caller, write.Options.CallerGone);
                }
                else if (await WaitAsync(verdict.Wait, write) is { } error)
                {
                    return error;
                }

                write.LastWait = verdict.Wait;
                verdict = admission.Advance(ref write);
            }

            return verdict.Error is { } rejection ? rejection : write.ToAdmitted();
        }
        finally
        {
            if (!verdict.IsAdmitted)
            {
                quota.Release(write.Reserved);
            }
        }
    }

    // Returns the error that ends the write, or null if its admission continues.
    //
    // Nothing limits how often admission asks for the Serving and LatestPermissions waits. They end only because each
    // uses the same predicate as its check: ServingGate.CheckServing, and Authorizer.Check of Privilege.Run. If a wait
    // passed a write that its check does not, ContinueAdmissionAsync would loop forever.
    private ValueTask<Failure?> WaitAsync(WaitReason reason, in AdmissionState write)
    {
        var options = write.Options;
        return reason switch
        {
            WaitReason.AdminAccess => auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone),
            WaitReason.Serving => attempts.WaitUntilServingAsync(options),
            WaitReason.ClaimRevocation => PauseAsync(options),
            WaitReason.LatestPermissions => auth.AuthorizeAsync(options.Caller, Privilege.Run(write.Command)),
            WaitReason.FreeSpace or WaitReason.LatestSize or WaitReason.QuotaRejection =>
                WaitForQuotaAsync(reason, write),
            WaitReason.Prefetch => ApplyPrefetch.RunAsync(reads, write.Command, write.Inputs, options),
            WaitReason.Stamps => WaitForStampsAsync(options),
            WaitReason.Leader => WaitForLeaderAsync(options),
            WaitReason.Memory => WaitForMemoryAsync(write.Reserved.Cost, options),
            _ => throw new UnreachableException(),
        };
    }

    private async ValueTask<Failure?> WaitForQuotaAsync(WaitReason reason, AdmissionState write)
    {
        try
        {
            // A caller without permission must not wait for space or raise the alarm.
            if (await WaitAsync(WaitReason.LatestPermissions, write) is { } denial)
            {
                return denial;
            }

            return reason switch
            {
                WaitReason.FreeSpace => await PauseAsync(write.Options),
                WaitReason.LatestSize => await CatchUpAsync(write.Options),
                _ => await RejectForSpaceAsync(write),
            };
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    private async ValueTask<Failure?> PauseAsync(CallOptions options)
    {
        var mayContinue = await attempts.WaitToPollAsync(options);
        return mayContinue ? null : Failures.Of(RefusalReason.Overloaded);
    }

    private async ValueTask<Failure?> WaitForMemoryAsync(long bytes, CallOptions options)
    {
        var hasEntered = await quota.Throttle.EnterAsync(bytes, options);
        return hasEntered ? null : Failures.Of(RefusalReason.Overloaded);
    }

    private async ValueTask<Failure?> CatchUpAsync(CallOptions options)
    {
        var read = await member.ReadIndexAsync(options.Deadline.Left);
        if (read.Confirmed)
        {
            return null;
        }

        return member.CheckStall() ?? Failures.Of(read.Refused ?? RefusalReason.NoLeader);
    }

    private async ValueTask<Failure> RejectForSpaceAsync(AdmissionState write)
    {
        if (write.Shortfall.Fit == WriteFit.OverQuota && quota.FindAlarmToRaise() is { } alarm)
        {
            var asNode = write.Options with { RequestId = default, WriteId = null, Caller = Caller.Node };
            await ProposeAsync(ValidCommand.Create(alarm, CommandBounds.Usual).Value, asNode);
        }

        return quota.OnRejected(write.Command, write.Options.Caller, write.Shortfall);
    }

    // Waits briefly until the cluster enables the recording of each write's time and author. A new cluster enables that
    // feature just after its first election, so its first writes would otherwise lack both.
    private async ValueTask<Failure?> WaitForStampsAsync(CallOptions options)
    {
        await attempts.WaitForLeaderAsync(options);
        var began = options.Deadline.Elapsed;
        while (!_hasGivenUpOnStamps && options.Deadline.Left > StampWaitMax && member.IsAboutToStamp)
        {
            var mayContinue = await attempts.WaitToPollAsync(options);
            if (!mayContinue)
            {
                break;
            }

            // Once one write has waited this long in vain, later writes skip the wait.
            _hasGivenUpOnStamps |= options.Deadline.Elapsed - began > StampWaitMax;
        }

        return null;
    }

    private async ValueTask<Failure?> WaitForLeaderAsync(CallOptions options)
    {
        await attempts.WaitForLeaderAsync(options);
        return null;
    }
}
