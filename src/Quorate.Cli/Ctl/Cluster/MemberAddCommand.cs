using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary><c>quorate member add NAME --peer-urls URL</c></summary>
internal static class MemberAddCommand
{
    public static Command Create(CliContext context)
    {
        var parts = new Parts();
        var options = new ClientOptions(context);
        var command = new Command("add", "Add a running node. It becomes a voter once it has caught up.")
        {
            parts.Name, parts.Urls, parts.Learner, parts.Announce, parts.Force,
        };
        parts.CatchUp.AddTo(command);
        options.AddTo(command);
        ClientCommand.SetBody(command, options, context, async (parsed, call, cancellationToken) =>
        {
            await RunAsync(parts, parsed, call, cancellationToken);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task RunAsync(
        Parts parts, ParseResult parsed, ClientCall call, CancellationToken cancellationToken)
    {
        var (learner, announce) = (parsed.GetValue(parts.Learner), parsed.GetValue(parts.Announce));
        var name = parsed.GetRequiredValue(parts.Name);
        var urls = PeerUrls.Split(parsed.GetRequiredValue(parts.Urls));
        if (announce && name.Any(c => c is ',' or '=' || char.IsControl(c)))
        {
            throw CommandException.Usage(
                "with --announce, NAME becomes part of --initial-cluster and cannot contain ',', '=' or control "
                + "characters; choose another name");
        }

        var request = new NewMember
        {
            Name = announce ? null : name,
            PeerUrls = urls,
            StaysLearner = learner,
            Announce = announce,
        };
        var response = await call.ChangeMembersAsync(
            admin => admin.AddMemberAsync(request, parsed.GetValue(parts.Force), cancellationToken), cancellationToken);
        response = await JoiningMember.KnownAsync(call, response, urls, cancellationToken);
        if (!call.WantsJson)
        {
            await MemberPrinter.PrintDoneAsync(call, response, "added to", cancellationToken);
        }

        // There is nothing to wait for if the member stays a learner or has not been started yet.
        if (parts.CatchUp.Waits(parsed) && !learner && !announce && response.Member is { IsVoter: false } member)
        {
            await JoiningMember.AwaitVoteAsync(call, member, null, parts.CatchUp.Limit(parsed), cancellationToken);
        }

        if (call.WantsJson)
        {
            await MemberPrinter.PrintDoneAsync(call, response, "added to", cancellationToken);
        }
        else if (announce)
        {
            await PrintStartLineAsync(call, name, urls, cancellationToken);
        }
    }

    // Prints the settings with which to start the new member, as etcdctl does.
    private static async Task PrintStartLineAsync(
        ClientCall call, string name, IReadOnlyList<string> urls, CancellationToken cancellationToken)
    {
        var list = await call.ListMembersAsync(cancellationToken);
        var known = list.Members
            .Where(member => member.Name.Length > 0)
            .SelectMany(member => member.PeerUrls.Select(url => $"{member.Name}={url}"));
        var all = string.Join(',', known.Concat(urls.Select(url => $"{name}={url}")));
        call.Context.Out.WriteLine(
            $"""

            {ShellLine.Assignment("ETCD_NAME", name)}
            {ShellLine.Assignment("ETCD_INITIAL_CLUSTER", all)}
            {ShellLine.Assignment("ETCD_INITIAL_ADVERTISE_PEER_URLS", string.Join(',', urls))}
            ETCD_INITIAL_CLUSTER_STATE="existing"
            """);
    }

    private sealed class Parts
    {
        public Parts() => CommandParser.RejectEmpty(Name);

        public Argument<string> Name { get; } = new("NAME") { Description = "The name of the new member." };

        public Option<string> Urls { get; } = PeerUrls.Option();

        public Option<bool> Learner { get; } = new("--learner")
        {
            Description = "Keep it as a non-voting learner until you run `member promote`.",
        };

        public Option<bool> Announce { get; } = new("--announce")
        {
            Description = "Add the member before it is started, as etcdctl does, and print its startup settings.",
        };

        public Option<bool> Force { get; } = MemberCommand.Force();

        public CatchUpOptions CatchUp { get; } = new();
    }
}
