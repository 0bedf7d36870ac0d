using System.Globalization;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Shuts down the nodes of this cluster, and no others. An address may be wrong or reused, so each node's identity is
/// checked before it is asked to stop, and the node checks it again.
/// </summary>
internal sealed class EndCalls(
    IHostedMember member, Authorizer auth, MemberOptions settings, OutgoingConnections outgoing,
    Action<string> beginStop)
{
    /// <summary>
    /// Stops the other members. If a setup plan (a list of nodes, which must include this one) is given, stops the
    /// other nodes in that list instead. Nodes that are already down are skipped.
    /// </summary>
    public async ValueTask<Outcome<IReadOnlyList<NodeEnd>>> EndOthersAsync(SetupPlan? plan, CallOptions options)
    {
        if (await AuthorizeAsync(plan, options.Caller, options.CallerGone) is { } rejected)
        {
            return rejected;
        }

        var status = member.Status;
        if (plan is not null && await CheckPlanAsync(plan, status, options) is { } planError)
        {
            return planError;
        }

        // Credentials go only to the URLs that members have published, never to those in a request.
        var isAuthEnabled = auth.Table.IsEnabled;
        var nodes = new OtherNodes(outgoing, isAuthEnabled ? options.Caller.Credentials : null);
        var targets = isAuthEnabled
            ? FindTargets(plan: null, status)
                .Where(target => plan is null || plan.All.Any(node => node.Name == target.Name))
            : FindTargets(plan, status);
        var why = $"during a cluster shutdown started by {options.Caller}";
        return await Task.WhenAll(targets.Select(target => StopNodeAsync(nodes, status, target, why)));
    }

    /// <summary>
    /// Begins to stop this node. Call it after <see cref="EndOthersAsync"/> has succeeded with the same list of nodes.
    /// </summary>
    public async ValueTask EndSelfAsync(SetupPlan? plan, Caller caller)
    {
        // The caller may disconnect once it has its response. The node stops anyway.
        if (await AuthorizeAsync(plan, caller, CancellationToken.None) is null)
        {
            beginStop(StopOrder.OfAll.Describe(caller));
        }
    }

    // A shutdown request from another host must list the cluster's nodes (the plan), so that a mistyped address cannot
    // stop the wrong cluster.
    private async ValueTask<Failure?> AuthorizeAsync(SetupPlan? plan, Caller caller, CancellationToken callerGone)
    {
        if (await auth.AuthorizeAsync(caller, Access.Setup, callerGone) is { } denial)
        {
            return denial;
        }

        if (plan is null && await auth.AuthorizeAsync(caller, Access.Admin, callerGone) is not null)
        {
            return new Failure(
                FailureCode.Forbidden,
                "a shutdown request from another host must identify this cluster: send the same body as for /setup");
        }

        return null;
    }

    // Checks that the request's list of nodes includes this node. Both the name and the peer address must match,
    // because two clusters on one machine may use the same node names.
    private async ValueTask<Failure?> CheckPlanAsync(SetupPlan plan, MemberStatus status, CallOptions options)
    {
        var own = status.Find(status.Raft.Self)?.PeerUrls ?? settings.AdvertisePeerUrls;
        var named = plan.All.FirstOrDefault(node => node.Name == status.Name);
        if (named is not null && await OwnAddress.IsAmongAsync(own, named.PeerUrl, settings, options.CallerGone))
        {
            return null;
        }

        return new Failure(
            FailureCode.OtherCluster,
            $"nothing was shut down, because the body does not list this node (\"{status.Name}\" at "
            + $"{string.Join(", ", own)}). Send the request to a listed node, or omit the body to shut down this "
            + "node's cluster");
    }

    // Returns the nodes to stop, excluding this one: those that the request lists or, if it has no list, the cluster's
    // members at their published client URLs.
    private IEnumerable<SetupNode> FindTargets(SetupPlan? plan, MemberStatus status) => plan is not null
        ? plan.All.Where(node => node.Name != status.Name)
        : status.Members
            .Where(info => info.Id != status.Raft.Self && !info.IsAnnounced)
            .Select(info => new SetupNode(info.Name, outgoing.Choose(status.ClientUrlsOf(info.Id)) ?? "", ""));

    // Asks one node to stop, after checking that the node at its URL is the intended member.
    private static async Task<NodeEnd> StopNodeAsync(
        OtherNodes nodes, MemberStatus status, SetupNode target, string why)
    {
        if (status.FindName(target.Name) is not { } intended)
        {
            return new NodeEnd(target, NodeEndKind.WrongNode, $"\"{target.Name}\" is not a member of this cluster");
        }

        if (target.ClientUrl.Length == 0)
        {
            return new NodeEnd(target, NodeEndKind.Failed, "its client URL is not known to this member");
        }

        var cluster = status.ClusterId.ToString("x32", CultureInfo.InvariantCulture);
        var id = intended.Id.Value.ToString("x16", CultureInfo.InvariantCulture);
        var response = await nodes.IdentifyAsync(target.ClientUrl);
        if (response.Fault is { } fault)
        {
            return new NodeEnd(target, response.IsSilent ? NodeEndKind.Unreachable : NodeEndKind.Failed, fault);
        }

        if (response.ClusterId != cluster || response.MemberId != id)
        {
            var whose = response.ClusterId == cluster ? "" : " of a different cluster";
            return new NodeEnd(
                target, NodeEndKind.WrongNode,
                $"the node at {target.ClientUrl} is \"{response.Name}\"{whose} and was left running");
        }

        var order = new StopOrder(cluster, id, $"member \"{status.Name}\", {why}");
        var rejection = await nodes.EndAsync(target.ClientUrl, order);
        return new NodeEnd(target, rejection is null ? NodeEndKind.Stopping : NodeEndKind.Failed, rejection);
    }
}
