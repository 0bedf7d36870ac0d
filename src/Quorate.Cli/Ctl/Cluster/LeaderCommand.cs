using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary><c>quorate leader ...</c> and etcdctl's <c>move-leader</c>: show or change the leader.</summary>
internal static class LeaderCommand
{
    private static readonly TableColumn[] Columns =
        [new("name"), new("id"), new("term", 2) { IsNumber = true }, new("peers", 1), new("clients", 3)];

    public static Command Create(CliContext context)
    {
        var options = new ClientOptions(context);
        var command = new Command("leader", "Show the leader, or transfer leadership.")
        {
            CreateTransfer(context), CreateStepDown(context),
        };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (_, call, cancellationToken) =>
        {
            var response = await call.GetLeaderAsync(cancellationToken);
            await PrintAsync(call, response, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    /// <summary><c>quorate move-leader ID</c>, as in etcdctl.</summary>
    public static Command CreateMove(CliContext context)
    {
        var (named, options) = (MemberCommand.Named("ID"), new ClientOptions(context));
        var command = new Command("move-leader", "Transfer leadership to a member, with etcdctl's output.") { named };
        return WithTransfer(command, named, options, context, static member => member.Id);
    }

    private static Command CreateTransfer(CliContext context)
    {
        var (named, options) = (MemberCommand.Named(), new ClientOptions(context));
        var command = new Command("transfer", "Transfer leadership to a member.") { named };
        return WithTransfer(command, named, options, context, static member => member.DisplayName);
    }

    private static Command CreateStepDown(CliContext context)
    {
        var options = new ClientOptions(context);
        var command = new Command("step-down", "Transfer leadership to the most up-to-date voter.");
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (_, call, cancellationToken) =>
        {
            var before = (await call.GetLeaderAsync(cancellationToken)).Leader;
            var response = await call.ChangeLeaderAsync(
                admin => admin.StepDownAsync(followRedirect: true, cancellationToken),
                isAboutThisNode: false, cancellationToken);
            await PrintHandOverAsync(
                call, response, $"{before!.DisplayName} stepped down{NewLeaderText(response.Leader)}",
                cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static string NewLeaderText(MemberDetails? leader) =>
        leader is null ? "" : $"; the new leader is {leader.DisplayName}";

    // The shared body of both transfer commands, which differ in how they print the member.
    private static Command WithTransfer(
        Command command,
        Argument<string> named,
        ClientOptions options,
        CliContext context,
        Func<MemberDetails, string> nameOf)
    {
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, at, cancellationToken) =>
        {
            var target = parsed.GetRequiredValue(named);
            var list = await at.ListMembersAsync(cancellationToken);
            var member = list.FindNamed(target) ?? throw NoSuchMember(target, list);
            var before = list.Members.FirstOrDefault(other => other.IsLeader);
            var response = await at.ChangeLeaderAsync(
                admin => admin.TransferLeadershipAsync(member.Id, cancellationToken),
                isAboutThisNode: false, cancellationToken);
            var words = before?.Id == member.Id
                ? $"{nameOf(member)} is already the leader"
                : $"Leadership transferred {(before is null ? "" : $"from {nameOf(before)} ")}to {nameOf(member)}";
            await PrintHandOverAsync(at, response, words, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    public static CommandException NoSuchMember(string named, MemberList list) => new(
        $"member \"{named}\" not found; the members are "
        + string.Join(", ", list.Members.Select(
            member => member.Name.Length > 0 ? $"\"{member.Name}\"" : $"{member.Id} (announced)")))
    {
        Code = "not_found",
    };

    private static async Task PrintHandOverAsync(
        ClientCall call, LeaderInfo response, string words, CancellationToken cancellationToken) =>
        call.Context.Out.WriteLine(call.WantsJson
            ? await ClusterJson.LeaderAsync(call, response, cancellationToken)
            : words);

    private static async Task PrintAsync(ClientCall call, LeaderInfo response, CancellationToken cancellationToken)
    {
        var leader = response.Leader!;
        if (call.WantsJson)
        {
            call.Context.Out.WriteLine(await ClusterJson.LeaderAsync(call, response, cancellationToken));
        }
        else if (call.WantsTable)
        {
            var row = new TableRow(
                leader.Name, leader.Id, $"{response.Header.Term}", PeerUrls.ToAddresses(leader.PeerUrls),
                PeerUrls.ToAddresses(leader.ClientUrls));
            call.Print(Columns, [row]);
        }
        else
        {
            call.Context.Out.WriteLine(leader.DisplayName);
        }
    }
}
