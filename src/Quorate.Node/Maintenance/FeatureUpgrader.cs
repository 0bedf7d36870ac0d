using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// On the leader, proposes a higher feature level once every member supports it. A member that is down blocks the
/// upgrade, because it might return with an older build. Owned by the node loop.
/// </summary>
/// <param name="self">This member.</param>
/// <param name="levelKnown">The highest level that this member supports and allows.</param>
/// <param name="levelOf">Returns the same for a peer, or 0 if it is not connected.</param>
/// <param name="retryTicks">The minimum time between proposals.</param>
internal sealed class FeatureUpgrader(NodeId self, uint levelKnown, Func<NodeId, uint> levelOf, int retryTicks)
    : IProposalWaiter
{
    private bool _underWay;
    private long _nextTick;

    /// <summary>The command to propose now, or null.</summary>
    /// <param name="config">The current configuration.</param>
    /// <param name="levelInForce">The cluster's level, as applied on this member.</param>
    /// <param name="leads">Whether this member leads.</param>
    /// <param name="tick">The current tick.</param>
    public byte[]? Next(ClusterConfig config, uint levelInForce, bool leads, long tick)
    {
        if (levelKnown <= levelInForce || !leads || tick < _nextTick || Volatile.Read(ref _underWay))
        {
            return null;
        }

        var level = ComputeLevelOfAll(config);
        if (level <= levelInForce)
        {
            return null;
        }

        _nextTick = tick + retryTicks;
        Volatile.Write(ref _underWay, true);
        return CommandCodec.ToBytes(new FeatureLevelCommand(level));
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Volatile.Write(ref _underWay, false);

    // Every member that receives entries must support the level, including learners and outgoing voters.
    private uint ComputeLevelOfAll(ClusterConfig config) => Math.Min(
        ComputeLevel(config.Voters), Math.Min(ComputeLevel(config.OutgoingVoters), ComputeLevel(config.Learners)));

    private uint ComputeLevel(ReadOnlySpan<NodeId> members)
    {
        var level = levelKnown;
        foreach (var member in members)
        {
            if (member != self)
            {
                level = Math.Min(level, levelOf(member));
            }
        }

        return level;
    }
}
