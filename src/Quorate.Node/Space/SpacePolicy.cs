using Quorate.Mvcc;
using Quorate.Raft;
using static Quorate.Node.SpaceAction;
using static Quorate.Node.SpaceShares;

namespace Quorate.Node;

/// <summary>
/// Decides when to compact, delay or reject. It has no clock, I/O or state. The rules are in the table in
/// docs/operations/space.md.
/// </summary>
/// <remarks>
/// A member acts on its own waiting writes and its own memory, and the leader on everything else. That is safe because
/// a compaction names a revision: a late or repeated one discards nothing more.
/// </remarks>
internal static class SpacePolicy
{
    /// <summary>How long the default retention keeps history that fits <see cref="LongHistoryBytes"/>.</summary>
    public static readonly TimeSpan LongRetention = TimeSpan.FromDays(7);

    public const long LongHistoryBytes = 16 << 20;

    /// <summary>A compaction frees at most 1/16 of the capacity beyond the need.</summary>
    public const int StepShare = 16;

    // Less history than this is not worth discarding for disk space, and less headroom is an emergency.
    private const long DiskHistoryBytesMin = 4 << 20, DiskHeadroomBytesMin = 64 << 20;

    public static List<SpaceAction> Decide(SpaceUsage usage)
    {
        var (budget, root) = (usage.Budget, usage.Budget.Root);
        List<SpaceAction> actions = [];
        if (budget.Limits.CompactsEarly)
        {
            actions.AddRange(usage.Waiting.Select(write => ForWrite(usage, write)).OfType<Compact>());
            actions.AddRange(new[] { ForMemory(usage), usage.Leads ? ForCluster(usage) : null }.OfType<Compact>());
        }

        if (usage.Leads)
        {
            actions.AddRange(usage.ExpiredRevision > root.LastCompaction.Value ? ForRetention(usage) : []);
            actions.AddRange(root.FeatureLevel >= AlarmTable.LevelOfAllKinds ? ForAlarms(usage) : []);
        }

        actions.RemoveAll(action => action is Compact && root.Tables.Alarms.StopsWrites);
        return actions;
    }

    /// <summary>Whether a write that does not fit the quota should wait for a compaction.</summary>
    public static bool CanFreeQuota(StoreRoot root, SpaceLimits limits, long bytes) => limits.CompactsEarly
        && root.SizeBytes + bytes - root.CompactableBytes < limits.QuotaBytes && !root.Tables.Alarms.StopsPuts;

    /// <summary>Decides about a write that does not fit its account's share.</summary>
    public static SpaceVerdict Admit(SpaceBudget budget, SpaceRequest write)
    {
        var (shares, account) = (budget.Of(write.Resource), AccountOf(budget, write));
        return write.Bytes <= shares.ReachableBytesOf(account) ? SpaceVerdict.Wait
            : budget.Limits.CompactsEarly && account != Unlimited && CanCompactPrefix(budget)
                && shares.HistoryOf(account) > shares.FreeableOf(account) ? SpaceVerdict.WaitBriefly
            : SpaceVerdict.Reject;
    }

    /// <summary>Whether nearly half of a member's memory is used, and history is a notable part of that.</summary>
    public static bool IsMemoryLow(SpaceBudget budget, long usedBytes, long limitBytes) =>
        usedBytes >= limitBytes / 100 * 47 && budget.Memory.FreeableBytes >= usedBytes / 10;

    private static bool CanCompactPrefix(SpaceBudget budget) => budget.Root.FeatureLevel >= FloorTable.PrefixLevel;

    private static int AccountOf(SpaceBudget budget, SpaceRequest write) =>
        write.Prefix is null ? Unlimited : budget.AccountOf(write.Prefix.Prefix);

    private static Compact? ForWrite(SpaceUsage usage, SpaceRequest write)
    {
        var (budget, quota) = (usage.Budget, usage.Budget.Limits.QuotaBytes);
        var (shares, account) = (budget.Of(write.Resource), AccountOf(budget, write));
        var need = account == Unlimited
            ? budget.Root.SizeBytes + write.Bytes + 1 - quota
            : write.Bytes - shares.FreeBytesOf(account);
        if (need <= 0 || (account == Unlimited && !CanFreeQuota(budget.Root, budget.Limits, write.Bytes)))
        {
            return null;
        }

        if (account == Unlimited)
        {
            var member = usage.Cluster.All.MinBy(static report => report.QuotaBytes)!.Member;
            return Relieve(budget, new(need, need + (quota / StepShare)), new(Resource.Quota, member));
        }

        // A prefix pays with its own history first, and gives up a quarter of it beyond the need.
        var cause = new Shortage(shares.Resource);
        return shares.FreeableOf(account) > 0 || Admit(budget, write) == SpaceVerdict.WaitBriefly
            ? Early(budget, account, new(need, need + (shares.HistoryOf(account) / 4)), cause)
            : Admit(budget, write) == SpaceVerdict.Wait
                ? Relieve(budget, new(need, need + (shares.Capacity / StepShare)), cause)
                : null;
    }

    // Memory and disk space return only some time after a compaction. So history goes as a precaution, in small
    // revisions, and a large one such as a mistaken delete stays until the alarm is near. For memory, half of the
    // history goes at once, because frequent small compactions leave the process larger.
    private static Compact? ForMemory(SpaceUsage usage)
    {
        var (used, limit) = (usage.MemoryBytes, usage.MemoryLimitBytes);
        return !IsMemoryLow(usage.Budget, used, limit) ? null : Precaution(
            usage.Budget, need: used - (limit / 10 * 9), wanted: used, step: limit / StepShare,
            new(Resource.Memory, usage.Self));
    }

    private static Compact? ForCluster(SpaceUsage usage)
    {
        var (budget, size, headroom) = (usage.Budget, usage.Budget.Root.SizeBytes, usage.DiskHeadroomBytes);
        var history = budget.Storage.FreeableBytes;
        if (usage.HasGrownByPuts && ForWrite(usage, new(Prefix: null, Resource.Quota, Bytes: 0)) is { } forQuota)
        {
            return forQuota;
        }

        if (history > headroom && history >= Math.Max(DiskHistoryBytesMin, size / 10))
        {
            var member = usage.Cluster.All.MinBy(static report => report.DiskHeadroomBytes)!.Member;
            return Precaution(
                budget, need: DiskHeadroomBytesMin - headroom, wanted: (history - headroom) / 2, size / StepShare,
                new(Resource.Disk, member));
        }

        return usage.Asking is { } asking && history > 0
            ? Relieve(budget, new(Least: 1, history / 4), new(Resource: null, asking))
            : null;
    }

    private static Compact Precaution(SpaceBudget budget, long need, long wanted, long step, Shortage cause)
    {
        var half = budget.Of(cause.Resource!.Value).FreeableBytes / 2;
        return Relieve(budget, new(Math.Min(need, half), Math.Min(wanted + step, half), step), cause);
    }

    // The prefix that holds the most history beyond its guaranteed space pays. If none does, all keys do.
    private static Compact Relieve(SpaceBudget budget, HistoryAmount amount, Shortage cause)
    {
        var shares = budget.Of(cause.Resource ?? Resource.Quota);
        var (account, surplus) = LimitedAccounts(budget).Select(at => (at, Bytes: shares.SurplusOf(at)))
            .Prepend((Unlimited, Bytes: 0)).MaxBy(static one => one.Bytes);
        return account == Unlimited
            ? Early(budget, Unlimited, amount, cause)
            : Early(budget, account, amount with { Least = Math.Clamp(amount.Least, 1, surplus) }, cause);
    }

    // Users' pins stop only a precaution. A compaction of one prefix leaves them in place.
    private static Compact Early(SpaceBudget budget, int account, HistoryAmount amount, Shortage cause) => new(
        CanCompactPrefix(budget) ? account : Unlimited, UpTo(budget.Root, overridesPins: amount.Least > 0),
        amount with { CountsValues = budget.Of(cause.Resource ?? Resource.Quota).CountsValues }, cause);

    private static long UpTo(StoreRoot root, bool overridesPins) =>
        overridesPins ? root.CompactableUpTo : root.Tables.Claims.OldestPin?.Revision.Value ?? root.Revision.Value;

    private static IEnumerable<int> LimitedAccounts(SpaceBudget budget) =>
        Enumerable.Range(0, budget.Policies.Prefixes.Length).Where(at => budget.Policies.Prefixes[at].HasLimit);

    private static IEnumerable<Compact> ForRetention(SpaceUsage usage)
    {
        var (budget, root, limits) = (usage.Budget, usage.Budget.Root, usage.Budget.Limits);
        var (unpinned, overdue) = (Expired(overridesPins: false), Expired(overridesPins: true));
        SpaceShares[] all = [budget.Storage, budget.Memory];
        var longBytes = Math.Min(LongHistoryBytes, Math.Min(limits.QuotaBytes, limits.MemoryBytes) / StepShare);
        var excess = root.CompactableBytes - longBytes;
        var isCrowded = root.Tables.Alarms.StopsPuts
            || all.Any(static shares => 3 * shares.HistoryOf(Unlimited) >= shares.Capacity - shares.UsedBytes);

        // A busy prefix keeps neither the others from the long retention nor their pins from holding history.
        var (isLong, busy) = (limits.CompactsEarly && excess > 0, new List<Compact>());
        foreach (var account in LimitedAccounts(budget))
        {
            var isPressed = unpinned < overdue && all.Any(one => one.HistoryOf(account) > one.FreeBytesOf(account));
            isCrowded |= isPressed && !CanCompactPrefix(budget);
            var isBusy = isLong && budget.Storage.HistoryOf(account) > longBytes / 4;
            if (CanCompactPrefix(budget) && (isPressed || isBusy))
            {
                excess -= budget.Storage.FreeableOf(account);
                busy.Add(new(account, isPressed ? overdue : unpinned, HistoryAmount.All));
            }
        }

        var upTo = isCrowded ? overdue : unpinned;
        Compact whole = !limits.CompactsEarly ? new(Unlimited, upTo, HistoryAmount.All)
            : excess > 0 ? new(Unlimited, upTo, new(excess, excess + (longBytes / StepShare)))
            : new(Unlimited, Math.Min(upTo, usage.LongExpiredRevision), HistoryAmount.All);
        return usage.IsNewlyExpired ? [whole, .. busy] : [whole];

        long Expired(bool overridesPins) => Math.Min(usage.ExpiredRevision, UpTo(root, overridesPins));
    }

    private static IEnumerable<SetAlarm> ForAlarms(SpaceUsage usage)
    {
        var (cluster, alarms) = (usage.Cluster, usage.Budget.Root.Tables.Alarms);

        // A member without memory would be killed, and could not reload its store. One with a full disk only falls
        // behind, so that stops puts only if the others are no quorum.
        foreach (var report in cluster.All)
        {
            if ((report.IsShortOfMemory || (report.IsShortOfSpace && cluster.LacksSpace))
                && !alarms.Alarms.Contains(new Alarm(report.Member.Value, AlarmKind.NoSpace)))
            {
                yield return new(report.Member, IsRaised: true);
            }
        }

        foreach (var alarm in alarms.Alarms.Where(one => one.Kind == AlarmKind.NoSpace && alarms.ClearsItself(one)))
        {
            var member = new NodeId(alarm.MemberId);
            if (!cluster.Has(member) || (cluster.Of(member) is not { IsShortOfMemory: true }
                && (cluster.HasSpace || cluster.Of(member) is { IsShortOfSpace: false })))
            {
                yield return new(member, IsRaised: false);
            }
        }

        // As in etcd, it does not matter which member received the puts. Deletes grow the store too, but raise nothing.
        var needed = usage.Budget.Root.SizeBytes - usage.Budget.Storage.FreeableBytes;
        if (usage.HasGrownByPuts && cluster.All.FirstOrDefault(report => needed >= report.QuotaBytes) is { } full)
        {
            yield return new(full.Member, IsRaised: true, ClearsItself: false);
        }
    }
}
