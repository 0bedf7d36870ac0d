using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>A prefix's policy and usage.</summary>
/// <param name="Policy">The policy.</param>
/// <param name="Used">The current keys and values.</param>
/// <param name="Space">The space that it holds with its history.</param>
/// <param name="MaxStoredBytes">The size that this space may reach at present; 0 if it has no such limit.</param>
internal sealed record PrefixReport(PrefixPolicy Policy, PrefixUsage Used, PrefixSpace Space, long MaxStoredBytes);

/// <summary>
/// Divides the store's quota among the prefixes that have limits, for one version of the store; see
/// docs/operations/policies.md. Each such prefix is an account, identified by the index of its policy.
/// </summary>
/// <remarks>
/// An account has its <c>max-bytes</c> reserved. A quarter of the spare space is split evenly, so that no account
/// depends on what the others do. Beyond that share, accounts may grow until together they use half of the spare space.
/// So at least a quarter stays free. A key is charged for its tombstone in advance, because deletes always pass.
/// </remarks>
internal sealed class SpaceBudget
{
    /// <summary>The account of all keys that no limit covers.</summary>
    public const int Unlimited = -1;

    // The share of an account while a member is low on memory or disk space.
    private const long LowShareBytes = 1 << 20;

    // Accounts leave 1/20 of the quota free.
    private const int MarginShare = 20;

    private readonly Account[] _accounts;
    private readonly bool _limitsFit;
    private readonly long _shareBytes;
    private readonly long _poolBytes;
    private readonly long _excessBytes;
    private readonly long _freeBytes;
    private readonly long _unlimitedFreeBytes;

    /// <summary>Computes the budget.</summary>
    /// <param name="root">The store.</param>
    /// <param name="quotaBytes">The smallest quota of any member.</param>
    /// <param name="isLow">Whether a member is low on memory or disk space.</param>
    /// <param name="isCompacted">See <see cref="AfterCompaction"/>.</param>
    public SpaceBudget(StoreRoot root, long quotaBytes, bool isLow, bool isCompacted = false)
    {
        (Root, QuotaBytes, IsLow) = (root, quotaBytes, isLow);
        _accounts = new Account[Policies.Prefixes.Length + 1];
        Measure(isCompacted);

        var (count, limits, used, held) = (0, 0.0, 0L, 0L);
        foreach (var account in _accounts.AsSpan(1))
        {
            count += account.HasLimit ? 1 : 0;
            (limits, used, held) = (limits + account.Limit, used + account.Used, held + account.Held);
        }

        // Limits that do not fit the quota cannot be reserved. Each account then gets only what it uses.
        var margin = quotaBytes / MarginShare;
        var available = quotaBytes - margin - At(Unlimited).Held;
        _limitsFit = limits <= available - margin;
        var spare = Math.Max(0, available - (_limitsFit ? (long)limits : used));
        for (var at = 0; at < Policies.Prefixes.Length; at++)
        {
            _excessBytes += Math.Max(0, ExcessOf(at));
        }

        // A compaction must leave some space to spare, or else the next write would need another one.
        var offered = isCompacted ? spare / 8 * 7 : spare;
        _shareBytes = Math.Min(offered / 4 / Math.Max(1, count), isLow ? LowShareBytes : long.MaxValue);
        _poolBytes = isLow ? 0 : offered / 2;
        _freeBytes = available - held;

        // Keys without a limit have no share. They stop growing early only if they are most of the store.
        _unlimitedFreeBytes = isLow && At(Unlimited).Held > held + LowShareBytes ? 0 : spare - _excessBytes - margin;
    }

    public StoreRoot Root { get; }

    public long QuotaBytes { get; }

    public bool IsLow { get; }

    /// <summary>Whether the accounts use more than half of the space that they have in common.</summary>
    public bool IsCrowded => _excessBytes > _poolBytes / 2;

    /// <summary>The budget without the history that no retention policy keeps.</summary>
    public SpaceBudget AfterCompaction => field ??= new(Root, QuotaBytes, IsLow, isCompacted: true);

    public PolicyTable Policies => Root.Tables.Policies;

    /// <summary>Describes each prefix that has a policy.</summary>
    public IEnumerable<PrefixReport> Prefixes => Policies.Prefixes.Select((policy, at) => new PrefixReport(
        policy, Root.Usage[at], Root.Space[at],
        policy.HasLimit && (IsLow || QuotaBytes < long.MaxValue) ? Root.Space[at].Stored + FreeBytesOf(at) : 0));

    /// <summary>The account of a key: that of the longest prefix with a limit.</summary>
    public int AccountOf(ReadOnlySpan<byte> key) => NearestLimited(Policies.Innermost(key));

    /// <summary>
    /// How much an account may still grow. For <see cref="Unlimited"/>, this applies to users that have a policy.
    /// </summary>
    public long FreeBytesOf(int account)
    {
        if (account == Unlimited)
        {
            return Math.Max(0, _unlimitedFreeBytes);
        }

        var excess = ExcessOf(account);
        var allowed = Math.Max(_shareBytes, _poolBytes - _excessBytes + Math.Max(0, excess));
        return Math.Max(0, Math.Min(_freeBytes, allowed - excess));
    }

    private ref Account At(int account) => ref _accounts[account + 1];

    private long ExcessOf(int account) => At(account).Held - (_limitsFit ? At(account).Limit : At(account).Used);

    private int NearestLimited(int policy)
    {
        while (policy >= 0 && !Policies.Prefixes[policy].HasLimit)
        {
            policy = Policies.Parent(policy);
        }

        return policy;
    }

    // A prefix's counters include the prefixes inside it. So each policy moves its amounts from the enclosing account
    // to its own. Policies are in key order, which puts a prefix before those inside it.
    private void Measure(bool isCompacted)
    {
        At(Unlimited).Held = isCompacted ? Root.Stats.LiveBytes : Root.Stats.KeptBytes;
        At(Unlimited).CountsHistory = !isCompacted;
        for (var at = 0; at < Policies.Prefixes.Length; at++)
        {
            var (policy, parent) = (Policies.Prefixes[at], Policies.Parent(at));
            var (own, outer) = (NearestLimited(at), NearestLimited(parent));
            At(at).CountsHistory = At(parent).CountsHistory || policy.KeepHistorySeconds > 0;
            At(outer).Held -= Charge(Root.Space[at], outer, At(parent).CountsHistory);
            At(own).Held += Charge(Root.Space[at], own, At(at).CountsHistory);
            if (policy.HasLimit)
            {
                (At(at).HasLimit, At(at).Limit, At(at).Used) = (true, policy.MaxBytes, Root.Usage[at].Bytes);
                At(outer).Limit = Math.Max(0, At(outer).Limit - policy.MaxBytes);
                At(outer).Used -= Root.Usage[at].Bytes;
            }
        }

        static long Charge(PrefixSpace space, int account, bool withHistory) =>
            (withHistory ? space.Stored : space.Live) + (account == Unlimited ? 0 : space.DeleteCost);
    }

    private record struct Account(bool HasLimit, long Limit, long Used, long Held, bool CountsHistory);
}
