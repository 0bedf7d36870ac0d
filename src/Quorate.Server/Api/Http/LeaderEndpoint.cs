using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/leader</c> and <c>/election</c>: shows or changes the leader.</summary>
internal sealed class LeaderEndpoint(ClusterCalls cluster, Responder responder, Redirects redirects, TimeSpan tick)
{
    /// <summary>Returns the current leader.</summary>
    public Task GetAsync(ClusterRequest request) => SendAsync(request.Http, cluster.Status);

    /// <summary>Transfers leadership to the member that the body names.</summary>
    public async Task TransferAsync(ClusterRequest request)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var to = fields.Required("to");
        HttpAudit.SetTarget(request.Http, AuditTargets.OfMember(to));
        if (fields.Fault is { } fault)
        {
            await responder.SendErrorAsync(request.Http, ApiError.Invalid(fault));
            return;
        }

        await (cluster.Find(to).TryGet(out var target, out var rejected)
            ? HandOverAsync(request, target.Id)
            : responder.SendErrorAsync(request.Http, rejected));
    }

    /// <summary>Transfers leadership to the most up-to-date member.</summary>
    public Task StepDownAsync(ClusterRequest request) => HandOverAsync(request, NodeId.None);

    /// <summary>Begins an election at this member.</summary>
    public async Task ElectAsync(ClusterRequest request) =>
        await RespondAsync(request.Http, await cluster.ElectAsync(request.Options));

    private async Task HandOverAsync(ClusterRequest request, NodeId target)
    {
        if (cluster.IsLeader)
        {
            await RespondAsync(request.Http, await cluster.TransferAsync(target, request.Options));
        }
        else
        {
            await redirects.ToLeaderAsync(request.Http);
        }
    }

    private Task RespondAsync(HttpContext http, Outcome<MemberStatus> outcome) =>
        outcome.TryGet(out var status, out var rejected)
            ? SendAsync(http, status)
            : responder.SendErrorAsync(http, rejected);

    private Task SendAsync(HttpContext http, MemberStatus status)
    {
        var leader = status.Leader is { } member ? MemberJson.Of(status, member, tick) : null;
        var body = new LeaderBody(leader, status.Raft.HardState.Term.Value);
        return responder.SendJsonAsync(http, body, AdminJson.Default.LeaderBody, status.Raft);
    }
}
