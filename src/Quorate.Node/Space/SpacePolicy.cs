using Quorate.Mvcc;
using Quorate.Raft;
using static Quorate.Node.SpaceAction;
using static Quorate.Node.SpaceShares;

namespace Quorate.Node;

/// <summary>
/// Decides when to compact, delay or reject. It has no clock, I/O or state. Its promises are in
/// docs/reference/space.md, and its rules in docs/adr/0049-space-policy.md.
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

    // A prefix that pays with its own history gives up a quarter of it beyond the need, so that further writes fit.
    private const int PrefixStepShare = 4;

    // A member that asks for a compaction does not report how much it needs, so up to a quarter of the history goes.
    private const int RequestedShare = 4;

    // A prefix that takes more than a quarter of the long history is busy, and keeps only the normal retention.
    private const int BusyShare = 4;

    // Pins stop holding expired history once the history is as large as a third of the free space.
    private const int CrowdedShare = 3;

    public static List<SpaceAction> Decide(SpaceUsage usage)
    {
        var budget = usage.Budget;
        var root = budget.Root;
        List<SpaceAction> actions = [];

        // History may go before its retention ends only if no operator has set that retention.
        if (budget.Limits.CompactsEarly)
        {
            actions.AddRange(usage.Waiting.Select(write => ForWrite(usage, write)).OfType<Compact>());
            actions.AddRange(ForResources(usage).OfType<Compact>());
        }

        if (usage.Leads && usage.ExpiredRevision > root.LastCompaction.Value)
        {
            actions.AddRange(ForRetention(usage));
        }

        if (usage.Leads && root.FeatureLevel >= AlarmTable.LevelOfAllKinds)
        {
            actions.AddRange(ForAlarms(usage));
        }

        // No history is discarded while a corruption alarm stops writes.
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
        var shares = budget.Of(write.Resource);
        var account = AccountOf(budget, write);

        // The write waits if a compaction can free enough space for it.
        if (write.Bytes <= shares.ReachableBytesOf(account))
        {
            return SpaceVerdict.Wait;
        }

        // The only hope left is an early compaction of the write's own prefix, which these cases rule out.
        if (!budget.Limits.CompactsEarly || account == Unlimited || !CanCompactPrefix(budget))
        {
            return SpaceVerdict.Reject;
        }

        // Some of the history that a policy keeps may have expired by now.
        var hasKeptHistory = shares.HistoryOf(account) > shares.FreeableOf(account);
        return hasKeptHistory ? SpaceVerdict.WaitBriefly : SpaceVerdict.Reject;
    }

    /// <summary>Whether a resource is past its mark, and history takes at least one step of it.</summary>
    public static bool IsLow(SpaceBudget budget, ResourceUse use) =>
        use.Used >= use.Mark && budget.Of(use.Resource).FreeableBytes >= use.Capacity / StepShare;

    /// <summary>Whether a member that has reached this memory threshold would compact the history.</summary>
    public static bool CompactsForMemory(SpaceBudget budget, long threshold) =>
        budget.Limits.CompactsEarly
        && !budget.Root.Tables.Alarms.StopsWrites
        && ForResource(budget, ResourceUse.OfMemory(used: threshold, threshold), NodeId.None) is not null;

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
            if (root.Tables.Policies.Prefixes[at].KeepHistorySeconds > 0)
            {
                bytes -= root.Space[at].History;
            }
        }

        return Math.Max(0, Math.Min(bytes, root.CompactableBytes));
    }

    private static long SmallPartOf(long bytes) => Math.Min(LongHistoryBytes, bytes / StepShare);

    private static bool CanFreeQuota(StoreRoot root, SpaceLimits limits, long bytes) =>
        limits.CompactsEarly
        && root.SizeBytes + bytes - root.CompactableBytes < limits.QuotaBytes
        && !root.Tables.Alarms.StopsPuts;

    private static bool CanCompactPrefix(SpaceBudget budget) => budget.Root.FeatureLevel >= FloorTable.PrefixLevel;

    private static int AccountOf(SpaceBudget budget, SpaceRequest write) =>
        write.Prefix is null ? Unlimited : budget.AccountOf(write.Prefix.Prefix);

    private static Compact? ForWrite(SpaceUsage usage, SpaceRequest write)
    {
        var account = AccountOf(usage.Budget, write);
        return account == Unlimited ? ForWriteOverQuota(usage, write) : ForWriteOverShare(usage.Budget, write, account);
    }

    private static Compact? ForWriteOverQuota(SpaceUsage usage, SpaceRequest write)
    {
        var budget = usage.Budget;
        var quota = budget.Limits.QuotaBytes;

        // The store must stay at least one byte below its quota.
        var need = budget.Root.SizeBytes + write.Bytes + 1 - quota;
        if (need <= 0 || !CanFreeQuota(budget.Root, budget.Limits, write.Bytes))
        {
            return null;
        }

        var amount = new HistoryAmount(Least: need, Most: need + (quota / StepShare));
        return CompactLargestSurplus(budget, amount, new Shortage(Resource.Quota, usage.SmallestQuota));
    }

    // Chooses the compaction that makes room for a write in its account, which is a prefix with its own share of the
    // space. Returns null if the write fits or will be rejected. It may discard the history of other keys.
    private static Compact? ForWriteOverShare(SpaceBudget budget, SpaceRequest write, int account)
    {
        var shares = budget.Of(write.Resource);
        var need = write.Bytes - shares.FreeBytesOf(account);
        if (need <= 0)
        {
            return null;
        }

        // A prefix pays with its own history first.
        var cause = new Shortage(shares.Resource);
        if (shares.FreeableOf(account) > 0 || Admit(budget, write) == SpaceVerdict.WaitBriefly)
        {
            var amount = new HistoryAmount(Least: need, Most: need + (shares.HistoryOf(account) / PrefixStepShare));
            return CompactEarly(budget, account, amount, cause);
        }

        // The prefix has nothing to free, but the write would fit if other keys gave up history.
        if (Admit(budget, write) == SpaceVerdict.Wait)
        {
            var amount = new HistoryAmount(Least: need, Most: need + (shares.Capacity / StepShare));
            return CompactLargestSurplus(budget, amount, cause);
        }

        return null;
    }

    // Yields a compaction for each resource that is running low, and null for one that needs none.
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

        // A member of an earlier release asks the leader to compact, and does not say which resource it lacks.
        if (usage is { Leads: true, Asking: { } asking } && budget.Storage.FreeableBytes > 0)
        {
            var amount = new HistoryAmount(Least: 1, Most: budget.Storage.FreeableBytes / RequestedShare);
            yield return CompactLargestSurplus(budget, amount, new Shortage(Resource: null, asking));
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
        return CompactLargestSurplus(budget, amount, new(use.Resource, member));
    }

    // The prefix that holds the most history beyond its guaranteed space pays. If none does, all keys do. For a mere
    // precaution, a prefix that holds most of the history also pays: a compaction of all keys would cost it as much.
    private static Compact CompactLargestSurplus(SpaceBudget budget, HistoryAmount amount, Shortage cause)
    {
        var shares = budget.Of(cause.Resource ?? Resource.Quota);
        var (account, surplus) = LimitedAccounts(budget)
            .Select(at => (at, Bytes: SurplusOf(at)))
            .Prepend((Unlimited, Bytes: 0))
            .MaxBy(static one => one.Bytes);
        if (account == Unlimited)
        {
            return CompactEarly(budget, Unlimited, amount, cause);
        }

        return CompactEarly(budget, account, amount with { Least = Math.Min(amount.Least, surplus) }, cause);

        long SurplusOf(int at)
        {
            var isPrecaution = amount.Least <= 0;
            if (isPrecaution && shares.FreeableOf(at) > shares.FreeableBytes / 2)
            {
                return shares.FreeableOf(at);
            }

            return shares.SurplusOf(at);
        }
    }

    // Users' pins stop only a precaution. A compaction of one prefix leaves them in place.
    private static Compact CompactEarly(SpaceBudget budget, int account, HistoryAmount amount, Shortage cause)
    {
        var compacted = CanCompactPrefix(budget) ? account : Unlimited;
        var upTo = CompactionLimit(budget.Root, overridesPins: amount.Least > 0);
        var countsValues = budget.Of(cause.Resource ?? Resource.Quota).CountsValues;
        return new(compacted, upTo, amount with { CountsValues = countsValues }, cause);
    }

    private static long CompactionLimit(StoreRoot root, bool overridesPins)
    {
        if (overridesPins)
        {
            return root.CompactableUpTo;
        }

        return root.Tables.Claims.OldestPin?.Revision.Value ?? root.Revision.Value;
    }

    private static IEnumerable<int> LimitedAccounts(SpaceBudget budget) =>
        Enumerable.Range(0, budget.Policies.Prefixes.Length).Where(at => budget.Policies.Prefixes[at].HasLimit);

    // Compacts the history that is older than the retention. It stops at pins, unless their space is needed.
    private static IEnumerable<Compact> ForRetention(SpaceUsage usage)
    {
        var budget = usage.Budget;
        var root = budget.Root;
        var limits = budget.Limits;
        var upToPins = Math.Min(usage.ExpiredRevision, CompactionLimit(root, overridesPins: false));
        var pastPins = Math.Min(usage.ExpiredRevision, CompactionLimit(root, overridesPins: true));
        SpaceShares[] resources = [budget.Storage, budget.Memory];
        var longHistoryBytes = SmallPartOf(Math.Min(limits.QuotaBytes, limits.MemoryBytes));
        var excess = root.CompactableBytes - longHistoryBytes;
        var overridesPins = root.Tables.Alarms.StopsPuts || resources.Any(IsCrowded);

        // A busy prefix keeps neither the others from the long retention nor their pins from holding history.
        var exceedsLongHistory = limits.CompactsEarly && excess > 0;
        List<Compact> ofPrefixes = [];
        foreach (var account in LimitedAccounts(budget))
        {
            var needsPinnedSpace = upToPins < pastPins
                && resources.Any(shares => shares.HistoryOf(account) > shares.FreeBytesOf(account));
            var isBusy = exceedsLongHistory && budget.Storage.HistoryOf(account) > longHistoryBytes / BusyShare;
            if (!CanCompactPrefix(budget))
            {
                // At this feature level, only a compaction of all keys can free the prefix's history.
                overridesPins |= needsPinnedSpace;
            }
            else if (needsPinnedSpace || isBusy)
            {
                excess -= budget.Storage.FreeableOf(account);
                ofPrefixes.Add(new Compact(account, needsPinnedSpace ? pastPins : upToPins, HistoryAmount.All));
            }
        }

        var upTo = overridesPins ? pastPins : upToPins;
        var ofAllKeys = ForRetentionOfAllKeys(usage, upTo, excess, longHistoryBytes);

        // Prefixes are compacted once each time that more history expires, and not in every round.
        return usage.IsNewlyExpired ? [ofAllKeys, .. ofPrefixes] : [ofAllKeys];
    }

    private static bool IsCrowded(SpaceShares shares) =>
        CrowdedShare * shares.HistoryOf(Unlimited) >= shares.Capacity - shares.UsedBytes;

    // A retention that an operator has set is exact. The default one keeps up to longHistoryBytes for LongRetention.
    private static Compact ForRetentionOfAllKeys(SpaceUsage usage, long upTo, long excess, long longHistoryBytes)
    {
        if (!usage.Budget.Limits.CompactsEarly)
        {
            return new Compact(Unlimited, upTo, HistoryAmount.All);
        }

        if (excess > 0)
        {
            var amount = new HistoryAmount(Least: excess, Most: excess + (longHistoryBytes / StepShare));
            return new Compact(Unlimited, upTo, amount);
        }

        return new Compact(Unlimited, Math.Min(upTo, usage.LongExpiredRevision), HistoryAmount.All);
    }

    // Raises and clears NOSPACE. An alarm for memory or disk clears itself, but an operator must disarm one for the
    // quota, as in etcd.
    private static IEnumerable<SetAlarm> ForAlarms(SpaceUsage usage)
    {
        var cluster = usage.Cluster;
        var alarms = usage.Budget.Root.Tables.Alarms;

        // A member without memory would be killed, and could not reload its store. One with a full disk only falls
        // behind, so that stops puts only if the others are no quorum.
        foreach (var report in cluster.All)
        {
            var mustStopPuts = report.IsShortOfMemory || (report.IsShortOfSpace && cluster.LacksSpace);
            if (mustStopPuts && !alarms.Alarms.Contains(new Alarm(report.Member.Value, AlarmKind.NoSpace)))
            {
                yield return new(report.Member, IsRaised: true);
            }
        }

        foreach (var alarm in alarms.Alarms.Where(one => one.Kind == AlarmKind.NoSpace && alarms.ClearsItself(one)))
        {
            var member = new NodeId(alarm.MemberId);
            if (IsShortageOver(cluster, member))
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

    private static bool IsShortageOver(ClusterVitals cluster, NodeId member)
    {
        if (!cluster.Has(member))
        {
            return true;
        }

        if (cluster.Of(member) is { IsShortOfMemory: true })
        {
            return false;
        }

        return cluster.HasSpace || cluster.Of(member) is { IsShortOfSpace: false };
    }
}
