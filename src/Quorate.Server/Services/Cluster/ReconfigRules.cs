using Quorate.Node;
using Quorate.Raft;
using static Quorate.Server.Services.AdminReasons;

namespace Quorate.Server.Services;

/// <summary>
/// The checks that etcd makes before a membership change. Tools rely on the resulting errors to know when to wait
/// before the next change. As in etcd, the checks treat a newly added voter as a voter even before it can vote. Safety
/// does not depend on them, because the leader validates every change again.
/// </summary>
internal static class ReconfigRules
{
    /// <summary>Whether a member is a learner in etcd's sense: one that needs an explicit promotion.</summary>
    public static bool IsLearner(MemberStatus status, NodeId id) =>
        status.Find(id)?.StaysLearner ?? status.Raft.Config.IsLearner(id);

    /// <summary>
    /// Checks that a majority of the voters would still be running and connected after one more is added.
    /// </summary>
    public static Failure? CheckGrowth(MemberStatus status, bool isLearner)
    {
        // Skip the checks for a single voter, or a one-node cluster could never grow.
        var voters = VotersOf(status);
        if (voters.Count <= 1)
        {
            return null;
        }

        var newSize = voters.Count + 1;
        if (!isLearner && CheckMajorityStarted(voters, newSize) is { } tooFewStarted)
        {
            return tooFewStarted;
        }

        return CheckMajorityConnected(status, voters, newSize);
    }

    /// <summary>Returns an error unless a majority would be started and connected after removing a member.</summary>
    public static Failure? CheckRemoval(MemberStatus status, NodeId id)
    {
        var voters = VotersOf(status);
        if (voters.Find(voter => voter.Id == id) is not { IsAnnounced: false } leaving)
        {
            // Removing a non-voter, or a voter that never started, cannot cost the cluster its majority.
            return null;
        }

        voters.Remove(leaving);
        if (CheckMajorityStarted(voters, voters.Count) is { } tooFewStarted)
        {
            return tooFewStarted;
        }

        // Removing a disconnected voter leaves as many connected voters as before.
        return IsConnected(status, leaving) ? CheckMajorityConnected(status, voters, voters.Count) : null;
    }

    /// <summary>
    /// Returns an error if the learner limit is reached. Skips the check if a member already has one of the URLs, so
    /// that the leader reports the duplicate URL instead.
    /// </summary>
    public static Failure? CheckLearner(MemberStatus status, IReadOnlyList<string> urls, int learnersMax) =>
        status.Members.Count(static member => member.StaysLearner) < learnersMax
        || status.Members.Any(member => member.PeerUrls.Any(urls.Contains))
            ? null
            : Reject(
                TooManyLearners,
                $"the learner limit is reached (--max-learners is {learnersMax}): promote or remove a learner first");

    private static List<MemberInfo> VotersOf(MemberStatus status) =>
        [.. status.Members.Where(static member => !member.StaysLearner)];

    private static bool IsConnected(MemberStatus status, MemberInfo member) =>
        !member.IsAnnounced && status.Away.All(away => away.Id != member.Id);

    private static Failure? CheckMajorityStarted(List<MemberInfo> voters, int size)
    {
        // An announced member has been registered, but has not started yet.
        var started = voters.Count(static voter => !voter.IsAnnounced);
        if (started > size / 2)
        {
            return null;
        }

        return Reject(TooFewStarted, $"only {started} of {size} voters would be started, which is not a majority");
    }

    private static Failure? CheckMajorityConnected(MemberStatus status, List<MemberInfo> voters, int size)
    {
        var connected = voters.Count(voter => IsConnected(status, voter));
        if (connected > size / 2)
        {
            return null;
        }

        return Reject(
            WouldLoseQuorum,
            $"only {connected} of {size} voters would be connected: bring the others back first, or remove them");
    }
}
