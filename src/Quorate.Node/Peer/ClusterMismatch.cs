using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Explains why two members that were meant to bootstrap together have different cluster ids. The handshake carries
/// neither the cluster token nor the member list. However, a member id is a hash of the token and the member's list
/// entry, so if both sides derive the same id for a member, their tokens are equal.
/// </summary>
internal static class ClusterMismatch
{
    private const string Fix =
        "Correct the flag and restart the misconfigured member; its data directory can be reused";

    /// <summary>
    /// Returns a message that explains why the cluster ids differ, or null if the bootstrap flags are not the likely
    /// cause.
    /// </summary>
    /// <param name="own">This member.</param>
    /// <param name="other">The peer, whose cluster id differs.</param>
    /// <param name="token">The token that this member was bootstrapped with; empty if it was not.</param>
    /// <param name="members">The members of this member's cluster.</param>
    /// <param name="formerId">See <see cref="PeerHub.FormerId"/>.</param>
    public static string? Explain(
        PeerHello own, PeerHello other, string token, IReadOnlyList<MemberInfo> members, NodeId formerId)
    {
        var otherFormerId = members.FirstOrDefault(member => member.Name == other.Name)?.Id ?? NodeId.None;
        var both = $"\"{own.Name}\" and \"{other.Name}\"";
        if (MemberList.HaveSameList(own.ClusterId, other.ClusterId))
        {
            // The cluster ids differ although the tokens and member lists match, so at least one member was restored
            // from a backup. The message must not simply advise restoring again: that would lose any writes accepted
            // since the first restore.

            // FirstStart means that a node is bootstrapping without data, so it is the one that was not restored.
            var isOwnNew = own.State == NodeState.FirstStart;
            var isOtherNew = other.State == NodeState.FirstStart;
            if (isOwnNew && !isOtherNew)
            {
                return NotRestored(own, formerId, other);
            }

            if (isOtherNew && !isOwnNew)
            {
                return NotRestored(other, otherFormerId, own);
            }

            return $"{both} were not restored from the same snapshot with the same flags. Check both with `quorate "
                + "status`. If the cluster that you want has a leader, replace the member that is outside it: "
                + $"{TypedCommand.SetDataAside}; then run `quorate member replace`. If it has never had a leader, "
                + "restore that member like the others";
        }

        var isSameToken = other.Expected == own.Member || members.Any(member => member.Id == other.Member)
            || other.Member == MemberList.IdOf(token, other.Name, other.PeerUrls);
        return (own.State, other.State) switch
        {
            (NodeState.FirstStart, NodeState.FirstStart) when isSameToken =>
                $"{both} were bootstrapped with the same token but different --initial-cluster lists. {Fix}. "
                + $"\"{own.Name}\" has {Format(members)}",
            (NodeState.FirstStart, NodeState.FirstStart) =>
                $"{both} were bootstrapped with different --initial-cluster-token values. {Fix}. "
                + $"\"{own.Name}\" has \"{token}\"",
            (NodeState.FirstStart, NodeState.Member) => AlreadyRunning(own, formerId, other, isSameToken),
            (NodeState.Member, NodeState.FirstStart) => AlreadyRunning(other, otherFormerId, own, isSameToken),
            _ => null,
        };
    }

    private static string NotRestored(PeerHello empty, NodeId formerId, PeerHello restored) =>
        $"\"{empty.Name}\" has no data, but \"{restored.Name}\" belongs to a cluster that was restored from a "
        + $"snapshot. Run {TypedCommand.QuoteReplace(formerId, empty.PeerUrls)} against \"{restored.Name}\". Only if "
        + $"that cluster has never had a leader, restore \"{empty.Name}\" like the others";

    private static string AlreadyRunning(PeerHello starting, NodeId formerId, PeerHello running, bool isSameToken) =>
        $"\"{starting.Name}\" is bootstrapping a new cluster, but \"{running.Name}\" already belongs to cluster "
        + $"{running.ClusterId:x32}. If \"{starting.Name}\" is a member that has lost its data, run "
        + $"{TypedCommand.QuoteReplace(formerId, starting.PeerUrls)} against \"{running.Name}\"; if it is a new "
        + $"one, run `{AddCommand(starting, running)}"
        + "`. If it is an original member that has "
        + $"never run, correct its {(isSameToken ? "" : "--initial-cluster-token or ")}--initial-cluster and restart "
        + "it";

    private static string Format(IReadOnlyList<MemberInfo> members) => string.Join(',', members
        .OrderBy(static member => member.Name, StringComparer.Ordinal)
        .SelectMany(static member => member.PeerUrls.Select(url => $"{member.Name}={url}")));

    private static string AddCommand(PeerHello starting, PeerHello running) =>
        TypedCommand.ForCluster(TypedCommand.AddToKnownCluster(starting.Name, starting.PeerUrls), running.ClusterId);
}
