using System.Diagnostics;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using static Quorate.Server.Services.AdmissionVerdict;

namespace Quorate.Server.Services;

/// <summary>
/// The checks that a valid command must pass before it is proposed. They never wait. A step that cannot decide yet
/// returns what to wait for, and <see cref="WritePipeline"/> resumes at that step after the wait.
/// </summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Authorizes commands.</param>
/// <param name="authors">Determines the author name to record with a caller's write.</param>
/// <param name="quota">Reserves space in the store.</param>
/// <param name="backlog">Rejects writes while apply is far behind.</param>
internal sealed class WriteAdmission(
    IHostedMember member, Authorizer auth, Authors authors, StoreQuota quota, Backlog backlog)
{
    /// <summary>
    /// Runs the remaining steps until one rejects the write or needs a wait. A step that has passed is not repeated, so
    /// space is reserved and charged only once.
    /// </summary>
    public AdmissionVerdict Advance(ref AdmissionState write)
    {
        for (; write.Step != AdmissionStep.Done; write.Step++)
        {
            // Inputs are the stored values that applying the command may read. Without any, there are no compared
            // values to limit and none to prefetch from disk.
            var verdict = write.Step switch
            {
                AdmissionStep.Request => CheckRequest(write),
                AdmissionStep.Serving => CheckServing(),
                AdmissionStep.Claims => CheckClaims(write),
                AdmissionStep.Compares => write.Inputs.IsEmpty ? Admitted : CheckCompares(write),
                AdmissionStep.Quota => ReserveQuota(ref write),
                AdmissionStep.Prefetch => write.Inputs.IsEmpty ? Admitted : WaitOnceFor(WaitReason.Prefetch, write),
                AdmissionStep.Availability => CheckAvailability(),
                AdmissionStep.Permission => CheckPermission(write),
                AdmissionStep.Proposal => CreateProposal(ref write),
                AdmissionStep.Stamps => CheckStamps(write),
                AdmissionStep.Leader => CheckLeader(write),
                AdmissionStep.Memory => write.Reserved.Cost == 0 ? Admitted : EnterThrottle(ref write),
                _ => throw new UnreachableException(),
            };
            if (!verdict.IsAdmitted)
            {
                return verdict;
            }
        }

        return Admitted;
    }

    // For a step that passes as soon as its wait has ended without an error.
    private static AdmissionVerdict WaitOnceFor(WaitReason reason, in AdmissionState write) =>
        write.LastWait == reason ? Admitted : WaitFor(reason);

    private static AdmissionVerdict CheckRequest(in AdmissionState write) => write.Command switch
    {
        DeleteRangeCommand { PrevKv: true } when !write.Options.RequestId.IsEmpty => Rejected(Failure.Invalid(
            "a delete cannot use both a request id and prev_kv, because the deleted values are not kept for retries")),

        // These commands affect all clients, so they need admin access.
        CompactCommand or AlarmCommand or PolicyCommand or PurgeCommand => WaitOnceFor(WaitReason.AdminAccess, write),
        _ => Admitted,
    };

    private AdmissionVerdict CheckServing() => member.CheckServing() is null ? Admitted : WaitFor(WaitReason.Serving);

    // Delays a user's new claim while a command may be revoking those that block it.
    private AdmissionVerdict CheckClaims(in AdmissionState write) =>
        write.Command is ClaimCommand && member.Space is { DelaysClaims: true } && !auth.IsRoot(write.Options.Caller)
            ? WaitFor(WaitReason.ClaimRevocation)
            : Admitted;

    private AdmissionVerdict CheckCompares(in AdmissionState write)
    {
        // This step limits how much stored data the compares of a transaction read when it is applied.
        if (!CompareCost.DependsOnStore(write.Command))
        {
            return Admitted;
        }

        // The result reveals how much data the keys hold, so the caller must be authorized first.
        var permission = CheckPermission(write);
        if (!permission.IsAdmitted)
        {
            return permission;
        }

        try
        {
            return quota.CheckCompares(write.Command) is { } error ? Rejected(error) : Admitted;
        }
        catch (MemberRestartingException restarting)
        {
            return Rejected(Failures.Of(restarting));
        }
    }

    private AdmissionVerdict ReserveQuota(ref AdmissionState write)
    {
        try
        {
            var result = quota.Reserve(write.Command, write.Options, out var reserved);
            if (result.Fit == WriteFit.Fits)
            {
                write.Reserved = reserved;
                return Admitted;
            }

            write.Shortfall = result;

            // Catch up once before rejecting the write, because space may just have been freed through another member.
            var hasCaughtUp = write.LastWait == WaitReason.LatestSize;
            return result.Fit switch
            {
                WriteFit.Waits => WaitFor(WaitReason.FreeSpace),
                WriteFit.OverLimit or WriteFit.OverQuota when !hasCaughtUp => WaitFor(WaitReason.LatestSize),
                // The rejection is a wait too, because it may first have to raise the NOSPACE alarm.
                _ => WaitFor(WaitReason.QuotaRejection),
            };
        }
        catch (MemberRestartingException restarting)
        {
            return Rejected(Failures.Of(restarting));
        }
    }

    private AdmissionVerdict CheckAvailability()
    {
        // The member may have stopped serving during an earlier wait, and some commands start at this step.
        var serving = CheckServing();
        if (!serving.IsAdmitted)
        {
            return serving;
        }

        return member.CheckStall() is { } stall ? Rejected(stall) : Admitted;
    }

    private AdmissionVerdict CheckPermission(in AdmissionState write) =>
        auth.Allows(write.Options.Caller, write.Command) ? Admitted : WaitFor(WaitReason.LatestPermissions);

    // Builds the command header, with the id by which the state machine detects a retry, and the
    // caller, so that the command can be authorized again when it is applied.
    private AdmissionVerdict CreateProposal(ref AdmissionState write)
    {
        var command = write.Command;
        var options = write.Options;

        // The excluded commands create no revision, so they need no author. Lease renewals must not have one: it goes
        // in the command header, and only renewals with empty headers can be batched into one log entry.
        // The put is tested first because that is cheaper than the test for AuthCommand, which is not sealed.
        var needsAuthor = command is PutCommand
            || command is not (LeaseRenewCommand or LeaseGrantCommand or AuthCommand or AlarmCommand);
        if (needsAuthor)
        {
            write.Author ??= authors.TryFind(options.Caller);
            if (write.Author is null)
            {
                // The request was forwarded, and its author depends on whether the sender is a member.
                return WaitFor(WaitReason.Author);
            }
        }

        if (backlog.IsTooLongFor(command))
        {
            return Rejected(Backlog.Rejection);
        }

        var parsed = options.WriteId is { } id ? WriteIds.HeadOf(id) : RequestIds.HeadOf(options.RequestId.Span);
        if (parsed is not { } head)
        {
            return Rejected(WriteIds.Invalid);
        }

        head = auth.AddPrincipal(head, options.Caller, command);
        write.Proposal = new Proposal(write.Valid, options, head, write.Author);
        return Admitted;
    }

    // A stamp is a write's time and author. If the cluster does not record stamps yet, it may be about to.
    private AdmissionVerdict CheckStamps(in AdmissionState write) =>
        write.Author is not null && member.FeatureLevel is > 0 and < Stamp.FirstLevel
            ? WaitOnceFor(WaitReason.Stamps, write)
            : Admitted;

    // If there is still no leader after the wait, the member rejects the proposal.
    private AdmissionVerdict CheckLeader(in AdmissionState write) =>
        member.Raft.Leader == NodeId.None ? WaitOnceFor(WaitReason.Leader, write) : Admitted;

    // A wait that succeeds has entered the throttle already.
    private AdmissionVerdict EnterThrottle(ref AdmissionState write)
    {
        if (write.LastWait != WaitReason.Memory && !quota.Throttle.TryEnter(write.Reserved.Cost))
        {
            return WaitFor(WaitReason.Memory);
        }

        write.Reserved = write.Reserved with { IsInFlight = true };
        return Admitted;
    }
}
