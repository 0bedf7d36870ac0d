using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Redirects clients to the leader or to another member.</summary>
internal sealed class Redirects(ClusterCalls cluster, Responder responder)
{
    /// <summary>Redirects to the leader, or sends an error if there is none.</summary>
    public Task ToLeaderAsync(HttpContext http) => RedirectAsync(
        http, cluster.FindLeaderUrl(http.Request.Scheme, http.Request.PathBase), "this node is not the leader");

    /// <summary>Redirects to a member, or sends an error if its client URL is unknown.</summary>
    public Task ToMemberAsync(HttpContext http, MemberInfo member) => RedirectAsync(
        http, cluster.FindUrl(member, http.Request.Scheme, http.Request.PathBase), "this node is another member");

    /// <summary>
    /// Sends an error response. For a <c>NoSpace</c> error, a follower redirects the client to the leader instead.
    /// </summary>
    public Task RejectAsync(HttpContext http, Failure rejected) =>
        rejected.Code == FailureCode.NoSpace && cluster.FollowsAnother
        && cluster.FindLeaderUrl(http.Request.Scheme).Rejected is null
            ? ToLeaderAsync(http)
            : responder.SendErrorAsync(http, rejected);

    /// <summary>Waits for a leader if the client asked to, then redirects unless this member is the leader.</summary>
    /// <returns>Whether a response has been sent.</returns>
    public async ValueTask<bool> TryRespondAsync(HttpContext http, CallOptions options)
    {
        await cluster.WaitForLeaderAsync(options);
        if (cluster.IsLeader)
        {
            return false;
        }

        await ToLeaderAsync(http);
        return true;
    }

    private Task RedirectAsync(HttpContext http, Outcome<string> target, string reason)
    {
        if (!target.TryGet(out var url, out var rejected))
        {
            return responder.SendErrorAsync(http, rejected);
        }

        responder.StampMember(http.Response, cluster.Raft);
        return responder.RedirectAsync(http.Response, url + RawTarget.PathAndQuery(http), reason);
    }
}
