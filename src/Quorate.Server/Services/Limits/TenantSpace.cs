using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>The bytes of an admitted write that are not yet part of its account's size.</summary>
internal readonly record struct TenantReservation(int Account, int Bytes);

/// <summary>
/// Keeps the writes of prefixes and users with a policy within their <see cref="SpaceBudget"/>. Members have different
/// quotas, so this is checked before a write is proposed. The bytes in flight are limited, which bounds the overshoot.
/// </summary>
internal sealed class TenantSpace(UserRules users, LimitRejections rejections, LoadTracker load, TimeProvider time)
{
    // A member has about 1/128 of the quota in flight, and at least one write for each account.
    private const int WindowShare = 128;

    // The size that is assumed for a value that may still change before it is copied.
    private const long CopiedValueBytes = 2 << 20;

    // Each this many bytes that a request writes without sending them count as another request.
    private const double BytesPerRequest = 256 << 10;

    // For how long a write with an unknown outcome counts as in flight.
    private static readonly TimeSpan UnknownOutcomeHold = TimeSpan.FromSeconds(1);

    // See SpaceVerdict.WaitBriefly.
    private static readonly TimeSpan BriefWait = TimeSpan.FromMilliseconds(500);

    private readonly long[] _inFlight = new long[PolicyTable.PrefixesMax + 1];
    private long _allInFlight;

    /// <summary>Checks a write. If it returns false without an error, the write must wait and try again.</summary>
    public bool TryReserve(
        Command command, CallOptions options, ReadView view, SpaceMonitor space, out TenantReservation reserved,
        out Failure? error)
    {
        reserved = default;
        error = null;
        var root = view.Root;
        var userLimit = users.Find(options.Caller);
        if (userLimit is null && !root.Tables.Policies.HasLimits)
        {
            return true;
        }

        var budget = space.BudgetOf(root);

        // Each prefix policy has an account, and one more account holds the keys that no limit covers.
        Span<long> bytes = stackalloc long[TenantCharges.CountersPerAccount * (budget.Policies.Prefixes.Length + 1)];
        bytes.Clear();
        var charges = new TenantCharges(budget, view, isUserLimited: userLimit is not null, bytes);
        charges.Add(command);
        if (charges.Exceeded is not { } exceeded)
        {
            if (charges.Account is not { } account)
            {
                // The write adds nothing that a policy limits.
                return true;
            }

            // Count the whole write as in flight for the account that it adds most to. A value that ignore_value copies
            // may still grow before the write is applied, so add an allowance for it.
            var weight = int.CreateSaturating(charges.Total + (charges.CopiesValue ? CopiedValueBytes : 0));
            return TryAddInFlight(new(account, weight), budget, out reserved);
        }

        // The write does not fit. It fails at once if apply would reject it anyway, for an alarm or a prefix's limit.
        if (view.Alarms.StopsPuts)
        {
            error = Failures.QuotaExceeded;
        }
        else if (options is { WriteId: null, RequestId.IsEmpty: true } && command is PutCommand put
            && LimitForecast.Of(put, view) is { } limit)
        {
            // A write with an id must not get this predicted error. It may be a retry of an applied write, and its
            // client would take the error as proof that no attempt has succeeded.
            error = PolicyText.FailureOf(limit);
        }
        else if (MayWait(SpacePolicy.Admit(budget, exceeded), options))
        {
            // A compaction may free the space, so report the demand and let the write wait.
            space.OnWaiting(exceeded);
        }
        else
        {
            error = PolicyText.OutOfSpace(exceeded, userLimit?.Policy);
        }

        return false;
    }

    /// <summary>Ends a reservation. If its write may still be applied, it ends a little later.</summary>
    public void Release(TenantReservation reserved, bool isInDoubt = false)
    {
        if (reserved.Bytes <= 0)
        {
            return;
        }

        if (isInDoubt)
        {
            _ = ReleaseLaterAsync(reserved);
        }
        else
        {
            Interlocked.Add(ref InFlightOf(reserved.Account), -reserved.Bytes);
            Interlocked.Add(ref _allInFlight, -reserved.Bytes);
        }
    }

    /// <summary>Counts a rejected write, and returns its error.</summary>
    public Failure OnRejected(Command command, Caller caller, Failure error)
    {
        caller.Usage.OnKeys(Privilege.FirstKeysOf(command));
        return rejections.Count(caller, error);
    }

    /// <summary>Counts the stored bytes that a request copies toward its caller's rate and load.</summary>
    public void OnCopied(Command command, Caller caller, long bytes)
    {
        users.Find(caller)?.Rejecting.Charge(bytes / BytesPerRequest);
        caller.Usage.OnKeys(Privilege.FirstKeysOf(command));
        load.Record(caller, new Cost(Bytes: bytes));
    }

    private static bool MayWait(SpaceVerdict verdict, CallOptions options) => verdict switch
    {
        SpaceVerdict.Reject => false,
        SpaceVerdict.Wait => true,
        // WaitBriefly: some of the history that a policy keeps may have expired, which would free space.
        _ => options.Deadline.Elapsed < BriefWait,
    };

    // Account numbers start at SpaceShares.Unlimited, which is -1.
    private ref long InFlightOf(int account) => ref _inFlight[account + 1];

    // Counts a write as in flight, unless too many bytes already are.
    private bool TryAddInFlight(TenantReservation write, SpaceBudget budget, out TenantReservation reserved)
    {
        var own = Interlocked.Add(ref InFlightOf(write.Account), write.Bytes);
        var all = Interlocked.Add(ref _allInFlight, write.Bytes);

        // Each account may always have one write in flight, even one that is larger than the window.
        var isOnlyWriteOfAccount = own == write.Bytes;
        var fits = isOnlyWriteOfAccount
            || (all <= budget.Storage.Capacity / WindowShare && own <= budget.Storage.FreeBytesOf(write.Account));
        if (!fits)
        {
            Release(write);
            reserved = default;
            return false;
        }

        reserved = write;
        return true;
    }

    private async Task ReleaseLaterAsync(TenantReservation reserved)
    {
        await Task.Delay(UnknownOutcomeHold, time);
        Release(reserved);
    }
}
