using Quorate.Raft;

namespace Quorate.Node;

/// <summary>What is known about a member that responds.</summary>
/// <param name="Id">The member.</param>
internal readonly record struct MemberFacts(NodeId Id)
{
    /// <summary>Whether it reports that it cannot store entries.</summary>
    public bool CannotStore { get; init; }

    /// <summary>What the leader has observed of its progress.</summary>
    public StallCause? Progress { get; init; }

    /// <summary>Whether it lacks an entry whose commit is overdue.</summary>
    public bool DelaysCommit { get; init; }

    /// <summary>The members that it has a connection to; null if that is unknown.</summary>
    public IReadOnlyList<NodeId>? Connected { get; init; }
}

/// <summary>
/// Whether a cluster can commit, and which members are at fault; see docs/raft/stalls.md. The leader computes it from
/// health reports, and <c>quorate status</c> from the members' responses.
/// </summary>
/// <param name="Stalls">The members at fault.</param>
/// <param name="Working">The members that count toward a quorum.</param>
/// <param name="BrokenLinks">The pairs of members that both run, but have no connection to each other.</param>
internal sealed record ClusterHealth(
    StallReport Stalls, IReadOnlyList<NodeId> Working, IReadOnlyList<(NodeId, NodeId)> BrokenLinks)
{
    public static ClusterHealth Of(ClusterConfig config, NodeId leader, IReadOnlyList<MemberFacts> members)
    {
        List<StalledMember> stalled = [];
        List<NodeId> working = [];
        foreach (var member in members)
        {
            var cause = member.CannotStore ? StallCause.Disk : member.Progress;
            if (cause is not null)
            {
                stalled.Add(new StalledMember(member.Id, cause.Value));
            }

            // A member that is slow, or cannot forward requests, still stores entries and so counts toward a quorum.
            if (cause is null or StallCause.Forwarding or StallCause.Slow)
            {
                working.Add(member.Id);
            }
        }

        var hasQuorum = ClusterVitals.IsQuorum(config, working.Contains);
        if (hasQuorum)
        {
            // A quorum stores entries, so an overdue commit means that some of its voters are slow.
            var voters = members.Where(one => working.Contains(one.Id) && config.IsVoter(one.Id));
            var slow = FindSlow([.. voters], leader).Except([.. stalled.Select(static one => one.Id)]);
            stalled.AddRange(slow.Select(static id => new StalledMember(id, StallCause.Slow)));
        }

        // A quorum that is missing only because members do not respond is no stall, so it is not reported here.
        var delaysQuorum = stalled.Exists(static one => one.Cause == StallCause.Slow);
        var hasStoppedMember = working.Count < members.Count;
        var blocksQuorum = delaysQuorum || (!hasQuorum && hasStoppedMember);
        return new(new StallReport(stalled, blocksQuorum), working, [.. FindBrokenLinks(members)]);
    }

    // If several followers lag and none keeps up, the leader's own link is what they have in common.
    private static IEnumerable<NodeId> FindSlow(List<MemberFacts> voters, NodeId leader)
    {
        var followers = voters.FindAll(voter => voter.Id != leader);
        return followers.Count > 1 && followers.TrueForAll(static follower => follower.DelaysCommit)
            ? [leader]
            : followers.Where(static follower => follower.DelaysCommit).Select(static follower => follower.Id);
    }

    private static IEnumerable<(NodeId, NodeId)> FindBrokenLinks(IReadOnlyList<MemberFacts> members) =>
        from one in members
        where one.Connected is not null
        from other in members
        where one.Id.CompareTo(other.Id) < 0
            && !one.Connected!.Contains(other.Id) && other.Connected?.Contains(one.Id) == false
        select (one.Id, other.Id);
}
