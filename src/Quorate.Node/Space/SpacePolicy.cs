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
/// A member acts on its own waiting writes, memory and disk, and the leader on everything else. That is safe because a
/// compaction names a revision: a late or repeated one discards nothing more.
/// </remarks>
internal static class SpacePolicy
{
    /// <summary>How long the default retention keeps history that fits <see cref="LongHistoryBytes"/>.</summary>
    public static readonly TimeSpan LongRetention = TimeSpan.FromDays(7);

    public const long LongHistoryBytes = 16 << 20;

    /// <summary>A step is 1/16 of a resource. Less history than that is not worth a compaction.</summary>
    public const int StepShare = 16;

    // A store with less live data counts as this large, so that releasing its few locks is no mass delete.
    private const long LiveBytesMin = 512 << 10;

    public static List<SpaceAction> Decide(SpaceUsage usage)
    {
        var (budget, root) = (usage.Budget, usage.Budget.Root);
        List<SpaceAction> actions = [];
        if (budget.Limits.CompactsEarly)
        {
            actions.AddRange(usage.Waiting.Select(write => ForWrite(usage, write)).OfType<Compact>());
            actions.AddRange(ForResources(usage).OfType<Compact>());
        }

        if (usage.Leads)
        {
            actions.AddRange(usage.ExpiredRevision > root.LastCompaction.Value ? ForRetention(usage) : []);
            actions.AddRange(root.FeatureLevel >= AlarmTable.LevelOfAllKinds ? ForAlarms(usage) : []);
        }

        actions.RemoveAll(action => action is Compact && root.Tables.Alarms.StopsWrites);
        return actions;
    }

    /// <summary>Decides whether a write fits the quota.</summary>
    /// <param name="root">The store.</param>
    /// <param name="limits">The cluster's limits; null if this member does not track them.</param>
    /// <param name="ownQuota">This member's quota. The leader raises the alarm for a member with a smaller one.</param>
    /// <param name="bytes">The size of the write.</param>
    public static QuotaVerdict CheckQuota(StoreRoot root, SpaceLimits? limits, long ownQuota, long bytes)
    {
        var size = root.SizeBytes + bytes;
        if (limits is not null && size >= limits.QuotaBytes && CanFreeQuota(root, limits, bytes))
        {
            return QuotaVerdict.Wait;
        }

        return size >= ownQuota ? QuotaVerdict.RaiseAlarm : QuotaVerdict.Fits;
    }

    /// <summary>Decides about a write that does not fit its account's share.</summary>
    public static SpaceVerdict Admit(SpaceBudget budget, SpaceRequest write)
    {
        var (shares, account) = (budget.Of(write.Resource), AccountOf(budget, write));
        return write.Bytes <= shares.ReachableBytesOf(account) ? SpaceVerdict.Wait
            : budget.Limits.CompactsEarly && account != Unlimited && CanCompactPrefix(budget)
                && shares.HistoryOf(account) > shares.FreeableOf(account) ? SpaceVerdict.WaitBriefly
            : SpaceVerdict.Reject;
    }

    /// <summary>Whether a resource is past its mark, and history takes at least one step of it.</summary>
    public static bool IsLow(SpaceBudget budget, ResourceUse use) =>
        use.Used >= use.Mark && budget.Of(use.Resource).FreeableBytes >= use.Capacity / StepShare;

    /// <summary>A lower bound on the history that would be compacted for writes that need its space.</summary>
    public static long SurelyFreeable(StoreRoot root, SpaceLimits limits)
    {
        if (!limits.CompactsEarly || root.CompactableUpTo < root.Revision.Value)
        {
            return 0;
        }

        var bytes = root.Stats.KeptBytes - root.Stats.LiveBytes;
        for (var at = 0; at < root.Tables.Policies.Prefixes.Length; at++)
        {
            bytes -= root.Tables.Policies.Prefixes[at].KeepHistorySeconds > 0 ? root.Space[at].History : 0;
        }

        return Math.Max(0, Math.Min(bytes, root.CompactableBytes));
    }

    private static long SmallPartOf(long bytes) => Math.Min(LongHistoryBytes, bytes / StepShare);

    private static bool CanFreeQuota(StoreRoot root, SpaceLimits limits, long bytes) => limits.CompactsEarly
        && root.SizeBytes + bytes - root.CompactableBytes < limits.QuotaBytes && !root.Tables.Alarms.StopsPuts;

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
            return Relieve(budget, new(need, need + (quota / StepShare)), new(Resource.Quota, usage.SmallestQuota));
        }

        // A prefix pays with its own history first, and gives up a quarter of it beyond the need.
        var cause = new Shortage(shares.Resource);
        return shares.FreeableOf(account) > 0 || Admit(budget, write) == SpaceVerdict.WaitBriefly
            ? Early(budget, account, new(need, need + (shares.HistoryOf(account) / 4)), cause)
            : Admit(budget, write) == SpaceVerdict.Wait
                ? Relieve(budget, new(need, need + (shares.Capacity / StepShare)), cause)
                : null;
    }

    private static IEnumerable<Compact?> ForResources(SpaceUsage usage)
    {
        var budget = usage.Budget;
        yield return ForResource(budget, ResourceUse.OfMemory(usage.MemoryBytes, usage.MemoryLimitBytes), usage.Self);
        if (usage.Disk is { } disk)
        {
            yield return ForResource(budget, ResourceUse.OfDisk(budget, disk), usage.Self);
        }

        if (usage.Leads)
        {
            // Writes that were in flight together can exceed the quota although none of them has waited.
            var needed = usage.HasGrownByPuts ? ForWrite(usage, new(Prefix: null, Resource.Quota, Bytes: 0)) : null;
            yield return needed ?? ForResource(budget, ResourceUse.OfQuota(budget), usage.SmallestQuota);
        }

        if (usage is { Leads: true, Asking: { } asking } && budget.Storage.FreeableBytes is > 0 and var history)
        {
            yield return Relieve(budget, new(Least: 1, history / 4), new(Resource: null, asking));
        }
    }

    // Half of the history goes at once, because frequent small compactions leave the process larger. A mass delete
    // may be a mistake, so it stays until its space is needed.
    private static Compact? ForResource(SpaceBudget budget, ResourceUse use, NodeId member)
    {
        var history = budget.Root.CompactableBytes;
        var kept = Math.Max(history / 2, SmallPartOf(use.Size));
        if (!IsLow(budget, use) || history <= kept)
        {
            return null;
        }

        // The same history takes less memory than quota, so convert by proportion.
        var most = (long)((double)budget.Of(use.Resource).FreeableBytes * (history - kept) / history);
        var live = Math.Max(budget.Root.Stats.LiveBytes, LiveBytesMin);
        var amount = new HistoryAmount(Math.Min(use.Need, most), most, use.LargeRevisionBytes)
        {
            DeletedMax = use.CanWait ? SmallPartOf(Math.Min(history, live)) : null,
        };
        return Relieve(budget, amount, new(use.Resource, member));
    }

    // The prefix that holds the most history beyond its guaranteed space pays. If none does, all keys do. For a mere
    // precaution, a prefix that holds most of the history also pays: a compaction of all keys would cost it as much.
    private static Compact Relieve(SpaceBudget budget, HistoryAmount amount, Shortage cause)
    {
        var shares = budget.Of(cause.Resource ?? Resource.Quota);
        var (account, surplus) = LimitedAccounts(budget).Select(at => (at, Bytes: SurplusOf(at)))
            .Prepend((Unlimited, Bytes: 0)).MaxBy(static one => one.Bytes);
        return account == Unlimited
            ? Early(budget, Unlimited, amount, cause)
            : Early(budget, account, amount with { Least = Math.Min(amount.Least, surplus) }, cause);

        long SurplusOf(int at) => amount.Least <= 0 && shares.FreeableOf(at) > shares.FreeableBytes / 2
            ? shares.FreeableOf(at)
            : shares.SurplusOf(at);
    }

    // Users' pins stop only a precaution. A compaction of one prefix leaves them in place.
    private static Compact Early(SpaceBudget budget, int account, HistoryAmount amount, Shortage cause)
    {
        var compacted = CanCompactPrefix(budget) ? account : Unlimited;
        var upTo = UpTo(budget.Root, overridesPins: amount.Least > 0);
        var countsValues = budget.Of(cause.Resource ?? Resource.Quota).CountsValues;
        return new(compacted, upTo, amount with { CountsValues = countsValues }, cause);
    }

    private static long UpTo(StoreRoot root, bool overridesPins) =>
        overridesPins ? root.CompactableUpTo : root.Tables.Claims.OldestPin?.Revision.Value ?? root.Revision.Value;

    private static IEnumerable<int> LimitedAccounts(SpaceBudget budget) =>
        Enumerable.Range(0, budget.Policies.Prefixes.Length).Where(at => budget.Policies.Prefixes[at].HasLimit);

    private static IEnumerable<Compact> ForRetention(SpaceUsage usage)
    {
        var (budget, root, limits) = (usage.Budget, usage.Budget.Root, usage.Budget.Limits);
        var (unpinned, overdue) = (Expired(overridesPins: false), Expired(overridesPins: true));
        SpaceShares[] all = [budget.Storage, budget.Memory];
        var longBytes = SmallPartOf(Math.Min(limits.QuotaBytes, limits.MemoryBytes));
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
