using Quorate.Client.Admin;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Whether a cluster is healthy, and why not. <c>quorate status --check</c> and the dashboard both show it. It needs
/// only the members' responses to <c>GET /status</c>, so it also works with members of earlier releases.
/// </summary>
internal sealed class HealthVerdict
{
    /// <param name="nodes">The members and other endpoints that were asked.</param>
    /// <param name="quorums">One report for each cluster whose members are known.</param>
    /// <param name="listErrors">Why the members of the other clusters are not known.</param>
    /// <param name="now">The time that certificates are checked against.</param>
    public HealthVerdict(
        IReadOnlyList<NodeReport> nodes, IReadOnlyList<QuorumReport> quorums, IEnumerable<string> listErrors,
        DateTimeOffset now)
    {
        Problems =
        [
            .. FindOutages(nodes, quorums),
            .. FindSeparateClusters(nodes),
            .. FindDifferentBackupKeys(nodes),
            .. FindMissingBackupChanges(nodes),
            .. from quorum in quorums
               where quorum.HasQuorum && quorum.IsDegraded
               select new ClusterProblem(
                   quorum.Down is [] ? ProblemKind.MemberStalled : ProblemKind.MemberDown, quorum.Verdict),
            .. from pair in quorums.SelectMany(quorum => quorum.BrokenLinks)
               select new ClusterProblem(
                   ProblemKind.LinkBroken,
                   $"{pair} cannot reach each other; check the routes and firewalls between their peer ports."),
            .. listErrors.Select(static error => new ClusterProblem(ProblemKind.NoStatus, error)),
            .. nodes.SelectMany(node => FindProblems(node, now)),
        ];
    }

    /// <summary>The problems, starting with those that stop writes.</summary>
    public IReadOnlyList<ClusterProblem> Problems { get; }

    /// <summary>The severity of the worst problem; null if there is none.</summary>
    public Severity? Severity => Problems.Max(static problem => (Severity?)problem.Kind.Severity);

    /// <summary>The verdict in one word.</summary>
    public string Word => Severity is { } severity ? WordOf(severity) : "healthy";

    public static string WordOf(Severity severity) => $"{severity}".ToLowerInvariant();

    private static IEnumerable<ClusterProblem> FindOutages(
        IReadOnlyList<NodeReport> nodes, IReadOnlyList<QuorumReport> quorums)
    {
        NodeStatus[] following =
        [
            .. nodes.Select(node => node.Status).OfType<NodeStatus>()
                .Where(status => status is { IsRemoved: false, IdentityConflict: false, Leader.Name: [_, ..] }),
        ];
        foreach (var quorum in quorums.Where(quorum => !quorum.HasQuorum))
        {
            var kind = quorum.State switch
            {
                "stalled" => ProblemKind.QuorumStalled,
                "lost" => ProblemKind.QuorumLost,
                _ => ProblemKind.NoLeader,
            };
            yield return new(kind, quorum.Verdict);
        }

        if (quorums is [] && following is [])
        {
            yield return new(ProblemKind.NoLeader, "No endpoint reports a leader.");
        }

        // Use the most up-to-date member, because one that has stopped applying entries may show a cleared alarm.
        if (following.MaxBy(status => status.Applied)?.Alarms.Contains("NOSPACE") == true)
        {
            yield return new(
                ProblemKind.NoSpace,
                "NOSPACE alarm: puts are rejected. See docs/troubleshooting/troubleshooting.md#puts-are-rejected.");
        }

        if (following is not [] && following.All(static status => status.NoSpace || status.Corrupt))
        {
            yield return new(ProblemKind.NoWritableMember, "Too many members have a full disk or corrupt data.");
        }
    }

    // Each cluster may be healthy by itself, but a client of these endpoints sees different data at each.
    private static IEnumerable<ClusterProblem> FindSeparateClusters(IReadOnlyList<NodeReport> nodes)
    {
        string[] clusters =
        [
            .. from node in nodes
               where node is { IsGiven: true, Status: { IsUnconfigured: false, ClusterId: not null } }
               group node.Endpoint by node.Status!.ClusterId into cluster
               select $"{string.Join(", ", cluster)} (cluster {cluster.Key})",
        ];
        if (clusters.Length > 1)
        {
            yield return new(
                ProblemKind.SeparateClusters,
                $"The endpoints belong to {clusters.Length} separate clusters, which do not share data: "
                + $"{string.Join("; ", clusters)}. Check each cluster by itself. If they should be one, see "
                + "docs/operations/members.md#separate-clusters.");
        }
    }

    // The leader's key decides who can read a backup.
    private static IEnumerable<ClusterProblem> FindDifferentBackupKeys(IReadOnlyList<NodeReport> nodes)
    {
        string[] keys =
        [
            .. from node in nodes
               where node.Status?.Backup is not null
               orderby node.Name
               group node.Name by node.Status!.Backup!.KeyId ?? "no key" into key
               select $"{key.Key} on {string.Join(", ", key)}",
        ];
        if (keys.Length > 1)
        {
            yield return new(
                ProblemKind.BackupKeysDiffer,
                $"The members have different backup keys: {string.Join("; ", keys)}. "
                + "Give them all the same --backup-key-file.");
        }
    }

    // Finds members that would stop the continuous backup to S3 by becoming the leader.
    private static IEnumerable<ClusterProblem> FindMissingBackupChanges(IReadOnlyList<NodeReport> nodes)
    {
        var shared = nodes.Where(static node => BackupUrl.IsUrl(node.Status?.Backup?.Destination)).ToList();
        string[] without = [.. from node in shared where node.Status!.Backup!.Changes is null select node.Name];
        if (without.Length > 0 && without.Length < shared.Count)
        {
            yield return new(
                ProblemKind.BackupChangesDiffer,
                $"No changes are backed up while {string.Join(" or ", without.Order())} leads. "
                + "Give all members the same --backup-changes-interval.");
        }
    }

    private static IEnumerable<ClusterProblem> FindProblems(NodeReport node, DateTimeOffset now)
    {
        var name = node.Name is "" ? node.Endpoint : node.Name;
        if (node.HasFailed)
        {
            return [new(ProblemKind.NoStatus, DescribeFailure(node), name)];
        }

        return node.Status is null ? [] : MemberChecks.Find(node.Status, name, now);
    }

    // Adding a voter beside a dead one raises the quorum, so one more failure would still stop the cluster.
    private static string DescribeFailure(NodeReport node) =>
        node is { Quorum.HasQuorum: true, Member.IsLearner: false, IsAliveIndirectly: false, IsUnstarted: false }
            ? $"{node.Fault!.Message.TrimEnd('.')}. If its data is lost, use `quorate member replace`, or run "
                + $"`{TypedCommand.Remove(node.Member.Id)}` before a replacement joins under a new name"
            : node.Fault!.Message;
}
