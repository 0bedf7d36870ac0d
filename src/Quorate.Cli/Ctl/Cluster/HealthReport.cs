using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client.Admin;
using Quorate.Node;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>
/// The result of <c>status --check</c>. It uses the same thresholds as deploy/monitoring/alerts.yaml.
/// </summary>
internal sealed class HealthReport
{
    private const double NearlyFull = 0.8;
    private const long AmpleDiskBytes = 5L << 30;
    private static readonly TimeSpan CertificateNotice = TimeSpan.FromDays(7);

    private readonly string _health;
    private readonly string[] _problems;

    public HealthReport(ClusterSurvey survey, DateTimeOffset now)
    {
        string[] outages = [.. FindOutages(survey)];
        _problems =
        [
            .. outages,
            .. FindSeparateClusters(survey),
            .. BackupReport.FindDifferentKeys(survey.Nodes),
            .. BackupReport.FindMissingChanges(survey.Nodes),
            .. from quorum in survey.Quorums where quorum.HasQuorum && quorum.IsDegraded select quorum.Verdict,
            .. from pair in survey.Quorums.SelectMany(quorum => quorum.BrokenLinks)
               select $"{pair} cannot reach each other; check the routes and firewalls between their peer ports.",
            .. survey.ListFaults.Select(fault => fault.Message),
            .. from node in survey.Nodes
               from problem in node.HasFailed ? [DescribeFailure(node)] : FindProblems(node.Status, now)
               select $"{(node.Name is "" ? node.Endpoint : node.Name)}: {problem}",
        ];
        (_health, ExitCode) = outages is not [] ? ("unwritable", ExitCodes.NoQuorum)
            : _problems is not [] ? ("degraded", ExitCodes.Error)
            : ("healthy", ExitCodes.Ok);
    }

    public int ExitCode { get; }

    public void Print(ClientCall call) => call.Context.Out.WriteLine(call.WantsJson
        ? EtcdJson.Object(json =>
        {
            json.WriteString("health", _health);
            EtcdJson.WriteTexts(json, "problems", _problems);
        })
        : string.Join(call.Context.Out.NewLine, _problems.Select(TerminalText.Escape).Prepend(_health)));

    private static IEnumerable<string> FindOutages(ClusterSurvey survey)
    {
        NodeStatus[] following =
        [
            .. survey.Nodes.Select(node => node.Status).OfType<NodeStatus>()
                .Where(status => status is { IsRemoved: false, IdentityConflict: false, Leader.Name: [_, ..] }),
        ];
        foreach (var quorum in survey.Quorums.Where(quorum => !quorum.HasQuorum))
        {
            yield return quorum.Verdict;
        }

        if (survey.Quorums is [] && following is [])
        {
            yield return "No endpoint reports a leader.";
        }

        // Use the most up-to-date member, because one that has stopped applying entries may show a cleared alarm.
        if (following.MaxBy(status => status.Applied)?.Alarms.Contains("NOSPACE") == true)
        {
            yield return "NOSPACE alarm: puts are rejected. "
                + "See docs/troubleshooting/troubleshooting.md#puts-are-rejected.";
        }

        if (following is not [] && following.All(static status => status.NoSpace || status.Corrupt))
        {
            yield return "Too many members have a full disk or corrupt data.";
        }
    }

    // Each cluster may be healthy by itself, but a client of these endpoints sees different data at each.
    private static IEnumerable<string> FindSeparateClusters(ClusterSurvey survey)
    {
        string[] clusters =
        [
            .. from node in survey.Nodes
               where node is { IsGiven: true, Status: { IsUnconfigured: false, ClusterId: not null } }
               group node.Endpoint by node.Status!.ClusterId into cluster
               select $"{string.Join(", ", cluster)} (cluster {cluster.Key})",
        ];
        if (clusters.Length > 1)
        {
            yield return $"The endpoints belong to {clusters.Length} separate clusters, which do not share data: "
                + $"{string.Join("; ", clusters)}. Check each cluster by itself. If they should be one, see "
                + "docs/operations/members.md#separate-clusters.";
        }
    }

    // Adding a voter beside a dead one raises the quorum, so one more failure would still stop the cluster.
    private static string DescribeFailure(NodeReport node) =>
        node is { Quorum.HasQuorum: true, Member.IsLearner: false, IsAliveIndirectly: false, IsUnstarted: false }
            ? $"{node.Fault!.Message.TrimEnd('.')}. If its data is lost, use `quorate member replace`, or run "
                + $"`{TypedCommand.Remove(node.Member.Id)}` before a replacement joins under a new name"
            : node.Fault!.Message;

    private static IEnumerable<string> FindProblems(NodeStatus? status, DateTimeOffset now)
    {
        if (status is null)
        {
            return [];
        }

        var quota = (double)(status.StateBytes - status.FreeableBytes) / status.QuotaBytes;
        var memory = (double?)status.StoreMemoryBytes / status.StoreMemoryLimitBytes;
        var headroom = status.DiskHeadroomBytes ?? long.MaxValue;
        (bool Applies, string Text)[] checks =
        [
            (status.Trouble is [_, ..], status.Trouble ?? ""),
            (status.Alarms.Contains("CORRUPT"), "the CORRUPT alarm is raised; run `quorate alarm list`"),
            (status.Damaged is not null, "damaged files were found since startup; check the disk"),
            (status.WalGap is not null, status.WalGap ?? ""),
            (status.NoSpace, "the disk is full"),
            (status.PutsStalled, "puts are waiting for a checkpoint that is not finishing; check the disk"),
            (status.Backup?.IsFailing == true, "backups are failing or overdue; run `quorate status` for the cause"),
            (status.AuditFailing, "the audit log is losing events; run `quorate status` for the cause"),
            (quota > NearlyFull, $"the store uses {quota * 100:F0}% of its quota"),
            (memory > NearlyFull, $"the store uses {memory * 100:F0}% of the memory at which puts are rejected"),
            (headroom < AmpleDiskBytes && headroom < (1 - NearlyFull) * status.DiskSizeBytes,
                $"the disk has {headroom >> 20} MiB left above its reserve"),
            .. status.Certificates.Select(file =>
                (file.NotAfter - now < CertificateNotice, $"--{file.Flag} is valid only until {file.NotAfter:u}")),
        ];
        return from check in checks where check.Applies select check.Text;
    }
}
