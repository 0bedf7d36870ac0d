using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Client.Admin;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Prints the result of <c>status</c> as tables, as lines for scripts, or as JSON.</summary>
internal sealed class StatusPrinter(ClientCall call, ClusterSurvey survey)
{
    private static readonly CultureInfo Plain = CultureInfo.InvariantCulture;

    private static readonly TableColumn[] Columns =
    [
        new("endpoint"), new("name"), new("role"), new("leader", 1), new("term", 2) { IsNumber = true },
        new("commit", 4) { IsNumber = true }, new("applied", 3) { IsNumber = true },
        new("revision", 5) { IsNumber = true }, new("size", 6) { IsNumber = true },
        new("version", 7), new("id", 8), new("cluster", 9), new("quota", 10) { IsNumber = true },
    ];

    private static readonly TableColumn[] FollowerColumns =
    [
        new("name"), new("address"), new("state"), new("match", 3) { IsNumber = true },
        new("lag", 1) { IsNumber = true }, new("contact", 2) { IsNumber = true },
    ];

    private static readonly TableColumn[] CertificateColumns =
        [new("name"), new("flag"), new("expires"), new("subject", 1) { MayBeCut = true }];

    // When output is redirected, explanatory notes go to standard error so that standard output stays easy to parse.
    private TextWriter Notes => call.Context.OutputIsTerminal ? call.Context.Out : call.Context.Error;

    public void Print()
    {
        if (call.WantsJson)
        {
            call.Context.Out.WriteLine(ClusterJson.Status(survey.Nodes));
        }
        else
        {
            (call.WantsTable ? PrintTables : (Action)PrintLines)();
            foreach (var node in survey.Nodes)
            {
                foreach (var note in NotesOn(node))
                {
                    var who = node.Status is null ? node.Name : node.Endpoint;
                    Notes.WriteLine(TerminalText.Escape($"{who}: {call.Context.ToCopy(note)}"));
                }
            }
        }

        CommandError.PrintAll(call.Context, [.. Faults(), .. survey.ListFaults]);
    }

    private IEnumerable<QuorateException> Faults()
    {
        var advice = survey.Nodes.All(node => node.Fault?.Reason == QuorateErrorReason.Unreachable)
            ? RejectionAdvice.NoNode
            : "";
        return survey.Nodes.Where(node => node.HasFailed).Select((node, i) => node.Fault!.WithMessage(
            (node.Member is null ? "" : $"{node.Name}: ") + node.Fault!.Message
            + (i == survey.Nodes.Count - 1 ? advice : "")));
    }

    private void PrintTables()
    {
        var output = call.Context.Out;
        call.Print(Columns, [.. survey.Nodes.Select(Row)]);
        foreach (var status in survey.Nodes.Select(node => node.Status))
        {
            if (status is not null && status.Followers.Any(follower => follower.State is not null))
            {
                output.WriteLine();
                output.WriteLine($"followers of {TablePrinter.Printable(status.Me?.Name ?? "")}");
                call.Print(FollowerColumns, [.. status.Followers.Select(FollowerRow)]);
            }
        }

        PeerReport.PrintTable(call, survey.Nodes);
        TableRow[] certificates =
        [
            .. from node in survey.Nodes
               from file in node.Status?.Certificates ?? []
               select new TableRow(node.Status!.Me?.Name ?? "", file.Flag ?? "", Date(file), file.Subject ?? ""),
        ];
        if (certificates.Length > 0)
        {
            output.WriteLine();
            output.WriteLine("certificates");
            call.Print(CertificateColumns, certificates);
        }

        BackupReport.PrintTable(call, survey.Nodes);
        UpgradeReport.Print(output, survey.Nodes);
        foreach (var quorum in survey.Quorums)
        {
            var style = quorum is { HasQuorum: true, IsDegraded: false } ? LineStyle.Good : LineStyle.Bad;
            output.WriteLine();
            output.WriteLine(new ScreenLine(TerminalText.Escape(quorum.Verdict), style).Painted(call.Context.HasColor));
        }
    }

    private void PrintLines()
    {
        foreach (var node in survey.Nodes)
        {
            call.Context.Out.WriteLine(Line(node));
        }

        foreach (var quorum in survey.Quorums)
        {
            var down = quorum.Down.Count > 0 ? $" down={Word(string.Join(',', quorum.Down))}" : "";
            var stalled = string.Join(',', quorum.Stalled.Select(one => one.Name));
            call.Context.Out.WriteLine(
                $"cluster quorum={quorum.State} voters={quorum.Voters} up={quorum.Up}{down}"
                + (stalled is "" ? "" : $" stalled={Word(stalled)}"));
            if (quorum is not { HasQuorum: true, IsDegraded: false })
            {
                Notes.WriteLine(TerminalText.Escape(quorum.Verdict));
            }
        }
    }

    private static IEnumerable<string> NotesOn(NodeReport node)
    {
        if (node is { IsAliveIndirectly: true, HasFailed: false })
        {
            yield return $"running, but not reachable from here ({node.Fault!.Message})";
        }

        if (node.Status?.Trouble is { Length: > 0 } trouble)
        {
            yield return trouble;
        }

        foreach (var warning in node.Status?.Warnings ?? [])
        {
            yield return $"warning: {warning}";
        }

        if (node.Status?.Alarms.Contains("CORRUPT") == true)
        {
            yield return "CORRUPT alarm: a member's data is corrupt; run `quorate alarm list` to see which";
        }

        if (node.Status?.Alarms.Contains("NOSPACE") == true)
        {
            _ = ExpectedCluster.TryParse(node.Status.ClusterId, out var cluster);
            yield return "NOSPACE alarm: puts are rejected; delete keys and compact, then run "
                + $"`{TypedCommand.ForCluster(TypedCommand.DisarmAlarms, cluster)}`";
        }

        if (node.Status?.Damaged is { } damaged)
        {
            yield return $"set aside {Plural.Of(damaged.Files, "damaged file")} (latest: {damaged.Latest}) and is "
                + "still running; check its disk";
        }
    }

    private static string Absence(NodeReport node, string failed) =>
        node.HasFailed ? failed : node.IsUnstarted ? "unstarted" : "unreachable";

    private static TableRow FollowerRow(FollowerStatus follower) => new(
        follower.Name ?? "", follower.Address ?? "", follower.State ?? "", $"{follower.Match}", $"{follower.Lag}",
        follower.LastContactMs is { } milliseconds ? $"{milliseconds}ms" : "never");

    private static TableRow Row(NodeReport report) => report.Status is { } status
        ? new TableRow(
            report.Endpoint, status.Me?.Name ?? "", status.Role, status.Leader?.Name ?? "", $"{status.Term}",
            $"{status.Commit}", $"{status.Applied}", $"{status.Revision}", SizeText.Of(status.StateBytes),
            status.Version ?? "", status.MemberId ?? "", status.ClusterId ?? "",
            status.QuotaBytes is { } quota ? SizeText.Of(quota) : "none")
        {
            Style = status.Role == "leader" ? LineStyle.Good : LineStyle.Plain,
        }
        : new TableRow(
            report.Endpoint, report.Name, Absence(report, "no-answer"), "", "", "", "", "", "", "",
            report.Member?.Id ?? "", "", "")
        {
            Style = report.HasFailed ? LineStyle.Bad : LineStyle.Dim,
        };

    // The endpoint, then one name=value word for each field.
    private string Line(NodeReport node) => node.Status is not { } status
        ? $"{Word(node.Endpoint)} {Absence(node, "error")}{(node.Member is null ? "" : $" name={Word(node.Name)}")}"
        : $"{node.Endpoint} name={Word(status.Me?.Name)} role={Word(status.Role)} leader={Word(status.Leader?.Name)}"
            + $" term={status.Term} commit={status.Commit} applied={status.Applied} revision={status.Revision}"
            + $" version={Word(status.Version)} id={Word(status.MemberId)} cluster={Word(status.ClusterId)}"
            + $" size={status.StateBytes} quota={status.QuotaBytes?.ToString(Plain) ?? "none"}"
            + $" compacted={status.CompactRevision}"
            + UpgradeReport.Fields(status, survey.Nodes)
            + PeerReport.Fields(status)
            + (status.Alarms.Count > 0 ? $" alarms={Word(string.Join(',', status.Alarms))}" : "")
            + (status.Damaged is { } damaged ? $" damaged={damaged.Files}" : "")
            + (status.Certificates.MinBy(file => file.NotAfter) is { } first ? $" cert-expires={Date(first)}" : "")
            + BackupReport.Fields(status.Backup)
            + (status.IsUnconfigured || status.IsRemoved ? $" state={status.NodeState}" : "")
            + (status.WaitingFor.Count > 0 ? $" waiting-for={Word(string.Join(',', status.WaitingFor))}" : "");

    private static string Date(CertificateStatus file) => $"{file.NotAfter.UtcDateTime.ToString("s", Plain)}Z";

    private static string Word(string? text) => TablePrinter.Word(text);
}
