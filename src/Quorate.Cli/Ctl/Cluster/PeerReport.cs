using System.Globalization;
using Quorate.Cli.Terminal;
using Quorate.Client.Admin;
using Quorate.Server;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>The leader priorities and round-trip times in the output of <c>status</c>.</summary>
internal static class PeerReport
{
    /// <summary>Prints a row for each node that has peers, with a column for each peer.</summary>
    public static void PrintTable(ClientCall call, IEnumerable<NodeReport> nodes)
    {
        NodeStatus[] rows = [.. from node in nodes where node.Status is { Peers: not [] } select node.Status];
        if (rows is [])
        {
            return;
        }

        var names = rows.SelectMany(row => row.Peers, (_, peer) => peer.Name).Distinct().Order(StringComparer.Ordinal);
        TableColumn[] columns =
        [
            new("name"), new("priority") { IsNumber = true },
            .. names.Select(name => new TableColumn($"to {TablePrinter.Printable(name ?? "")}") { IsNumber = true }),
        ];
        call.Context.Out.WriteLine();
        call.Context.Out.WriteLine("leader priorities and round trips");
        call.Print(columns, [.. rows.Select(Row)]);

        TableRow Row(NodeStatus status) => new(
        [
            status.Me?.Name ?? "", $"{status.LeaderPriority}",
            .. names.Select(name => RoundTrip(status.Peers.FirstOrDefault(peer => peer.Name == name))),
        ]);
    }

    /// <summary>The fields for a node's line, each with a leading space.</summary>
    public static string Fields(NodeStatus status)
    {
        var times = string.Join(
            ',', from peer in status.Peers where peer.RoundTripMs is not null select $"{peer.Name}:{RoundTrip(peer)}");
        return (status.LeaderPriority > 0 ? $" priority={status.LeaderPriority}" : "")
            + (times is "" ? "" : $" round-trips={TablePrinter.Word(times)}");
    }

    private static string RoundTrip(PeerStatus? peer) =>
        peer?.RoundTripMs is { } ms ? $"{ms.ToString(ms < 10 ? "F1" : "F0", CultureInfo.InvariantCulture)}ms" : "";
}
