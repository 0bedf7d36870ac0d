using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// The lease metrics of a member. As in etcd, every member counts grants and revocations, and only the leader counts
/// renewals and expiries. The apply loop counts, and any thread may read.
/// </summary>
internal sealed class LeaseCounters
{
    /// <summary>Leases granted.</summary>
    public long Granted { get; private set; }

    /// <summary>Renewals applied as the leader.</summary>
    public long Renewed { get; private set; }

    /// <summary>Leases revoked, including those that expired.</summary>
    public long Revoked { get; private set; }

    /// <summary>Expiries applied as the leader.</summary>
    public long Expired { get; private set; }

    /// <summary>Counts the lease grants, revocations, renewals and expiries of one batch of applied entries.</summary>
    public void Add(LeaseChanges changes, bool isLeader)
    {
        Granted += changes.Granted.Count;
        Revoked += changes.Revoked;
        Renewed += isLeader ? changes.Renewed : 0;
        Expired += isLeader ? changes.Expired : 0;
    }
}
