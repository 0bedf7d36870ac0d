using FsCheck;
using FsCheck.Fluent;

namespace Quorate.Raft.Tests;

/// <summary>
/// Checks, for random configurations, which membership changes are accepted and that the quorums of consecutive
/// configurations intersect.
/// </summary>
public class ConfigChangerProperties
{
    [Fact]
    public void Change_validation_matches_the_model() =>
        Prop.ForAll<ushort, ushort>((now, next) =>
        {
            var (current, target) = Make(now, next);
            var expected = target.Voters.IsEmpty ? ConfigRefusal.LastVoter
                : target.Voters.ToArray().Any(id => !current.Contains(id)) ? ConfigRefusal.NotALearner
                : target.Learners.ToArray().Any(current.IsVoter) ? ConfigRefusal.StillAVoter
                : (ConfigRefusal?)null;
            return ConfigChanger.Validate(current, target) == expected;
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void No_change_is_accepted_during_a_joint_configuration() =>
        Prop.ForAll<byte, byte, byte>((voters, outgoing, next) =>
        {
            var joint = new ClusterConfig(Chosen(voters | 1), Chosen(outgoing | 2));
            var target = new ClusterConfig(Chosen(next | 1));
            return ConfigChanger.Validate(joint, target) == ConfigRefusal.ChangeUnderWay;
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void Valid_change_ends_in_the_target_configuration() =>
        Prop.ForAll<ushort, ushort>((now, next) =>
        {
            var (current, target) = Make(now, next);
            if (ConfigChanger.Validate(current, target) is not null)
            {
                return true;
            }

            var first = ConfigChanger.Enter(current, target);
            return current.Voters.SequenceEqual(target.Voters)
                ? first.Equals(target)
                : first.IsJoint && first.OutgoingVoters.SequenceEqual(current.Voters)
                    && ConfigChanger.Leave(first).Equals(target);
        }).QuickCheckThrowOnFailure();

    [Fact]
    public void Quorums_of_two_configurations_that_follow_each_other_share_a_voter() =>
        Prop.ForAll<ushort, ushort, ushort>((now, next, answers) =>
        {
            var (current, target) = Make(now, next);
            if (ConfigChanger.Validate(current, target) is not null)
            {
                return true;
            }

            var first = ConfigChanger.Enter(current, target);
            var last = first.IsJoint ? ConfigChanger.Leave(first) : first;
            var (left, right) = ((byte)answers, (byte)(answers >> 8));
            return Meet(current, first, left, right) && Meet(first, last, left, right);
        }).QuickCheckThrowOnFailure();

    private static bool Meet(ClusterConfig one, ClusterConfig other, byte left, byte right) =>
        !Wins(one, left) || !Wins(other, right) || (left & right) != 0;

    private static bool Wins(ClusterConfig config, byte yes)
    {
        var tally = new VoteTally();
        foreach (var id in config.AllVoters())
        {
            tally.TryRecord(id, (yes >> (int)(id.Value - 1) & 1) == 1);
        }

        return tally.Tally(config) == VoteResult.Won;
    }

    // Builds two configurations from random bit masks. The target's voters come mostly from the current members, so
    // that the change from one to the other is often valid.
    private static (ClusterConfig Current, ClusterConfig Target) Make(ushort now, ushort next)
    {
        var (voters, learners) = ((byte)now, (byte)(now >> 8));
        var (nextVoters, nextLearners) = ((byte)next, (byte)(next >> 8));
        var current = new ClusterConfig(Chosen(voters | 1), learners: Chosen(learners & ~(voters | 1)));
        var target = new ClusterConfig(
            Chosen(nextVoters & (voters | learners | 0b1000_0001)),
            learners: Chosen(nextLearners & ~nextVoters & ~(voters & 0b0011_1111)));
        return (current, target);
    }

    private static NodeId[] Chosen(int bits) =>
        [.. Enumerable.Range(1, 8).Where(id => (bits >> (id - 1) & 1) == 1).Select(id => new NodeId((ulong)id))];
}
