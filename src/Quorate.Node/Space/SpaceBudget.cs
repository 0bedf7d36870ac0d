using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>The shares of all resources, for one version of the store.</summary>
internal sealed class SpaceBudget(StoreRoot root, SpaceLimits limits)
{
    public StoreRoot Root => root;

    public SpaceLimits Limits => limits;

    public PolicyTable Policies => root.Tables.Policies;

    /// <summary>The shares of the quota, or of the disk space if that is scarcer.</summary>
    public SpaceShares Storage { get; } = new(root, limits, isMemory: false);

    public SpaceShares Memory { get; } = new(root, limits, isMemory: true);

    /// <summary>Describes each prefix that has a policy.</summary>
    public IEnumerable<PrefixReport> Prefixes => Policies.Prefixes.Select((policy, at) => new PrefixReport(
        policy, root.Usage[at], root.Space[at], policy.HasLimit ? MaxStoredBytesOf(at) : 0));

    /// <summary>The account of a key: that of the longest prefix with a limit.</summary>
    public int AccountOf(ReadOnlySpan<byte> key) => Policies.NearestLimited(Policies.Innermost(key));

    public SpaceShares Of(Resource resource) => resource == Resource.Memory ? Memory : Storage;

    // The free memory is converted as if later values had the size of the present ones.
    private long MaxStoredBytesOf(int account)
    {
        var stored = root.Space[account].Stored;
        var inMemory = Memory.HeldBy(account);
        var byMemory = inMemory > 0 ? (double)Memory.FreeBytesOf(account) * stored / inMemory : double.MaxValue;
        var free = long.CreateSaturating(Math.Min(Storage.FreeBytesOf(account), byMemory));
        return Storage.Capacity == long.MaxValue ? 0 : stored + Math.Max(0, free);
    }
}
