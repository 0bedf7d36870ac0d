using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>What <see cref="StoreQuota"/> has reserved for a write until it completes.</summary>
internal readonly record struct QuotaReservation(long CopiedBytes, TenantReservation Tenant);

/// <summary>
/// Keeps the store within <c>--quota-backend-bytes</c>. A write that does not fit waits if an early compaction can free
/// the space. Otherwise it raises the NOSPACE alarm as in etcd, which stops puts at every member until an operator
/// frees space and disarms it. This class also rejects puts while a member is short of space, and transactions that
/// compare more stored data than <see cref="CompareCost"/> allows.
/// </summary>
/// <param name="member">The local member.</param>
/// <param name="auth">Keeps callers without permission from raising the alarm.</param>
/// <param name="proposer">Proposes the alarm.</param>
/// <param name="attempts">Pauses between checks of the quota.</param>
/// <param name="tenants">Rejects the writes that are subject to a policy before they can raise the alarm.</param>
/// <param name="quota">The quota in bytes, if the member does not track its own; null for none.</param>
internal sealed class StoreQuota(
    IHostedMember member, Authorizer auth, Proposer proposer, Attempts attempts, TenantSpace tenants, long? quota)
{
    private static readonly Failure ComparesTooMuch = Failure.Invalid(
        $"a transaction that writes may compare at most {CompareCost.ValuesMax} stored values in ranges, and "
        + $"{CompareCost.BytesMax >> 20} MiB in total; compare revisions instead, or use smaller ranges");

    private readonly Lock _gate = new();

    // The quota bytes reserved for in-flight puts with ignore_value. Such a put copies the key's existing value, which
    // is not in the request. The limits on queued request bytes therefore do not bound how much these puts add.
    private long _reserved;

    private enum Verdict
    {
        Fits,

        /// <summary>The write must wait for a compaction or for the writes in flight.</summary>
        Waits,

        /// <summary>It exceeds a limit of a policy.</summary>
        OverLimit,

        /// <summary>It exceeds the quota, and raises the alarm.</summary>
        OverQuota,

        /// <summary>A member is short of memory or disk space.</summary>
        Shortage,
    }

    private long QuotaBytes => (member.Space is { } space ? space.QuotaBytes : quota) ?? long.MaxValue;

    /// <summary>
    /// Checks a command against the quota. Pass the result to <see cref="Release"/> once the proposal has ended.
    /// </summary>
    public async ValueTask<Outcome<QuotaReservation>> AdmitAsync(Command command, CallOptions options)
    {
        var requestCost = StoreCost.Of(command);
        try
        {
            if (CompareCost.DependsOnStore(command)
                && (await auth.AuthorizeAsync(options.Caller, Privilege.Run(command)) ?? CheckCompares(command))
                    is { } fault)
            {
                return fault;
            }

            QuotaReservation reserved = default;
            var isCurrent = false;
            while (requestCost > 0 && Check(command, requestCost, options, out reserved, out var error) is var verdict
                and not Verdict.Fits)
            {
                if (await auth.AuthorizeAsync(options.Caller, Privilege.Run(command)) is { } denial)
                {
                    return denial;
                }

                // The space may just have been freed through another member, so catch up before rejecting a write.
                if (verdict == Verdict.Shortage || (verdict != Verdict.Waits && isCurrent))
                {
                    await (verdict == Verdict.OverQuota ? RaiseAlarmAsync(options) : Task.CompletedTask);
                    return tenants.OnRejected(command, options.Caller, error ?? Failures.OfSize);
                }

                isCurrent = verdict != Verdict.Waits;
                if (isCurrent && await member.ReadIndexAsync(options.Deadline.Left) is { Confirmed: false } read)
                {
                    return member.CheckStall() ?? Failures.Of(read.Refused ?? RefusalReason.NoLeader);
                }

                if (!isCurrent && !await attempts.PauseAsync(options))
                {
                    return Failures.Of(RefusalReason.Overloaded);
                }
            }

            return reserved;
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    /// <summary>
    /// Like <see cref="AdmitAsync"/>, for a command that compares no stored value. Returns false, and reserves nothing,
    /// instead of waiting or failing.
    /// </summary>
    public bool TryAdmit(Command command, CallOptions options, out QuotaReservation reserved)
    {
        reserved = default;
        try
        {
            return StoreCost.Of(command) is var cost
                && (cost == 0 || Check(command, cost, options, out reserved, out _) == Verdict.Fits);
        }
        catch (MemberRestartingException)
        {
            return false;
        }
    }

    /// <summary>Releases what <see cref="AdmitAsync"/> has reserved.</summary>
    public void Release(QuotaReservation reserved, bool isInDoubt = false)
    {
        tenants.Release(reserved.Tenant, isInDoubt);
        if (reserved.CopiedBytes > 0)
        {
            lock (_gate)
            {
                _reserved -= reserved.CopiedBytes;
            }
        }
    }

    // Whether the store has the result of an earlier attempt, so that apply returns it and writes nothing.
    private static bool IsRepeated(CallOptions options, ReadView view) => options.WriteId is { } id
        ? WriteIds.HeadOf(id) is { } head
            && view.Root.Tables.WriteSlots.Find(new(head.Session, 0, 0, 0, default))?.Sequence >= head.Request
        : !options.RequestId.IsEmpty
            && UserIds.HasResult(view, options.Caller.User, RequestIds.HeadOf(options.RequestId.Span));

    // Whether a self-clearing NOSPACE alarm is active. Alarms that an operator must disarm are ignored here. A put sent
    // right after the disarm must succeed, even if this member has not applied the disarm yet.
    private static bool IsShortage(AlarmTable alarms) =>
        alarms.Alarms.Any(alarm => alarm.Kind == AlarmKind.NoSpace && alarms.ClearsItself(alarm));

    private Failure? CheckCompares(Command command)
    {
        using var view = member.OpenView();
        return CompareCost.IsTooHigh(command, view) ? ComparesTooMuch : null;
    }

    private Verdict Check(
        Command command, long requestCost, CallOptions options, out QuotaReservation reserved, out Failure? error)
    {
        using var view = member.OpenView();
        var (space, cost) = (member.Space, StoreCost.Of(command, view));
        (reserved, error) = (default, null);

        // The state machine would reject this write because of the NOSPACE alarm, so reject it before it takes WAL
        // space. A write with a request id is exempt: it may be a retry, and must then get its original result from the
        // state machine.
        if (view.Alarms.StopsPuts && options.RequestId.IsEmpty && IsShortage(view.Alarms))
        {
            return Verdict.Shortage;
        }

        TenantReservation tenant = default;
        var copied = cost - requestCost;
        var verdict = space is null || tenants.TryReserve(command, options, view, space, out tenant, out error)
            ? CheckQuota(cost, view.Root, space)
            : error is null ? Verdict.Waits : Verdict.OverLimit;
        if (verdict != Verdict.Fits || (copied > 0 && !TryReserve(copied, QuotaBytes - requestCost)))
        {
            tenants.Release(tenant);
            return IsRepeated(options, view) ? Verdict.Fits : verdict == Verdict.Fits ? Verdict.Waits : verdict;
        }

        // Only a revert, copy or move has its own bounds. All its values come from the store.
        if ((options.Bounds is null ? copied : cost) is > 0 and var unsent)
        {
            tenants.OnCopied(command, options.Caller, unsent);
        }

        reserved = new QuotaReservation(copied, tenant);
        return Verdict.Fits;
    }

    private Verdict CheckQuota(long cost, StoreRoot root, SpaceMonitor? space)
    {
        var verdict = SpacePolicy.CheckQuota(root, space?.Limits, QuotaBytes, cost);
        if (verdict == QuotaVerdict.Wait)
        {
            space!.OnWaiting(new SpaceRequest(Prefix: null, Resource.Quota, cost));
            return Verdict.Waits;
        }

        return verdict == QuotaVerdict.RaiseAlarm ? Verdict.OverQuota : Verdict.Fits;
    }

    // Reserves quota for a write, if it fits. Earlier reservations always count toward the quota: in _reserved until
    // their write is applied, and in the store's size afterwards.
    private bool TryReserve(long bytes, long max)
    {
        lock (_gate)
        {
            using var view = member.OpenView();
            var fits = view.Root.SizeBytes + _reserved + bytes < max;
            _reserved += fits ? bytes : 0;
            return fits;
        }
    }

    private async Task RaiseAlarmAsync(CallOptions options)
    {
        var alarm = new Alarm(member.Raft.Self.Value, AlarmKind.NoSpace);
        using (var view = member.OpenView())
        {
            if (view.Alarms.Alarms.Contains(alarm))
            {
                return;
            }
        }

        var raise = ValidCommand.Create(new AlarmCommand(alarm, IsRaised: true), CommandBounds.Usual).Value;
        await proposer.ProposeAsync(raise, options with { RequestId = default, WriteId = null, Caller = Caller.Node });
    }
}
