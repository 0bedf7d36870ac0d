using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Compat;

/// <summary>
/// The <c>/join</c> route of raftdb, hraftd and balsa: adds a node or updates a member's address. Any member accepts
/// it. The node is contacted first, so that a mistaken request changes nothing.
/// </summary>
internal sealed class JoinEndpoint(ClusterCalls cluster, ClusterRequests requests, Responder responder)
{
    private const int BodyBytesMax = 64 * 1024;

    public Task RespondAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) =>
        JoinAsync(http, query.ToString());

    private async Task JoinAsync(HttpContext http, string query)
    {
        var options = requests.OptionsOf(http);
        var (id, url, fault) = await ReadAsync(http, query);
        if (fault is not null)
        {
            await responder.SendErrorAsync(http, ApiError.Invalid(fault));
            return;
        }

        HttpAudit.SetTarget(http, AuditTargets.OfMember(id, url));
        var outcome = await cluster.JoinAsync(id, url, options);
        if (!outcome.TryGet(out var status, out var rejected))
        {
            await responder.SendErrorAsync(http, rejected);
            return;
        }

        responder.StampMember(http.Response, status.Raft);
        await responder.SendNothingAsync(http.Response);
    }

    // The format is detected from the body, because curl sends a form content type by default.
    private static async ValueTask<(string Id, string Url, string? Fault)> ReadAsync(HttpContext http, string query)
    {
        using var body = await RequestBody.RequireAsync(http.Request, BodyBytesMax, http.RequestAborted);
        var text = Encoding.UTF8.GetString(body.Text.Span).Trim();
        return text.StartsWith('{')
            ? ReadJson(http, JsonFields.Parse(body.Text))
            : ReadPlain(http, Parameters.Of($"{query}&{text}", "nodeId", "raftPort", "host"));
    }

    private static (string Id, string Url, string? Fault) ReadPlain(HttpContext http, Parameters parameters)
    {
        var (id, port) = (parameters.Text("nodeId") ?? "", parameters.Text("raftPort") ?? "");
        var host = parameters.Text("host")
            ?? (http.Connection.RemoteIpAddress is { } caller ? PeerAddress.HostOf(caller) : "");
        var fault = parameters.Fault is { } wrong ? wrong
            : id.Length == 0 ? "nodeId is missing: /join?nodeId=NAME&raftPort=PORT"
            : !ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0
                ? $"raftPort must be a port from 1 to 65535, not '{port}'"
            : host.Length == 0 ? "the node's host is missing: add host=HOST"
            : null;
        return (id, PeerAddress.ToUrl($"{host}:{port}"), fault);
    }

    private static (string Id, string Url, string? Fault) ReadJson(HttpContext http, JsonFields fields)
    {
        var id = fields.Required("id");
        var address = fields.Text("raftAddr") ?? fields.Text("addr") ?? "";

        // Accepted but ignored: the node publishes its own client URLs.
        _ = fields.Text("addr");
        _ = fields.Text("httpAddr");
        var fault = fields.Fault
            ?? (address.Length == 0 ? "the node's Raft address is missing: set \"raftAddr\" or \"addr\"" : null);
        return (id, PeerAddress.ToUrl(address, http.Connection.RemoteIpAddress), fault);
    }
}
