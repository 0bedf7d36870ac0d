using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Divides one resource among the prefixes that have limits, for one version of the store; see
/// docs/reference/policies.md. Each such prefix is an account, identified by the index of its policy.
/// </summary>
/// <remarks>
/// An account has its <c>max-bytes</c> reserved. A quarter of the free space is split evenly, and beyond that, accounts
/// may grow until together they use half of it. History that a compaction could free reduces only these shares, and not
/// below a guaranteed part. On disk, a key is charged for its tombstone in advance, because deletes always pass.
/// </remarks>
internal sealed class SpaceShares
{
    /// <summary>The account of all keys that no limit covers.</summary>
    public const int Unlimited = -1;

    // Accounts leave 1/20 of the capacity free, and are guaranteed 1/16 of the spare space between them.
    private const int MarginShare = 20, GuaranteedShare = 16;

    // Accounts may grow into a common pool of half the spare space. Half of that pool is split evenly among them.
    private const int PoolShare = 2, EvenShare = 2;

    // An estimate of what a key takes in the index.
    private const int IndexEntryBytes = 32;

    private readonly Account[] _accounts;

    // The space that is available to accounts beyond their reserved limits.
    private readonly long _spare;

    // The space that is available to accounts beyond what they would hold after a compaction.
    private readonly long _free;

    // What each account may hold beyond its limit, however much history the others have.
    private readonly long _guaranteed;

    // What all accounts together may hold beyond their limits.
    private readonly long _pool;

    // Each account's even part of the pool, now and after a compaction.
    private readonly long _share, _shareAfterCompaction;

    // What all accounts together hold beyond their limits, now and after a compaction.
    private readonly long _excess, _excessAfterCompaction;

    /// <summary>Computes the shares.</summary>
    /// <param name="root">The store.</param>
    /// <param name="limits">What it may use.</param>
    /// <param name="isMemory">Whether to divide the memory, or else the smaller of quota and disk space.</param>
    public SpaceShares(StoreRoot root, SpaceLimits limits, bool isMemory)
    {
        (Resource, Capacity) = ChooseResource(limits, isMemory);
        var stats = root.Stats;
        CountsValues = !isMemory || limits.InMemory;
        var held = CountsValues ? stats.KeptBytes : stats.RecordBytes;
        var live = CountsValues ? stats.LiveBytes : stats.LiveRecordBytes;
        UsedBytes = isMemory ? held + (stats.Keys * IndexEntryBytes) + root.Tables.MemoryBytes : root.SizeBytes;
        FreeableBytes = limits.CompactsEarly ? Math.Min(root.CompactableBytes, held - live) : 0;
        _accounts = new Account[root.Tables.Policies.Prefixes.Length + 1];
        At(Unlimited) = new Account { Held = UsedBytes, History = held - live };
        Measure(root, isMemory);

        var total = SumLimitedAccounts();
        At(Unlimited).Freeable = Math.Max(0, Math.Min(FreeableBytes - total.Freeable, At(Unlimited).History));
        var margin = Capacity / MarginShare;
        var available = Capacity - margin - At(Unlimited).HeldAfterCompaction;

        // Limits that do not fit cannot be reserved. Each account then gets only what it uses.
        var limitsFit = !isMemory && total.Limit <= available - margin;
        _spare = available;
        _free = available - total.HeldAfterCompaction;
        foreach (ref var account in _accounts.AsSpan(1))
        {
            if (!limitsFit)
            {
                account.Limit = account.Used;
            }

            _spare -= account.Limit;
            _excess += Math.Max(0, account.Held - account.Limit);
            _excessAfterCompaction += Math.Max(0, account.HeldAfterCompaction - account.Limit);
        }

        _spare = Math.Max(0, _spare);
        var count = Math.Max(1, total.Count);
        _guaranteed = _spare / GuaranteedShare / count;
        _shareAfterCompaction = _spare / PoolShare / EvenShare / count;
        _pool = Math.Max(0, _spare - At(Unlimited).Freeable) / PoolShare;
        _share = Math.Max(_guaranteed, _pool / EvenShare / count);
    }

    public Resource Resource { get; }

    public long Capacity { get; }

    /// <summary>Whether values take this resource, or only keys do.</summary>
    public bool CountsValues { get; }

    public long UsedBytes { get; }

    /// <summary>An upper bound on what an early compaction frees.</summary>
    public long FreeableBytes { get; }

    public long HeldBy(int account) => At(account).Held;

    public long HistoryOf(int account) => At(account).History;

    /// <summary>The part of an account's history that an early compaction frees.</summary>
    public long FreeableOf(int account) => At(account).Freeable;

    /// <summary>The part of that which is beyond the account's reserved and guaranteed space.</summary>
    public long SurplusOf(int account) =>
        Math.Min(At(account).Freeable, At(account).Held - At(account).Limit - _guaranteed);

    /// <summary>
    /// How much an account may still grow. For <see cref="Unlimited"/>, this applies to users that have a policy.
    /// </summary>
    public long FreeBytesOf(int account)
    {
        if (account == Unlimited)
        {
            return _spare - _excessAfterCompaction - (Capacity / MarginShare);
        }

        var excess = At(account).Held - At(account).Limit;
        return Math.Min(_free, AllowedGrowth(excess, _share, _pool, _excess));
    }

    /// <summary>Like <see cref="FreeBytesOf"/>, but after a compaction, which must leave some space to spare.</summary>
    public long ReachableBytesOf(int account)
    {
        if (account == Unlimited || FreeableBytes == 0)
        {
            return FreeBytesOf(account);
        }

        var excess = At(account).HeldAfterCompaction - At(account).Limit;
        var share = WithoutSlack(_shareAfterCompaction);
        var pool = WithoutSlack(_spare / PoolShare);
        return Math.Min(_free, AllowedGrowth(excess, share, pool, _excessAfterCompaction));
    }

    private static (Resource Resource, long Capacity) ChooseResource(SpaceLimits limits, bool isMemory)
    {
        if (isMemory)
        {
            return (Resource.Memory, limits.MemoryBytes);
        }

        if (limits.DiskBytes < limits.QuotaBytes)
        {
            return (Resource.Disk, limits.DiskBytes);
        }

        return (Resource.Quota, limits.QuotaBytes);
    }

    // A compaction must leave an eighth free. Otherwise, a nearly full account would need one for every write.
    private static long WithoutSlack(long bytes) => bytes / 8 * 7;

    // An account may exceed its limit by its even share, or by what the others leave of the pool if that is more.
    private static long AllowedGrowth(long excess, long share, long pool, long allExcess)
    {
        var leftByOthers = pool - allExcess + Math.Max(0, excess);
        return Math.Max(share, leftByOthers) - excess;
    }

    private ref Account At(int account) => ref _accounts[account + 1];

    private Totals SumLimitedAccounts()
    {
        var total = default(Totals);
        foreach (var account in _accounts.AsSpan(1))
        {
            total.Count += account.HasLimit ? 1 : 0;
            total.Limit += account.Limit;
            total.HeldAfterCompaction += account.HeldAfterCompaction;
            total.Freeable += account.Freeable;
        }

        return total;
    }

    // A prefix's counters include the prefixes inside it. So each policy moves its amounts from the enclosing account
    // to its own. Policies are in key order, which puts a prefix before those inside it.
    private void Measure(StoreRoot root, bool isMemory)
    {
        var policies = root.Tables.Policies;

        // The revision that a compaction can reach. If nothing can be freed, it is below every prefix's floor.
        var reach = FreeableBytes == 0 ? long.MinValue : root.CompactableUpTo;
        for (var at = 0; at < policies.Prefixes.Length; at++)
        {
            var policy = policies.Prefixes[at];
            var space = root.Space[at];
            var live = CountsValues ? space.Live : space.LiveKeys;
            var history = CountsValues ? space.History : space.HistoryKeys;
            Move(policies.Parent(at), sign: -1);
            Move(at, sign: 1);

            void Move(int innermost, int sign)
            {
                var index = policies.NearestLimited(innermost);
                ref var account = ref At(index);
                var futureTombstones = isMemory || index == Unlimited ? 0 : space.LiveKeys;
                account.Held += sign * (live + history + futureTombstones);
                account.History += sign * history;
                account.Used += sign * (isMemory ? live : root.Usage[at].Bytes);
                account.Limit = Math.Max(0, account.Limit + (sign * policy.MaxBytes));
                account.HasLimit = index != Unlimited;

                // History is freeable if the account is not compacted that far yet, and no policy retains it.
                var canCompact = account.HasLimit && root.Floors.Of(policies.Prefixes[index].Prefix) < reach;
                if (canCompact && policies.RetentionAt(innermost) == 0)
                {
                    account.Freeable += sign * history;
                }
            }
        }
    }

    private record struct Account(bool HasLimit, long Limit, long Used, long Held, long History, long Freeable)
    {
        public readonly long HeldAfterCompaction => Held - Freeable;
    }

    // The sum of the limits is a double, because it may overflow a long.
    private record struct Totals(int Count, double Limit, long HeldAfterCompaction, long Freeable);
}
