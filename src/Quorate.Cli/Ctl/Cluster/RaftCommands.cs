using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>
/// Permazen's Raft commands, for both the command line and the shell: <c>raft-add</c>, <c>raft-remove</c>,
/// <c>raft-step-down</c>, <c>raft-start-election</c> and <c>raft-status</c>.
/// </summary>
internal static class RaftCommands
{
    private const string SeeStatus = "try \"raft-status\" for more info";

    /// <summary>Creates new instances of all commands, because a command can belong to only one parser.</summary>
    /// <param name="open">Returns the shell's open transaction, if any.</param>
    public static IReadOnlyList<RaftVerb> All(Func<ITransaction?>? open = null) =>
        [Add(), Remove(), StepDown(), StartElection(), RaftStatusCommand.Create(open)];

    // Adds a member or changes its address. On an unconfigured node, it bootstraps a cluster.
    private static RaftVerb Add()
    {
        var identity = Identity();
        var address = new Argument<string>("ADDRESS") { Description = "HOST[:PORT]; the default port is 9660." };
        CommandParser.RejectEmpty(address);
        var command = new Command("raft-add", "Add a member, or change its address.")
        {
            identity, address,
        };
        return new RaftVerb(command, async (parsed, call, cancellationToken) =>
        {
            var url = PeerUrls.OfAddress(parsed.GetRequiredValue(address));
            await AddAsync(call, parsed.GetRequiredValue(identity), url, cancellationToken);
            return ExitCodes.Ok;
        })
        {
            ChangesMembers = true,
            Examples = "raft-add nodeB 10.0.0.2\nraft-add nodeC 127.0.0.1:9662",
            Details =
                """
                ADDRESS is the peer address; the default port is 9660. Works on any member.
                The new node is contacted first, so a wrong address changes nothing. It
                becomes a voter once it has caught up. If ID is already a member, its address
                is changed. On a node that is not in a cluster, give its own ID and address
                to create a single-node cluster.
                """,
        };
    }

    private static RaftVerb Remove()
    {
        var identity = Identity();
        var command = new Command("raft-remove", "Remove a member.") { identity };
        return new RaftVerb(command, async (parsed, call, cancellationToken) =>
        {
            var named = parsed.GetRequiredValue(identity);
            var response = await call.ChangeMembersAsync(
                admin => admin.RemoveMemberAsync(named, force: false, cancellationToken), cancellationToken);
            await PrintAsync(
                call, response, $"Removed \"{TablePrinter.Printable(response.Member?.NameOrId ?? named)}\"",
                cancellationToken);
            return ExitCodes.Ok;
        })
        {
            ChangesMembers = true,
            Examples = "raft-remove nodeB",
            Details = "Works on any member, including that one. The last member cannot be removed.",
        };
    }

    private static RaftVerb StepDown() => Acting(
        new Command("raft-step-down", "Make this node step down as leader."),
        "Stepping down as Raft cluster leader",
        "current role is not leader",
        static fault => fault.Code is "not_leader" or "no_leader",
        static (call, cancellationToken) => call.ChangeLeaderAsync(
            admin => admin.StepDownAsync(followRedirect: false, cancellationToken),
            isAboutThisNode: true, cancellationToken),
        """
        The node that this shell is connected to must be the leader. Leadership goes
        to the most up-to-date voter.
        """);

    private static RaftVerb StartElection() => Acting(
        new Command("raft-start-election", "Make this node start an election."),
        "Triggering early Raft election",
        "current role is not follower or candidate",
        static fault => fault.Details?.Refusal == "leads_already",
        static (call, cancellationToken) => call.ChangeLeaderAsync(
            admin => admin.StartElectionAsync(cancellationToken), isAboutThisNode: false, cancellationToken),
        """
        The node that this shell is connected to must not be the leader. It becomes
        the leader if a majority votes for it.
        """);

    private static Argument<string> Identity()
    {
        var identity = new Argument<string>("ID") { Description = "The member's name." };
        CommandParser.RejectEmpty(identity);
        return identity;
    }

    private static async Task AddAsync(
        ClientCall call, string identity, string url, CancellationToken cancellationToken)
    {
        var node = await call.GetStatusAsync(cancellationToken);
        var list = await call.Client.Admin.GetMembersAsync(node.Endpoint, cancellationToken);
        var known = list.Members.FirstOrDefault(member => member.Name == identity);
        var isThere = known?.PeerUrls.Contains(url, StringComparer.Ordinal) == true;
        var response = await call.ChangeMembersAsync(
            admin => known is null || isThere
                ? admin.AddMemberAsync(new() { Name = identity, PeerUrls = [url] }, force: false, cancellationToken)
                : admin.UpdateMemberAsync(known.Id, [url], force: false, cancellationToken),
            cancellationToken);
        var (named, at) = (TablePrinter.Printable(identity), TablePrinter.Printable(PeerUrls.ToAddress(url)));
        await PrintAsync(
            call,
            response,
            isThere ? $"\"{named}\" is already a member at {at}"
                : known is not null ? $"Moved \"{named}\" to {at}"
                : $"Added \"{named}\" at {at}{Later(response.Member)}",
            cancellationToken);
    }

    private static string Later(MemberDetails? member) =>
        member is { IsVoter: false } ? "; it votes once it has caught up" : "";

    private static async Task PrintAsync(
        ClientCall call, MemberChange response, string words, CancellationToken cancellationToken) =>
        call.Context.Out.WriteLine(call.WantsJson
            ? await ClusterJson.MembersAsync(
                call, await call.ListMembersAsync(cancellationToken), response.Member, cancellationToken)
            : words);

    private static RaftVerb Acting(
        Command command,
        string done,
        string wrongRole,
        Func<QuorateException, bool> isWrongRole,
        Func<ClientCall, CancellationToken, Task<LeaderInfo>> act,
        string details) =>
        new(command, async (_, call, cancellationToken) =>
        {
            try
            {
                var response = await act(call, cancellationToken);
                call.Context.Out.WriteLine(call.WantsJson
                    ? await ClusterJson.LeaderAsync(call, response, cancellationToken)
                    : done);
                return ExitCodes.Ok;
            }
            catch (QuorateException fault) when (isWrongRole(fault))
            {
                throw new CommandException($"{wrongRole}; {SeeStatus}", fault);
            }
        })
        {
            Details = details,
        };
}
