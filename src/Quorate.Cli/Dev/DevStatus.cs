using System.Globalization;
using Quorate.Client.Admin;

namespace Quorate.Cli.Dev;

/// <summary>The part of a node's state that <c>dev</c> shows.</summary>
internal sealed record DevStatus(string Role, ulong Term, ulong Commit, ulong Applied)
{
    /// <summary>
    /// The status of each follower. Empty if this node is not the leader, or if its status was read from metrics.
    /// </summary>
    public IReadOnlyList<FollowerStatus> Followers { get; init; } = [];

    public static DevStatus Of(NodeStatus status) =>
        new(status.Role, status.Term, status.Commit, status.Applied) { Followers = status.Followers };

    /// <summary>Reads the metrics, which need no credentials. Returns null while the node reports no term.</summary>
    public static DevStatus? OfMetrics(string page)
    {
        var lines = page.Split('\n');
        var role = Read("etcd_server_is_leader") == 1 ? "leader"
            : Read("etcd_server_is_learner") == 1 ? "learner"
            : Read("etcd_server_has_leader") == 1 ? "follower"
            : "no leader";
        return Read("quorate_raft_term") is { } term
            ? new(
                role, term, Read("etcd_server_proposals_committed_total") ?? 0,
                Read("etcd_server_proposals_applied_total") ?? 0)
            : null;

        ulong? Read(string name) =>
            Array.Find(lines, line => line.StartsWith($"{name} ", StringComparison.Ordinal)) is { } found
            && double.TryParse(found.AsSpan(name.Length), CultureInfo.InvariantCulture, out var value)
                ? (ulong)value
                : null;
    }
}
