using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

/// <summary>When a leader raises the active feature level, and to what value.</summary>
public sealed class FeatureUpgraderTests
{
    private const int RetryTicks = 10;
    private static readonly NodeId Self = new(1);
    private static readonly ClusterConfig Three = new([Self, new NodeId(2)], learners: [new NodeId(3)]);
    private readonly Dictionary<NodeId, uint> _levels = new() { [new NodeId(2)] = 3, [new NodeId(3)] = 3 };

    [Theory]
    [InlineData(3, 3, 3, 3)]
    [InlineData(2, 3, 3, 2)]
    [InlineData(3, 2, 3, 2)]
    [InlineData(3, 3, 2, 2)]
    [InlineData(3, 3, 1, 0)]
    [InlineData(3, 0, 3, 0)]
    public void Level_rises_to_what_every_voter_and_learner_supports(uint own, uint voter, uint learner, uint raised)
    {
        _levels[new NodeId(2)] = voter;
        _levels[new NodeId(3)] = learner;

        Assert.Equal(raised, LevelOf(Keeper(own).Next(Three, levelInForce: 1, leads: true, tick: 1)));
    }

    [Fact]
    public void Upgrade_also_needs_the_support_of_outgoing_voters_in_a_joint_configuration()
    {
        var joint = new ClusterConfig([Self, new NodeId(2)], outgoingVoters: [Self, new NodeId(9)]);

        Assert.Null(Keeper(3).Next(joint, levelInForce: 1, leads: true, tick: 1));

        _levels[new NodeId(9)] = 2;
        Assert.Equal(2u, LevelOf(Keeper(3).Next(joint, levelInForce: 1, leads: true, tick: 1)));
    }

    [Fact]
    public void Upgrade_is_proposed_only_by_a_leader_and_only_to_a_higher_feature_level()
    {
        Assert.Null(Keeper(3).Next(Three, levelInForce: 1, leads: false, tick: 1));
        Assert.Null(Keeper(3).Next(Three, levelInForce: 3, leads: true, tick: 1));
        Assert.Equal(3u, LevelOf(Keeper(3).Next(Three, levelInForce: 2, leads: true, tick: 1)));
    }

    [Fact]
    public void Upgrade_is_proposed_again_only_after_the_last_attempt_failed_and_an_election_timeout_passed()
    {
        var keeper = Keeper(3);
        Assert.NotNull(keeper.Next(Three, levelInForce: 1, leads: true, tick: 1));
        Assert.Null(keeper.Next(Three, levelInForce: 1, leads: true, tick: 1 + (2 * RetryTicks)));

        keeper.Completed(ProposeOutcome.NotDone(RefusalReason.NoLeader));
        Assert.NotNull(keeper.Next(Three, levelInForce: 1, leads: true, tick: 1 + (2 * RetryTicks)));

        keeper.Completed(ProposeOutcome.NotDone(RefusalReason.NoLeader));
        Assert.Null(keeper.Next(Three, levelInForce: 1, leads: true, tick: 3 * RetryTicks));
        Assert.NotNull(keeper.Next(Three, levelInForce: 1, leads: true, tick: 1 + (3 * RetryTicks)));
    }

    private static uint LevelOf(byte[]? command)
    {
        if (command is null)
        {
            return 0;
        }

        Assert.True(CommandCodec.TryRead(command, out var read, out _));
        return Assert.IsType<FeatureLevelCommand>(read).Level;
    }

    private FeatureUpgrader Keeper(uint levelKnown) =>
        new(Self, levelKnown, peer => _levels.GetValueOrDefault(peer), RetryTicks);
}
