using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Divides one resource among the prefixes that have limits, for one version of the store; see
/// docs/operations/policies.md. Each such prefix is an account, identified by the index of its policy.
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

    // An estimate of what a key takes in the index.
    private const int IndexEntryBytes = 32;

    private readonly Account[] _accounts;
    private readonly long _spare, _free, _guaranteed, _share, _pool, _excess, _firmExcess;

    /// <summary>Computes the shares.</summary>
    /// <param name="root">The store.</param>
    /// <param name="limits">What it may use.</param>
    /// <param name="isMemory">Whether to divide the memory, or else the smaller of quota and disk space.</param>
    public SpaceShares(StoreRoot root, SpaceLimits limits, bool isMemory)
    {
        (Resource, Capacity) = isMemory ? (Resource.Memory, limits.MemoryBytes)
            : limits.DiskBytes < limits.QuotaBytes ? (Resource.Disk, limits.DiskBytes)
            : (Resource.Quota, limits.QuotaBytes);
        var stats = root.Stats;
        CountsValues = !isMemory || limits.InMemory;
        var (held, live) =
            CountsValues ? (stats.KeptBytes, stats.LiveBytes) : (stats.RecordBytes, stats.LiveRecordBytes);
        UsedBytes = isMemory ? held + (stats.Keys * IndexEntryBytes) + root.Tables.MemoryBytes : root.SizeBytes;
        FreeableBytes = limits.CompactsEarly ? Math.Min(root.CompactableBytes, held - live) : 0;
        _accounts = new Account[root.Tables.Policies.Prefixes.Length + 1];
        At(Unlimited) = new Account { Held = UsedBytes, History = held - live };
        Measure(root, isMemory);

        var (count, limited, firm, freeable) = (0, 0.0, 0L, 0L);
        foreach (var account in _accounts.AsSpan(1))
        {
            count += account.HasLimit ? 1 : 0;
            (limited, firm, freeable) = (limited + account.Limit, firm + account.Firm, freeable + account.Freeable);
        }

        At(Unlimited).Freeable = Math.Max(0, Math.Min(FreeableBytes - freeable, At(Unlimited).History));
        var available = Capacity - (Capacity / MarginShare) - At(Unlimited).Firm;

        // Limits that do not fit cannot be reserved. Each account then gets only what it uses.
        var limitsFit = !isMemory && limited <= available - (Capacity / MarginShare);
        (_spare, _free) = (available, available - firm);
        foreach (ref var account in _accounts.AsSpan(1))
        {
            account.Limit = limitsFit ? account.Limit : account.Used;
            _spare -= account.Limit;
            _excess += Math.Max(0, account.Held - account.Limit);
            _firmExcess += Math.Max(0, account.Firm - account.Limit);
        }

        (_spare, count) = (Math.Max(0, _spare), Math.Max(1, count));
        (_guaranteed, _share) = (_spare / GuaranteedShare / count, _spare / 4 / count);
        _pool = Math.Max(0, _spare - At(Unlimited).Freeable) / 2;
        ShareBytes = Math.Max(_guaranteed, _pool / 2 / count);
    }

    public Resource Resource { get; }

    public long Capacity { get; }

    /// <summary>Whether values take this resource, or only keys do.</summary>
    public bool CountsValues { get; }

    public long UsedBytes { get; }

    /// <summary>An upper bound on what an early compaction frees.</summary>
    public long FreeableBytes { get; }

    private long ShareBytes { get; }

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
    public long FreeBytesOf(int account) => account == Unlimited
        ? _spare - _firmExcess - (Capacity / MarginShare)
        : Math.Min(_free, Allowed(At(account).Held - At(account).Limit, ShareBytes, _pool, _excess));

    /// <summary>Like <see cref="FreeBytesOf"/>, but after a compaction, which must leave some space to spare.</summary>
    public long ReachableBytesOf(int account) => account == Unlimited || FreeableBytes == 0
        ? FreeBytesOf(account)
        : Math.Min(_free, Allowed(At(account).Firm - At(account).Limit, _share / 8 * 7, _spare / 16 * 7, _firmExcess));

    private static long Allowed(long excess, long share, long pool, long allExcess) =>
        Math.Max(share, pool - allExcess + Math.Max(0, excess)) - excess;

    private ref Account At(int account) => ref _accounts[account + 1];

    // A prefix's counters include the prefixes inside it. So each policy moves its amounts from the enclosing account
    // to its own. Policies are in key order, which puts a prefix before those inside it.
    private void Measure(StoreRoot root, bool isMemory)
    {
        var policies = root.Tables.Policies;
        var reach = FreeableBytes == 0 ? long.MinValue : root.CompactableUpTo;
        for (var at = 0; at < policies.Prefixes.Length; at++)
        {
            var (policy, space) = (policies.Prefixes[at], root.Space[at]);
            var (live, history) = CountsValues ? (space.Live, space.History) : (space.LiveKeys, space.HistoryKeys);
            Move(policies.Parent(at), -1);
            Move(at, 1);

            void Move(int innermost, int sign)
            {
                var index = policies.NearestLimited(innermost);
                ref var account = ref At(index);
                account.Held += sign * (live + history + (isMemory || index == Unlimited ? 0 : space.LiveKeys));
                account.History += sign * history;
                account.Used += sign * (isMemory ? live : root.Usage[at].Bytes);
                account.Limit = Math.Max(0, account.Limit + (sign * policy.MaxBytes));
                account.HasLimit = index != Unlimited;
                var canCompact = account.HasLimit && root.Floors.Of(policies.Prefixes[index].Prefix) < reach;
                account.Freeable += canCompact && policies.RetentionAt(innermost) == 0 ? sign * history : 0;
            }
        }
    }

    private record struct Account(bool HasLimit, long Limit, long Used, long Held, long History, long Freeable)
    {
        public readonly long Firm => Held - Freeable;
    }
}
