using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Sends callers to the leader.</summary>
internal sealed class Redirects(ClusterCalls cluster, Responder responder)
{
    /// <summary>Sends the caller to the leader, or says that there is none.</summary>
    public Task ToLeaderAsync(HttpContext http)
    {
        if (!cluster.FindLeaderUrl(http.Request.Scheme, http.Request.PathBase).TryGet(out var url, out var refused))
        {
            return responder.SendErrorAsync(http, refused);
        }

        responder.StampMember(http.Response, cluster.Raft);
        return responder.RedirectAsync(http.Response, url + RawTarget.PathAndQuery(http));
    }

    /// <summary>
    /// Says why a call brought no success; but where only this member has no room, the leader is asked instead.
    /// </summary>
    public Task RefuseAsync(HttpContext http, Failure refused) =>
        refused.Code == FailureCode.NoSpace && cluster.FollowsAnother
        && cluster.FindLeaderUrl(http.Request.Scheme).Refused is null
            ? ToLeaderAsync(http)
            : responder.SendErrorAsync(http, refused);

    /// <summary>Waits if the caller wants to, then sends it to the leader if that is another member.</summary>
    /// <returns>Whether the request has been answered.</returns>
    public async ValueTask<bool> AnsweredAsync(HttpContext http, CallOptions options)
    {
        await cluster.WaitForLeaderAsync(options);
        if (cluster.LeadsHere)
        {
            return false;
        }

        await ToLeaderAsync(http);
        return true;
    }
}
