using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client.Admin;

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
        new("size", 3) { IsNumber = true }, new("destination", 1) { MayBeCut = true },
    ];

    public static void PrintTable(ClientCall call, IEnumerable<NodeReport> nodes)
    {
        TableRow[] rows =
        [
            .. from node in nodes
               where node.Status?.Backup is not null
               select Row(node.Status!.Me?.Name ?? "", node.Status.Backup!),
        ];
        if (rows.Length > 0)
        {
            call.Context.Out.WriteLine();
            call.Context.Out.WriteLine("backups");
            call.Print(Columns, rows);
        }
    }

    /// <summary>Formats the backup state as <c>name=value</c> fields, to append to a node's status line.</summary>
    public static string Fields(BackupStatus? backup) => backup switch
    {
        null => "",
        { Latest: { } latest } =>
            $" backup={StateOf(backup)} last-backup={latest.TakenAt.UtcDateTime:s}Z backup-revision={latest.Revision}",
        _ => $" backup={StateOf(backup)} last-backup=none",
    };

    private static TableRow Row(string name, BackupStatus backup) => new(
        name, StateOf(backup),
        backup.Latest is null ? "none" : $"{SpanText.Rounded(TimeSpan.FromSeconds(backup.Latest.AgeSeconds))} ago",
        $"{backup.Latest?.Revision}", backup.Latest is null ? "" : SizeText.Of(backup.Latest.Bytes),
        backup.Destination ?? "")
    {
        Style = backup.IsFailing ? LineStyle.Bad : LineStyle.Plain,
    };

    private static string StateOf(BackupStatus backup) => backup switch
    {
        { Error: not null } => "failing",
        { Overdue: true } => "overdue",
        { Standby: true } => "standby",
        { Latest: null } => "pending",
        _ => "ok",
    };
}
