using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>What <see cref="StoreQuota"/> has reserved for a write until it completes.</summary>
/// <param name="Cost">The most that the write adds to the store.</param>
/// <param name="CopiedBytes">The part of that which is copied from stored values.</param>
/// <param name="Tenant">The space under a policy.</param>
/// <param name="IsInFlight">Whether the write has entered the <see cref="WriteThrottle"/>.</param>
internal readonly record struct QuotaReservation(
    long Cost, long CopiedBytes, TenantReservation Tenant, bool IsInFlight = false);

/// <summary>Whether the store has space for a write.</summary>
internal enum WriteFit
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

/// <summary>Whether a write fits, and the error if a policy rejects it.</summary>
internal readonly record struct QuotaResult(WriteFit Fit, Failure? PolicyError = null);

/// <summary>
/// Keeps the store within <c>--quota-backend-bytes</c>. A write that does not fit waits if an early compaction can free
/// the space. Otherwise it raises the NOSPACE alarm as in etcd, which stops puts at every member until an operator
/// frees space and disarms it. This class also rejects puts while a member is short of space, and transactions that
/// compare more stored data than <see cref="CompareCost"/> allows.
/// </summary>
/// <param name="member">The local member.</param>
/// <param name="tenants">Rejects the writes that are subject to a policy before they can raise the alarm.</param>
/// <param name="quota">The quota in bytes, if the member does not track its own; null for none.</param>
/// <param name="throttle">Limits the memory of puts.</param>
internal sealed class StoreQuota(IHostedMember member, TenantSpace tenants, long? quota, WriteThrottle throttle)
{
    private static readonly Failure ComparesTooMuch = Failure.Invalid(
        $"a transaction that writes may compare at most {CompareCost.ValuesMax} stored values in ranges, and "
        + $"{CompareCost.BytesMax >> 20} MiB in total; compare revisions instead, or use smaller ranges");

    private readonly Lock _gate = new();

    // The quota bytes reserved for in-flight puts with ignore_value. Such a put copies the key's existing value, which
    // is not in the request. The limits on queued request bytes therefore do not bound how much these puts add.
    private long _reserved;

    public WriteThrottle Throttle => throttle;

    private long QuotaBytes => (member.Space is { } space ? space.QuotaBytes : quota) ?? long.MaxValue;

    /// <summary>Returns an error if a transaction compares too much stored data.</summary>
    /// <exception cref="MemberRestartingException">The member is being replaced.</exception>
    public Failure? CheckCompares(Command command)
    {
        using var view = member.OpenView();
        return CompareCost.IsTooHigh(command, view) ? ComparesTooMuch : null;
    }

    /// <summary>
    /// Reserves space for a command if it fits, and otherwise reserves nothing. Pass the reservation to
    /// <see cref="Release"/> once the proposal has ended.
    /// </summary>
    /// <exception cref="MemberRestartingException">The member is being replaced.</exception>
    public QuotaResult Reserve(Command command, CallOptions options, out QuotaReservation reserved)
    {
        reserved = default;
        var requestCost = StoreCost.Of(command);
        // A command that needs no space, such as a delete, must work even when the store is full.
        if (requestCost == 0)
        {
            return new(WriteFit.Fits);
        }

        using var view = member.OpenView();

        // The state machine would reject this write because of the NOSPACE alarm, so reject it before it takes WAL
        // space. A write with a request id is exempt: it may be a retry, and must then get its original result from the
        // state machine. A retry that has only a write id is rejected here, so its outcome stays unknown.
        if (view.Alarms.StopsPuts && options.RequestId.IsEmpty && HasSelfClearingAlarm(view.Alarms))
        {
            return new(WriteFit.Shortage);
        }

        var result = ReserveIfFits(command, requestCost, options, view, out reserved);

        // A retry of an applied write needs no space: the state machine returns the stored result and writes nothing.
        if (result.Fit != WriteFit.Fits && IsRetryOfAppliedWrite(options, view))
        {
            return new(WriteFit.Fits);
        }

        return result;
    }

    /// <summary>Counts a write that is rejected because it does not fit, and returns its error.</summary>
    public Failure OnRejected(Command command, Caller caller, QuotaResult result) =>
        tenants.OnRejected(command, caller, result.PolicyError ?? Failures.QuotaExceeded);

    /// <summary>Returns the command that raises this member's NOSPACE alarm, or null if the alarm is active.</summary>
    public AlarmCommand? FindAlarmToRaise()
    {
        var alarm = new Alarm(member.Raft.Self.Value, AlarmKind.NoSpace);
        using var view = member.OpenView();
        return view.Alarms.Alarms.Contains(alarm) ? null : new AlarmCommand(alarm, IsRaised: true);
    }

    /// <summary>Releases what <see cref="Reserve"/> has reserved.</summary>
    public void Release(QuotaReservation reserved, bool isInDoubt = false)
    {
        tenants.Release(reserved.Tenant, isInDoubt);
        ExitThrottle(reserved);
        if (reserved.CopiedBytes > 0)
        {
            lock (_gate)
            {
                _reserved -= reserved.CopiedBytes;
            }
        }
    }

    /// <summary>Stops counting a write as in flight, and returns what stays reserved.</summary>
    public QuotaReservation ExitThrottle(QuotaReservation reserved)
    {
        if (reserved.IsInFlight)
        {
            throttle.Exit(reserved.Cost);
        }

        return reserved with { IsInFlight = false };
    }

    // Whether the store has the result of an earlier attempt, so that apply returns it and writes nothing.
    private static bool IsRetryOfAppliedWrite(CallOptions options, ReadView view)
    {
        // A write id is a slot (Session) and a sequence number (Request), which rises with each of the slot's writes.
        if (options.WriteId is { } id)
        {
            if (WriteIds.HeadOf(id) is not { } head)
            {
                return false;
            }

            // Slots are looked up by their id alone, so the other fields are placeholders.
            var slot = view.Root.Tables.WriteSlots.Find(new(head.Session, 0, 0, 0, default));
            return slot?.Sequence >= head.Request;
        }

        return !options.RequestId.IsEmpty
            && UserIds.HasResult(view, options.Caller.User, RequestIds.HeadOf(options.RequestId.Span));
    }

    // Whether a self-clearing NOSPACE alarm is active. Alarms that an operator must disarm are ignored here. A put sent
    // right after the disarm must succeed, even if this member has not applied the disarm yet.
    private static bool HasSelfClearingAlarm(AlarmTable alarms) =>
        alarms.Alarms.Any(alarm => alarm.Kind == AlarmKind.NoSpace && alarms.ClearsItself(alarm));

    // Checks the space of the tenant (a prefix or user with a policy) before the store's quota, so that a tenant's
    // write is rejected before it can raise the cluster-wide alarm.
    private QuotaResult ReserveIfFits(
        Command command, long requestCost, CallOptions options, ReadView view, out QuotaReservation reserved)
    {
        reserved = default;
        var space = member.Space;
        var cost = StoreCost.Of(command, view);
        TenantReservation tenant = default;
        if (space is not null && !tenants.TryReserve(command, options, view, space, out tenant, out var error))
        {
            // Without an error, the tenant is only short of space for now.
            return new(error is null ? WriteFit.Waits : WriteFit.OverLimit, error);
        }

        // A write costs more than its request if it copies stored values, as a put with ignore_value does.
        var copiedBytes = cost - requestCost;
        var fit = CheckQuota(cost, view.Root, space);

        // Only copied bytes need a reservation. The limits on queued requests already bound the rest.
        if (fit == WriteFit.Fits && copiedBytes > 0)
        {
            var isReserved = TryReserve(copiedBytes, QuotaBytes - requestCost);
            fit = isReserved ? WriteFit.Fits : WriteFit.Waits;
        }

        if (fit != WriteFit.Fits)
        {
            tenants.Release(tenant);
            return new(fit);
        }

        // Only a revert, copy or move has its own bounds. All its values come from the store.
        var bytesFromStore = options.Bounds is null ? copiedBytes : cost;
        if (bytesFromStore > 0)
        {
            // Count them toward the caller's rate limit and load, because the request's size does not show them.
            tenants.OnCopied(command, options.Caller, bytesFromStore);
        }

        reserved = new QuotaReservation(cost, copiedBytes, tenant);
        return new(WriteFit.Fits);
    }

    private WriteFit CheckQuota(long cost, StoreRoot root, SpaceMonitor? space)
    {
        var verdict = SpacePolicy.CheckQuota(root, space?.Limits, QuotaBytes, cost);
        if (verdict == QuotaVerdict.Wait)
        {
            space!.OnWaiting(new SpaceRequest(Prefix: null, Resource.Quota, cost));
            return WriteFit.Waits;
        }

        return verdict == QuotaVerdict.RaiseAlarm ? WriteFit.OverQuota : WriteFit.Fits;
    }

    // Reserves quota for a write, if it fits. Earlier reservations always count toward the quota: in _reserved until
    // their write is applied, and in the store's size afterwards.
    private bool TryReserve(long bytes, long max)
    {
        lock (_gate)
        {
            using var view = member.OpenView();
            if (view.Root.SizeBytes + _reserved + bytes >= max)
            {
                return false;
            }

            _reserved += bytes;
            return true;
        }
    }
}
