using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>One node in a setup request.</summary>
/// <param name="Name">The name to assign.</param>
/// <param name="ClientUrl">The node's client URL.</param>
/// <param name="PeerUrl">The node's peer URL.</param>
internal sealed record SetupNode(string Name, string ClientUrl, string PeerUrl);

/// <summary>The leader and the followers of a cluster that is to be formed.</summary>
internal sealed record SetupPlan(SetupNode Leader, IReadOnlyList<SetupNode> Others)
{
    /// <summary>All nodes, with the leader first.</summary>
    public IEnumerable<SetupNode> All => Others.Prepend(Leader);

    /// <summary>Validates the plan without contacting any node. Returns an error message, or null.</summary>
    public string? FindFault()
    {
        if (FindDuplicate(All.Select(node => node.Name)) is { } name)
        {
            return $"duplicate id \"{name}\"";
        }

        if (All.Any(node => node.Name.Length == 0))
        {
            return "an id is empty";
        }

        if (FindDuplicate(All.Select(node => node.PeerUrl)) is { } peer)
        {
            return $"duplicate Raft address {peer}";
        }

        if (FindDuplicate(All.Select(node => node.ClientUrl)) is { } client)
        {
            return $"duplicate address {client}";
        }

        return All.Select(FindFault).FirstOrDefault(static fault => fault is not null);
    }

    // Validates one node's name and URLs. The planned leader has two exemptions. Its client URL is not checked, because
    // setup never connects to it. Its peer URL may be a wildcard such as 0.0.0.0, because it starts with no peers.
    private string? FindFault(SetupNode node) =>
        MemberRules.FindNameFault(node.Name) ?? MemberRules.FindUrlFault(node.PeerUrl, isAlone: node == Leader)
        ?? (node != Leader && !OutgoingConnections.IsValid(node.ClientUrl)
            ? $"'{node.ClientUrl}' is not a valid address (example: 127.0.0.1:7150)"
            : null);

    private static string? FindDuplicate(IEnumerable<string> texts) =>
        texts.GroupBy(text => text, StringComparer.Ordinal).FirstOrDefault(group => group.Count() > 1)?.Key;
}

/// <summary>The setup result of one node. The fault is null if the node is ready.</summary>
internal readonly record struct SetupResult(SetupNode Node, string? Fault);

/// <summary>The result of a setup request.</summary>
/// <param name="Rejected">The failure, or null on success.</param>
/// <param name="Nodes">The result for each node except the leader.</param>
/// <param name="IsBegun">
/// Whether setup was attempted after validation. If false, the results in <c>Nodes</c> come from validation only.
/// </param>
internal sealed record SetupOutcome(Failure? Rejected, IReadOnlyList<SetupResult> Nodes, bool IsBegun);
