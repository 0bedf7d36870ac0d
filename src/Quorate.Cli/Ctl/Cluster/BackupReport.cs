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
        new("size", 3) { IsNumber = true },
    ];

    private static readonly TableColumn Destination = new("destination", 1) { MayBeCut = true };

    public static void PrintTable(ClientCall call, IEnumerable<NodeReport> nodes)
    {
        NodeStatus[] scheduled = [.. from node in nodes where node.Status?.Backup is not null select node.Status];
        if (scheduled.Length == 0)
        {
            return;
        }

        var showsKeys = scheduled.Any(static status => status.Backup!.KeyId is not null);
        TableColumn[] columns = showsKeys ? [.. Columns, new("key"), Destination] : [.. Columns, Destination];
        TableRow[] rows = [.. scheduled.Select(status => Row(status.Me?.Name ?? "", status.Backup!, showsKeys))];
        call.Context.Out.WriteLine();
        call.Context.Out.WriteLine("backups");
        call.Print(columns, rows);
    }

    /// <summary>Reports members whose keys differ, because the leader's key decides who can read a backup.</summary>
    public static IEnumerable<string> FindDifferentKeys(IEnumerable<NodeReport> nodes)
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
            yield return $"The members have different backup keys: {string.Join("; ", keys)}. "
                + "Give them all the same --backup-key-file.";
        }
    }

    /// <summary>Formats the backup state as <c>name=value</c> fields, to append to a node's status line.</summary>
    public static string Fields(BackupStatus? backup) => backup is null
        ? ""
        : $" backup={StateOf(backup)} {LatestFields(backup.Latest)}"
            + (backup.KeyId is null ? "" : $" backup-key={backup.KeyId}");

    private static string LatestFields(BackupDetails? latest) => latest is null
        ? "last-backup=none"
        : $"last-backup={latest.TakenAt.UtcDateTime:s}Z backup-revision={latest.Revision}";

    private static TableRow Row(string name, BackupStatus backup, bool showsKey)
    {
        var latest = backup.Latest;
        var age = latest is null ? "none" : $"{SpanText.Rounded(TimeSpan.FromSeconds(latest.AgeSeconds))} ago";
        var size = latest is null ? "" : SizeText.Of(latest.Bytes);
        string[] key = showsKey ? [backup.KeyId ?? "none"] : [];
        return new([name, StateOf(backup), age, $"{latest?.Revision}", size, .. key, backup.Destination ?? ""])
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
