using System.Text.Json;
using Quorate.Client;
using Quorate.Client.Admin;
using Quorate.Server.Api.Http;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// Computes the <see cref="HealthVerdict"/> that <c>quorate status --check</c> would reach from this member, and words
/// it for the dashboard.
/// </summary>
internal static class DashboardHealth
{
    /// <param name="own">This member's status.</param>
    /// <param name="members">All members.</param>
    /// <param name="reports">The responses of the other members, by id.</param>
    /// <param name="now">The current time.</param>
    public static VerdictJson Of(
        StatusJson own, IEnumerable<MemberJson> members, IReadOnlyDictionary<string, ReportJson> reports,
        DateTimeOffset now)
    {
        var self = Read(JsonSerializer.SerializeToElement(own, AdminJson.Default.StatusJson))!;
        var statuses = reports.ToDictionary(static one => one.Key, static one => Read(one.Value.Status));
        statuses[self.MemberId!] = self;
        var leader = statuses.Values.Where(static one => one?.Role == "leader").MaxBy(static one => one!.Term);
        var isMember = self is { IsUnconfigured: false, IsRemoved: false, IdentityConflict: false };
        NodeReport[] nodes =
        [
            .. from member in isMember ? members : []
               let error = reports.GetValueOrDefault(member.Id)?.Error
               select ReportOf(member, statuses.GetValueOrDefault(member.Id), error),
        ];
        return Describe(self, [.. nodes.Select(ConfirmAlive)], own.Explanations, now);

        // The leader knows best which members respond. Without it, an open connection has to be enough.
        NodeReport ConfirmAlive(NodeReport node)
        {
            var contactMs = leader?.Followers.FirstOrDefault(one => one.Name == node.Name)?.LastContactMs;
            var isAlive = node.Status is null && reports.GetValueOrDefault(node.Member!.Id)?.Linked == true
                && (leader is null || contactMs < 2 * leader.ElectionMs);
            return node with { IsAliveIndirectly = isAlive, IsLeaderIndirectly = isAlive && node.Member!.IsLeader };
        }
    }

    private static NodeReport ReportOf(MemberJson member, NodeStatus? status, string? error)
    {
        var fault = status is null
            ? new QuorateException(QuorateErrorReason.Unreachable, error ?? "it has not responded yet")
            : null;
        return new NodeReport(Endpoint: "", status, fault)
        {
            Member = new() { Name = member.Name, Id = member.Id, State = member.State, IsLeader = member.Leader },
        };
    }

    // There are no members if this node is in no cluster.
    private static VerdictJson Describe(
        NodeStatus self, NodeReport[] members, IEnumerable<ClusterProblem> explanations, DateTimeOffset now)
    {
        var quorum = members is [] ? null : new QuorumReport(members);
        NodeReport[] nodes = quorum is null
            ? [new(self.Me?.Name ?? "", self, Fault: null)]
            : [.. members.Select(member => member with { Quorum = quorum })];
        var verdict = new HealthVerdict(nodes, quorum is null ? [] : [quorum], listErrors: [], now);
        var (label, summary) = DescribeNode(self) ?? DescribeCluster(verdict, quorum);

        // This member's own explanation replaces the general text. One without a problem is only a notice.
        ClusterProblem[] own = [.. explanations];
        var general = verdict.Problems.Where(problem => !own.Any(one => IsSame(one, problem)));
        return new(verdict.Word, label, summary, quorum?.Down ?? [], [.. general.Concat(own).Select(ToJson)]);

        ProblemJson ToJson(ClusterProblem problem)
        {
            var severity = verdict.Problems.Any(one => IsSame(one, problem)) ? problem.Kind.Severity : Severity.Notice;
            return new(problem.Kind.Code, HealthVerdict.WordOf(severity), problem.Member, problem.Text);
        }

        static bool IsSame(ClusterProblem one, ClusterProblem other) =>
            one.Kind == other.Kind && one.Member == other.Member;
    }

    private static NodeStatus? Read(JsonElement? status)
    {
        try
        {
            return status?.Deserialize(AdminJson.Default.NodeStatus);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // If this node is no working member, that matters more to its page than the state of the others.
    private static (string Label, string Summary)? DescribeNode(NodeStatus self) => self switch
    {
        { IsRemoved: true } => ("Removed", "this node is no longer a member of its cluster"),
        { NodeState: "went_back" } => ("Outdated", "this node runs on an old copy of its data"),
        { IdentityConflict: true } => ("Conflict", "this node runs on a copied or wiped data directory"),
        { IsUnconfigured: true } => ("Unconfigured", "this node is waiting to be added to a cluster"),
        { NodeState: "first_start" or "starting" } => ("Starting", "the cluster has not formed yet"),
        _ => null,
    };

    private static (string Label, string Summary) DescribeCluster(HealthVerdict verdict, QuorumReport? quorum)
    {
        var (up, voters, needed) = (quorum?.Up ?? 0, quorum?.Voters ?? 0, quorum?.Needed ?? 0);
        var tolerance = (up - needed) switch
        {
            <= 0 => "tolerates no failures",
            1 => "tolerates 1 failure",
            var spare => $"tolerates {spare} failures",
        };
        if (verdict.Problems is not [{ Kind: var first }, ..])
        {
            return ("Healthy", tolerance);
        }

        var isCorrupt = verdict.Problems.Any(static problem => problem.Kind == ProblemKind.Corrupt);
        return first == ProblemKind.QuorumLost ? ("No quorum", $"{up} of {voters} voters reachable, {needed} needed")
            : first == ProblemKind.QuorumStalled ? ("Stalled", "a quorum does not store new entries in time")
            : isCorrupt ? ("Alarm", "data corruption was detected")
            : first == ProblemKind.NoLeader ? ("No leader", "writes wait until an election succeeds")
            : first.Severity == Severity.Unwritable ? ("Alarm", "out of space, so puts are rejected")
            : ("Degraded", $"{DescribeCause(verdict.Problems.Count, quorum)}; {tolerance}");
    }

    private static string DescribeCause(int problems, QuorumReport? quorum) => quorum switch
    {
        { Down: [var only] } => $"{only} is unreachable",
        { Down: [_, ..] down } => $"{down.Count} members are unreachable",
        { Stalled: [var only] } => $"{only.Name} is stalled",
        { Stalled: [_, ..] stalled } => $"{stalled.Count} members are stalled",
        _ => problems == 1 ? "1 problem needs attention" : $"{problems} problems need attention",
    };
}
