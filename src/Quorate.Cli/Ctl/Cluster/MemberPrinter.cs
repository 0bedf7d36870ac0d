using Quorate.Cli.Ctl.Printing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Prints members as a readable table or in etcdctl's formats.</summary>
internal static class MemberPrinter
{
    private static readonly TableColumn[] Columns =
    [
        new("name"), new("id"), new("state"), new("peers", 1), new("clients", 2), new("lag", 3) { IsNumber = true },
        new("contact", 4) { IsNumber = true }, new("percent", 5) { IsNumber = true },
    ];

    private static readonly string[] EtcdTitles = ["id", "status", "name", "peer addrs", "client addrs", "is learner"];

    /// <summary>Prints the list in the selected format.</summary>
    public static async Task PrintAsync(ClientCall call, MemberList list, CancellationToken cancellationToken)
    {
        var output = call.Context.Out;
        if (call.WantsJson)
        {
            output.WriteLine(await ClusterJson.MembersAsync(call, list, changed: null, cancellationToken));
        }
        else if (call.Form == OutputFormat.Fields)
        {
            var fields = await call.BeginFieldsAsync(list.Header, cancellationToken);
            foreach (var member in list.Members)
            {
                PrintFields(fields, member);
                output.WriteLine();
            }
        }
        else if (call.Form == OutputFormat.Table)
        {
            BoxedTable.Print(output, EtcdTitles, list.Members.Select(EtcdCells));
        }
        else if (call.WantsTable)
        {
            PrintTable(call, list);
        }
        else
        {
            foreach (var member in list.Members)
            {
                output.WriteLine(Line(member));
            }
        }
    }

    /// <summary>
    /// Confirms a change like etcdctl: <c>Member ID added to cluster ID</c>, or the member list in JSON.
    /// </summary>
    public static async Task PrintDoneAsync(
        ClientCall call, MemberChange response, string deed, CancellationToken cancellationToken)
    {
        if (call.WantsJson)
        {
            var list = await call.ListMembersAsync(cancellationToken);
            call.Context.Out.WriteLine(
                await ClusterJson.MembersAsync(call, list, response.Member, cancellationToken));
            return;
        }

        var node = await call.IdentifyAsync(response.Header.Endpoint, cancellationToken);
        call.Context.Out.WriteLine(
            $"Member {response.Member?.Id} {deed} cluster {node?.ClusterId ?? "unknown"}");
    }

    /// <summary>
    /// Formats a member as etcdctl does: ID, status, name, peer URLs, client URLs, and whether it is a learner.
    /// </summary>
    public static string Line(MemberDetails member) => TerminalText.Escape(string.Join(", ", EtcdCells(member)));

    private static string[] EtcdCells(MemberDetails member) =>
    [
        member.Id,
        member.Name.Length > 0 ? "started" : "unstarted",
        member.Name,
        string.Join(',', member.PeerUrls),
        string.Join(',', member.ClientUrls),
        GoUnits.Truth(member.IsLearner),
    ];

    private static void PrintFields(FieldPrinter fields, MemberDetails member)
    {
        fields.Print("ID", member.Number);
        fields.PrintText("Name", member.Name);
        member.PeerUrls.ToList().ForEach(url => fields.PrintText("PeerURL", url));
        member.ClientUrls.ToList().ForEach(url => fields.PrintText("ClientURL", url));
        fields.Print("IsLearner", GoUnits.Truth(member.IsLearner));
    }

    private static void PrintTable(ClientCall call, MemberList list)
    {
        call.Print(Columns, [.. list.Members.Select(Row)]);
        if (list.IsChanging)
        {
            call.Context.Out.WriteLine("a membership change is in progress");
        }
    }

    private static TableRow Row(MemberDetails member) => new(
        member.Name,
        member.Id,
        member.IsLeader ? "leader" : member.State,
        PeerUrls.ToAddresses(member.PeerUrls),
        PeerUrls.ToAddresses(member.ClientUrls),
        $"{member.LagEntries}",
        member.LastContactMs is { } milliseconds ? $"{milliseconds}ms" : "",
        $"{member.Percent}")
    {
        Style = member.IsLeader ? LineStyle.Good : LineStyle.Plain,
    };
}
