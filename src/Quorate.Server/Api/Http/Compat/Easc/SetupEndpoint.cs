using System.Text.Json;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Compat;

/// <summary>
/// Handles <c>POST /setup</c>, which forms a cluster from empty nodes. It imitates the API of EASC's Raft server.
/// </summary>
internal sealed class SetupEndpoint(SetupCalls setup, ClusterCalls cluster, Responder responder)
{
    public async Task PostAsync(ClusterRequest request)
    {
        var (plan, fault) = SetupBody.Read(await JsonFields.ReadAsync(request.Http));
        if (fault is not null)
        {
            await responder.SendErrorAsync(request.Http, ApiError.Invalid(fault));
            return;
        }

        var outcome = await setup.FormAsync(plan, request.Options);
        await (outcome.Rejected is { } rejected
            ? responder.SendErrorAsync(request.Http, rejected, json => WriteNodes(json, outcome))
            : SendAsync(request, plan, outcome));
    }

    private Task SendAsync(ClusterRequest request, SetupPlan plan, SetupOutcome outcome)
    {
        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        buffer.Json.WriteString("leader"u8, plan.Leader.Name);
        if (setup.StartName != plan.Leader.Name)
        {
            buffer.Json.WriteString("alias"u8, setup.StartName);
        }

        WriteNodes(buffer.Json, outcome);
        buffer.Json.WriteEndObject();
        responder.StampMember(request.Http.Response, cluster.Raft);
        return responder.SendAsync(request.Http.Response, buffer);
    }

    private static void WriteNodes(Utf8JsonWriter json, SetupOutcome outcome)
    {
        json.WriteStartArray("nodes"u8);
        foreach (var (node, fault) in outcome.Nodes)
        {
            json.WriteStartObject();
            json.WriteString("id"u8, node.Name);
            json.WriteString("address"u8, node.PeerUrl);
            json.WriteString("result"u8, fault is not null ? "failed" : outcome.IsBegun ? "ok" : "ready");
            json.WriteString("message"u8, fault);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
