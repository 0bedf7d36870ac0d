using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Decides when a damaged member stops participating in Raft in order to copy a peer's whole state. That is the last
/// resort when the damaged values cannot be fetched individually. The member's state is incomplete but not wrong, so it
/// keeps voting until undamaged members form a quorum without it. Owned by the node loop; see docs/raft/corruption.md.
/// </summary>
internal sealed class DamagePolicy(GroupContext context, CoreView core, ValueRepairer repairer)
{
    // A damaged member waits before it stops participating in Raft. Each voter, in id order, waits this many health
    // check rounds longer than the previous one, so that two do not stop at the same time.
    private const int RoundsPerRank = 4;
    private const int TransferElections = 60;

    private int _dispensableRounds;
    private long _nextTransferTick;

    /// <summary>
    /// Runs one round of the health check. Returns a description of the damage if the member must now stop
    /// participating in Raft, and otherwise null.
    /// </summary>
    public string? Check(ClusterVitals cluster)
    {
        var damage = repairer.FullCopyReason;
        if (damage is null)
        {
            _dispensableRounds = 0;
            return null;
        }

        // Stop only after the cluster has been healthy without this member for a while. The wait differs for each
        // voter, so that several damaged ones do not stop together.
        _dispensableRounds = cluster.HasIntactQuorumWithout(context.Self) ? _dispensableRounds + 1 : 0;
        var voters = core.Config.Config.Voters.ToArray();
        var rank = 1 + Math.Max(0, Array.IndexOf(voters, context.Self));
        if (_dispensableRounds > RoundsPerRank * rank)
        {
            return damage;
        }

        // A leader with missing values cannot send a snapshot. If it cannot stop either, it transfers leadership,
        // because the other members may need one before they can form a quorum without it.
        var mayTransfer =
            _dispensableRounds == 0 && core.Leader == context.Self && context.Clock.Now >= _nextTransferTick;
        if (!mayTransfer)
        {
            return null;
        }

        // A voter that lags may need a snapshot before it can take over, so choose the one that has applied the most.
        var successor = cluster.All
            .Where(peer => peer.Member != context.Self && voters.Contains(peer.Member) && cluster.IsIntact(peer.Member))
            .MaxBy(static peer => peer.Applied);
        if (successor is not null)
        {
            _nextTransferTick = context.Clock.Now + (TransferElections * context.Options.ElectionTicks);
            context.Inbox.Post(new NodeInput.TransferWanted(successor.Member));
        }

        return null;
    }
}
