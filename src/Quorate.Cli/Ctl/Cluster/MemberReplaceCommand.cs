using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>
/// <c>quorate member replace OLD --peer-urls URL</c>: adds the new member as a learner, then promotes it and removes
/// the old one in a single step, so the quorum never shrinks.
/// </summary>
internal static class MemberReplaceCommand
{
    public static Command Create(CliContext context)
    {
        var old = MemberCommand.Named("OLD");
        var urls = PeerUrls.Option();
        var name = new Option<string>("--name")
        {
            Description = "The name of the new member. Defaults to the name that the node was started with.",
            HelpName = "NEW",
        };
        var (force, catchUp, options) = (MemberCommand.Force(), new CatchUpOptions(), new ClientOptions(context));
        var command = new Command("replace", "Replace a member with a running node.") { old, urls, name, force };
        catchUp.AddTo(command);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            var request = new NewMember
            {
                Name = parsed.GetValue(name),
                PeerUrls = PeerUrls.Split(parsed.GetRequiredValue(urls)),
            };
            var limit = catchUp.Waits(parsed) ? catchUp.Limit(parsed) : (TimeSpan?)null;
            await RunAsync(
                call, parsed.GetRequiredValue(old), request, parsed.GetValue(force), limit, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task RunAsync(
        ClientCall call,
        string old,
        NewMember request,
        bool force,
        TimeSpan? limit,
        CancellationToken cancellationToken)
    {
        // The old member is named by its id from here on, since the new one may take over its name.
        var list = await call.ListMembersAsync(cancellationToken);
        var leaving = list.FindNamed(old)?.Id ?? old;
        var response = await call.ChangeMembersAsync(
            admin => admin.ReplaceMemberAsync(leaving, request, force, cancellationToken), cancellationToken);
        response = await JoiningMember.KnownAsync(call, response, request.PeerUrls, cancellationToken);
        var deed = $"takes the place of {TerminalText.Escape(leaving)} in";
        if (!call.WantsJson)
        {
            await MemberPrinter.PrintDoneAsync(call, response, deed, cancellationToken);
        }

        if (limit is { } time)
        {
            await JoiningMember.AwaitVoteAsync(call, response.Member!, leaving, time, cancellationToken);
        }

        if (call.WantsJson)
        {
            await MemberPrinter.PrintDoneAsync(call, response, deed, cancellationToken);
        }
    }
}
