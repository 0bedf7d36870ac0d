using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>GET /status</c>: this member, the leader and the other members. It works without a leader.</summary>
internal sealed class StatusEndpoint(
    ServiceLayer services, ServerOptions options, MemberOptions settings, SecurityStatus? security, Responder responder)
{
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query)
    {
        var status = services.Cluster.Status;
        responder.StampRevision(http.Response, status.Revision);
        return responder.SendJsonAsync(http, Describe(status), AdminJson.Default.StatusJson, status.Raft);
    }

    public StatusJson Describe(MemberStatus status) => new(status, services, settings, security, options.InsecureAdmin);
}
