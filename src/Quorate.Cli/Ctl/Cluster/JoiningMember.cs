using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>The steps that follow adding a member.</summary>
internal static class JoiningMember
{
    /// <summary>
    /// Looks up the added member if the response lacks it. That happens when the responding node had not yet applied
    /// the membership change.
    /// </summary>
    public static async Task<MemberChange> KnownAsync(
        ClientCall call, MemberChange response, IReadOnlyList<string> urls, CancellationToken cancellationToken)
    {
        if (response.Member is not null)
        {
            return response;
        }

        var list = await call.ListMembersAsync(cancellationToken);
        var member = list.Members.FirstOrDefault(
            member => member.PeerUrls.Intersect(urls, StringComparer.Ordinal).Any());
        return response with
        {
            Member = member ?? throw new QuorateException(
                QuorateErrorReason.OutcomeUnknown,
                "the change was accepted, but no member with these URLs is listed yet; check with "
                + "`quorate member list`; it is safe to repeat the command"),
        };
    }

    /// <summary>
    /// Waits until the new member is a voter, and the member that it replaces, if any, has been removed. Prints a
    /// confirmation if the output is a terminal.
    /// </summary>
    public static async Task AwaitVoteAsync(
        ClientCall call, MemberDetails member, string? leaving, TimeSpan limit, CancellationToken cancellationToken)
    {
        await new CatchUp(call).AwaitAsync(member.Id, leaving, limit, cancellationToken);
        if (call.Context.OutputIsTerminal && !call.WantsJson)
        {
            call.Context.Out.WriteLine($"{member.DisplayName} has caught up and is now a voter");
        }
    }
}
