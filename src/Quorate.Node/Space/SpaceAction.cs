using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A decision of <see cref="SpacePolicy"/>.</summary>
internal abstract record SpaceAction
{
    /// <summary>Discards the oldest history, and revokes the pins that are in the way.</summary>
    /// <param name="Account">The prefix to compact, or <see cref="SpaceShares.Unlimited"/> for all keys.</param>
    /// <param name="UpTo">The highest revision to compact to.</param>
    /// <param name="Amount">How much to free.</param>
    /// <param name="Cause">Why history goes early; null if it is older than the retention.</param>
    public sealed record Compact(int Account, long UpTo, HistoryAmount Amount, Shortage? Cause = null) : SpaceAction;

    /// <summary>Raises or clears a member's NOSPACE alarm.</summary>
    /// <param name="Member">The member that lacks space.</param>
    /// <param name="IsRaised">False to clear it.</param>
    /// <param name="ClearsItself">False if an operator must disarm it, as in etcd.</param>
    public sealed record SetAlarm(NodeId Member, bool IsRaised, bool ClearsItself = true) : SpaceAction;
}

/// <summary>The cause of an early compaction.</summary>
/// <param name="Resource">What is running out; null if the member did not report it.</param>
/// <param name="Member">Where it is running out; none if it is a prefix's share.</param>
internal sealed record Shortage(Resource? Resource, NodeId Member = default);

/// <summary>Whether a write fits the store's quota.</summary>
internal enum QuotaVerdict
{
    Fits,

    /// <summary>It fits after a compaction.</summary>
    Wait,

    /// <summary>It is rejected, and raises NOSPACE.</summary>
    RaiseAlarm,
}

/// <summary>What happens to a write that does not fit.</summary>
internal enum SpaceVerdict
{
    /// <summary>It waits for a compaction.</summary>
    Wait,

    /// <summary>It waits briefly, because some of the history that a policy keeps may have expired.</summary>
    WaitBriefly,

    Reject,
}
