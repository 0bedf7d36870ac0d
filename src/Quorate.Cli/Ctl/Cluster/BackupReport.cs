using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client.Admin;
using Quorate.Server;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>
/// Formats the state of scheduled backups for <c>quorate status</c>. It omits why a backup failed, because the node's
/// warnings show that.
/// </summary>
internal static class BackupReport
{
    private static readonly TableColumn[] Columns =
    [
        new("name"), new("state"), new("last-good"), new("revision", 2) { IsNumber = true },
        new("size", 3) { IsNumber = true },
    ];

    private static readonly TableColumn Destination = new("destination", 1) { MayBeCut = true };

    // These appear if any member uses the feature.
    private static readonly (string Name, Func<BackupStatus, bool> IsUsed, Func<NodeStatus, string> Text)[]
        OptionalColumns =
    [
        ("would-lose", static backup => backup.Changes is not null, DescribeLoss),
        ("key", static backup => backup.KeyId is not null, static status => status.Backup!.KeyId ?? "none"),
    ];

    public static void PrintTable(ClientCall call, IEnumerable<NodeReport> nodes)
    {
        NodeStatus[] scheduled = [.. from node in nodes where node.Status?.Backup is not null select node.Status];
        if (scheduled.Length == 0)
        {
            return;
        }

        var optional = OptionalColumns.Where(column => scheduled.Any(status => column.IsUsed(status.Backup!))).ToList();
        TableColumn[] columns = [.. Columns, .. optional.Select(static one => new TableColumn(one.Name)), Destination];
        TableRow[] rows = [.. scheduled.Select(status => Row(status, optional.Select(one => one.Text(status))))];
        call.Context.Out.WriteLine();
        call.Context.Out.WriteLine("backups");
        call.Print(columns, rows);
    }

    /// <summary>Formats the backup state as <c>name=value</c> fields, to append to a node's status line.</summary>
    public static string Fields(BackupStatus? backup) => backup is null
        ? ""
        : $" backup={StateOf(backup)} {LatestFields(backup.Latest)}"
            + (backup.KeyId is null ? "" : $" backup-key={backup.KeyId}")
            + (backup.Changes is { Revision: { } revision, AgeSeconds: var seconds }
                ? $" changes-revision={revision} would-lose={seconds}s"
                : "");

    private static string DescribeLoss(NodeStatus status) => status.Backup!.Changes switch
    {
        null => "no changes saved",
        { Revision: { } revision, AgeSeconds: { } seconds } =>
            $"{SpanText.Rounded(TimeSpan.FromSeconds(seconds))}, after revision {revision}",
        _ => "",
    };

    private static string LatestFields(BackupDetails? latest) => latest is null
        ? "last-backup=none"
        : $"last-backup={latest.TakenAt.UtcDateTime:s}Z backup-revision={latest.Revision}";

    private static TableRow Row(NodeStatus status, IEnumerable<string> optional)
    {
        var backup = status.Backup!;
        var latest = backup.Latest;
        var age = latest is null ? "none" : $"{SpanText.Rounded(TimeSpan.FromSeconds(latest.AgeSeconds))} ago";
        var size = latest is null ? "" : SizeText.Of(latest.Bytes);
        string[] cells = [status.Me?.Name ?? "", StateOf(backup), age, $"{latest?.Revision}", size];
        return new([.. cells, .. optional, backup.Destination ?? ""])
        {
            Style = backup.IsFailing ? LineStyle.Bad : LineStyle.Plain,
        };
    }

    private static string StateOf(BackupStatus backup) => backup switch
    {
        { Error: not null } => "failing",
        { Overdue: true } => "overdue",
        { Standby: true } => "standby",
        { Latest: null } => "pending",
        _ => "ok",
    };
}
