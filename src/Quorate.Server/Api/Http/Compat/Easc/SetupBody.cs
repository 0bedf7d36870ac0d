using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Compat;

/// <summary>The body of <c>/setup</c> and <c>/shutdown</c>, which names the leader and the followers.</summary>
internal static class SetupBody
{
    /// <summary>Parses the body. The plan is valid only if no error is returned.</summary>
    public static (SetupPlan Plan, string? Fault) Read(JsonFields fields)
    {
        var leader = new SetupNode(
            fields.Required("leaderId"),
            PeerAddress.ToUrl(fields.Required("leaderAddr")),
            PeerAddress.ToUrl(fields.Required("leaderRaftAddr")));
        var ids = fields.Texts("clientIds") ?? [];
        var clients = fields.Texts("clientAddrs") ?? [];
        var peers = fields.Texts("clientRaftAddrs") ?? [];
        if (fields.Fault is { } fault)
        {
            return (new SetupPlan(leader, []), fault);
        }

        if (ids.Count != clients.Count || ids.Count != peers.Count)
        {
            return (new SetupPlan(leader, []),
                $"clientIds, clientAddrs and clientRaftAddrs must have the same length, but have {ids.Count}, "
                + $"{clients.Count} and {peers.Count} entries");
        }

        var others = ids.Select((id, i) =>
            new SetupNode(id, PeerAddress.ToUrl(clients[i]), PeerAddress.ToUrl(peers[i])));
        var plan = new SetupPlan(leader, [.. others]);
        return (plan, plan.FindFault());
    }
}
