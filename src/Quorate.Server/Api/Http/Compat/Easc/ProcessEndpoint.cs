using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Compat;

/// <summary>
/// EASC's <c>/shutdown</c>, <c>/kill</c>, <c>/init</c> and <c>/info</c>. Nodes shut down gracefully, no data is erased,
/// and only nodes of this cluster are stopped.
/// </summary>
internal sealed class ProcessEndpoint(ClusterCalls cluster, EndCalls ends, Responder responder, MemberOptions settings)
{
    /// <summary>
    /// Stops the other members, and then this one. The response also lists members that were already down.
    /// </summary>
    public async Task ShutdownAsync(ClusterRequest request)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var (plan, fault) = fields.IsEmpty ? (null, null) : SetupBody.Read(fields);
        if (fault is not null)
        {
            await responder.SendErrorAsync(request.Http, ApiError.Invalid(fault));
            return;
        }

        var outcome = await ends.EndOthersAsync(plan, request.Options);
        if (!outcome.TryGet(out var others, out var rejected))
        {
            await responder.SendErrorAsync(request.Http, rejected);
            return;
        }

        await SendEndsAsync(request, others);
        await ends.EndSelfAsync(plan, request.Options.Caller);
    }

    /// <summary>Stops this node, unless the body names a different one.</summary>
    public async Task KillAsync(ClusterRequest request)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var order = new StopOrder(fields.Text("clusterId"), fields.Text("memberId"), fields.Text("onBehalf"));
        var rejected = fields.Fault is { } fault ? Failure.Invalid(fault) : cluster.Validate(order);
        if (rejected is not null)
        {
            await responder.SendErrorAsync(request.Http, rejected);
            return;
        }

        await responder.SendNothingAsync(request.Http.Response);
        await cluster.BeginStopAsync(order, request.Options);
    }

    /// <summary>Resets this node to the unconfigured state, in which it waits to be added to a cluster.</summary>
    public async Task InitAsync(ClusterRequest request)
    {
        await (await cluster.BecomeUnconfiguredAsync(request.Options) is { } rejected
            ? responder.SendErrorAsync(request.Http, rejected)
            : responder.SendNothingAsync(request.Http.Response));
    }

    /// <summary>Returns the leader's peer address.</summary>
    public Task InfoAsync(ClusterRequest request)
    {
        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        buffer.Json.WriteString("leaderAddr"u8, LeaderInfo.Of(cluster.Status)?.PeerAddress ?? "");
        buffer.Json.WriteEndObject();
        return responder.SendAsync(request.Http.Response, buffer);
    }

    private Task SendEndsAsync(ClusterRequest request, IReadOnlyList<NodeEnd> others)
    {
        var self = new SetupNode(cluster.Status.Name, settings.AdvertiseClientUrls.FirstOrDefault() ?? "", "");
        var buffer = responder.Rent();
        var json = buffer.Json;
        json.WriteStartObject();
        json.WriteStartArray("nodes"u8);
        foreach (var (node, kind, words) in others.Append(new NodeEnd(self, NodeEndKind.Stopping, Words: null)))
        {
            json.WriteStartObject();
            json.WriteString("id"u8, node.Name);
            json.WriteString("address"u8, node.ClientUrl);
            json.WriteString("result"u8, ResultOf(kind));
            json.WriteString("message"u8, words);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        return responder.SendAsync(request.Http.Response, buffer);
    }

    private static string ResultOf(NodeEndKind kind) => kind switch
    {
        NodeEndKind.Stopping => "ok",
        NodeEndKind.Unreachable => "gone",
        NodeEndKind.WrongNode => "stranger",
        _ => "failed",
    };
}
