using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Decides when a member stops participating in Raft in order to copy a peer's whole state. That is the last resort for
/// a damaged value that no peer can send. Such a member's state is incomplete, not wrong, so it keeps voting until the
/// others have an intact quorum. Owned by the node loop; see docs/raft/corruption.md.
/// </summary>
internal sealed class DamagePolicy(GroupContext context, CoreView core, ValueRepairer repairer)
{
    // Each member waits this many rounds longer than the one before it in id order, so that two damaged members do not
    // stop participating in Raft at the same time.
    private const int RoundsPerRank = 4;
    private const int TransferElections = 60;

    private int _dispensableRounds;
    private long _nextTransferTick;

    /// <summary>
    /// Does one round of the health check. Returns the damage if the member must now stop participating in Raft.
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
