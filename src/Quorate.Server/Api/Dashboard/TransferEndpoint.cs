using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// <c>POST /ui/api/leader</c>: like <c>POST /leader</c>, but a follower forwards it, because a page cannot follow a
/// redirect to another origin.
/// </summary>
internal sealed class TransferEndpoint(
    ClusterCalls cluster, LeaderEndpoint local, OtherMembers others, Responder responder)
{
    /// <summary>Transfers leadership to the member that the body names.</summary>
    public async Task PostAsync(ClusterRequest request)
    {
        if (!cluster.FollowsAnother)
        {
            await local.TransferAsync(request);
            return;
        }

        var http = request.Http;
        var fields = await JsonFields.ReadAsync(http);
        var to = fields.Required("to");
        HttpAudit.SetTarget(http, AuditTargets.OfMember(to));
        if (fields.Fault is { } fault)
        {
            await responder.SendErrorAsync(http, ApiError.Invalid(fault));
            return;
        }

        var outcome = cluster.Find(to).TryGet(out var target, out var failure)
            ? await others.TransferAsync(cluster.Raft.Leader, target.Id, request.Options)
            : failure;
        if (!outcome.TryGet(out var response, out failure))
        {
            await responder.SendErrorAsync(http, failure);
            return;
        }

        http.Response.StatusCode = response.Status;
        http.Response.ContentType = "application/json";
        await ResponseWrites.WriteAsync(http, response.Body, response.Body.Length);
    }
}
