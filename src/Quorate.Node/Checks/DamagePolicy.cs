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
        _dispensableRounds = damage is not null && cluster.IsSoundWithout(context.Self) ? _dispensableRounds + 1 : 0;
        if (damage is null)
        {
            return null;
        }

        var voters = core.Config.Config.Voters.ToArray();
        if (_dispensableRounds > RoundsPerRank * (1 + Math.Max(0, Array.IndexOf(voters, context.Self))))
        {
            return damage;
        }

        // A leader with missing values cannot send a snapshot, so it transfers leadership if a peer may need one.
        if (_dispensableRounds == 0 && core.Leader == context.Self && context.Clock.Now >= _nextTransferTick
            && cluster.All.Any(vitals => !cluster.IsSound(vitals.Member))
            && Array.FindIndex(voters, voter => voter != context.Self && cluster.IsIntact(voter)) is >= 0 and var at)
        {
            _nextTransferTick = context.Clock.Now + (TransferElections * context.Options.ElectionTicks);
            context.Inbox.Post(new NodeInput.TransferWanted(voters[at]));
        }

        return null;
    }
}
