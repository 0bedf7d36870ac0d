using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary><c>quorate member ...</c>: lists and changes the cluster's members.</summary>
internal static class MemberCommand
{
    public static Command Create(CliContext context) =>
        new("member", "List and change the members of the cluster.")
        {
            List(context),
            MemberAddCommand.Create(context),
            MemberRemoveCommand.Create(context),
            Update(context),
            Promote(context),
            MemberReplaceCommand.Create(context),
        };

    /// <summary>The argument that selects a member.</summary>
    public static Argument<string> Named(string name = "NAME|ID")
    {
        var argument = new Argument<string>(name)
        {
            Description = "The member's name or hexadecimal ID.",
        };
        CommandParser.RejectEmpty(argument);
        return argument;
    }

    public static Option<bool> Force() => new("--force")
    {
        Description = "Proceed even if too few of the remaining voters are connected to keep a quorum.",
    };

    private static Command List(CliContext context)
    {
        var options = new ClientOptions(context) { HasFields = true };
        var consistency = new Option<string>("--consistency")
        {
            Description = "l (linearizable) confirms the list with a quorum. s (serializable, the default) reads it "
                + "from one node.",
        };
        consistency.AcceptOnlyFromAmong("l", "s");
        var command = new Command("list", "List the members.") { consistency };
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var list = parsed.GetValue(consistency) == "l"
                ? await ListConfirmedAsync(call, cancellationToken)
                : await call.ListMembersAsync(cancellationToken);
            await MemberPrinter.PrintAsync(call, list, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    // Lists the members twice. The first call, to etcd's API, is linearizable. The second asks the same node over HTTP,
    // because etcd's API does not report each member's lag and last contact.
    private static async Task<MemberList> ListConfirmedAsync(ClientCall call, CancellationToken cancellationToken)
    {
        var (header, _) = await call.AskAsync(
            client => client.Cluster.GetMembersAsync(isStaleAllowed: false, cancellationToken), cancellationToken);
        return await call.Client.Admin.GetMembersAsync(header.Endpoint, cancellationToken);
    }

    private static Command Update(CliContext context)
    {
        var (named, urls, force) = (Named(), PeerUrls.Option(), Force());
        force.Description = "Update the URLs even if the member does not respond at them yet, as etcd does.";
        var command = new Command("update", "Change a member's peer URLs.") { named, urls, force };
        var options = new ClientOptions(context);
        return Changing(command, options, context, "updated in", (parsed, admin, cancellationToken) =>
            admin.UpdateMemberAsync(
                parsed.GetRequiredValue(named),
                PeerUrls.Split(parsed.GetRequiredValue(urls)),
                parsed.GetValue(force),
                cancellationToken));
    }

    private static Command Promote(CliContext context)
    {
        var (named, options) = (Named(), new ClientOptions(context));
        var command = new Command("promote", "Promote a caught-up learner to a voter.") { named };
        return Changing(command, options, context, "promoted in", (parsed, admin, cancellationToken) =>
            admin.PromoteMemberAsync(parsed.GetRequiredValue(named), cancellationToken));
    }

    private static Command Changing(
        Command command,
        ClientOptions options,
        CliContext context,
        string deed,
        Func<ParseResult, IAdminClient, CancellationToken, Task<MemberChange>> change)
    {
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var response = await call.ChangeMembersAsync(
                admin => change(parsed, admin, cancellationToken), cancellationToken);
            await MemberPrinter.PrintDoneAsync(call, response, deed, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }
}
