using Microsoft.AspNetCore.Http;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Grpc.Gateway;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;
using static Quorate.Server.BrowserRequests;

namespace Quorate.Server;

/// <summary>Checks a request's host and origin, then dispatches it to the right API.</summary>
internal sealed class Router(WebAccess access, HttpApi api, GrpcApi grpc)
{
    private readonly bool _takesAnyHost = access.Hosts.Contains(WebAccess.Any);
    private readonly bool _takesAnyOrigin = access.Origins.Contains(WebAccess.Any);

    /// <summary>The path prefixes of all APIs, for a host that does its own routing.</summary>
    public static IEnumerable<string> Beginnings =>
        [.. RouteTable.Beginnings, .. GrpcServices.Beginnings, .. JsonGateway.Beginnings];

    /// <summary>Handles a client request.</summary>
    public Task HandleAsync(HttpContext http)
    {
        var request = http.Request;
        if (GrpcApi.IsSpokenBy(request))
        {
            return grpc.HandleAsync(http);
        }

        if (!_takesAnyHost && !request.IsHttps && !IsListed(access.Hosts, HostOf(request).Trim('[', ']')))
        {
            return DenyAsync(
                http, StatusCodes.Status421MisdirectedRequest,
                $"The Host header was unrecognized: add \"{HostOf(request)}\" to --host-whitelist if it is a name of "
                + "this node. The list guards against \"DNS Rebinding\" attacks (CVE-2018-5702).");
        }

        var isOriginAllowed = TryAllowOrigin(http);
        var isForGateway = access.HasGateway && JsonGateway.IsMeantBy(request);
        if ((isOriginAllowed || isForGateway) && HttpMethods.IsOptions(request.Method))
        {
            // The response to a CORS preflight has only headers.
            return Task.CompletedTask;
        }

        if (IsForbiddenWrite(http, isForGateway, isOriginAllowed))
        {
            return DenyAsync(
                http, StatusCodes.Status403Forbidden,
                request.Headers.Origin.Count > 0
                    ? $"Cross-origin requests from {request.Headers.Origin} are not allowed; add the origin to --cors."
                    : "This request from a browser has no origin and may come from another site; send it with curl.");
        }

        return isForGateway ? grpc.Gateway.HandleAsync(http) : api.HandleAsync(http);
    }

    /// <summary>
    /// Handles a request from the host application's pipeline. The node does not see the host's connections, so each
    /// request counts as one connection toward the limit.
    /// </summary>
    public async Task HandleForHostAsync(HttpContext http, ConnectionLimit connections)
    {
        using var admission = connections.Admit();
        http.Features.Set(new MemoryReservation(admission.Account));
        await (admission.Rejection is { } rejection && !IsMonitoring(http) ? OverBudget.SendAsync(http, rejection)
            : GrpcApi.IsSpokenBy(http.Request) ? grpc.HandleForHostAsync(http)
            : HandleAsync(http));
    }

    /// <summary>Handles a request on a monitoring listener, which gives no access to data.</summary>
    public Task HandleMonitoringAsync(HttpContext http) =>
        IsMonitoring(http)
            ? api.HandleAsync(http)
            : PlainText.SendAsync(
                http.Response, StatusCodes.Status404NotFound,
                "Not Found: this port serves /metrics, /health, /livez and /readyz");

    private static bool IsListed(IReadOnlyList<string> list, string text) =>
        list.Contains(text, StringComparer.OrdinalIgnoreCase);

    private Task DenyAsync(HttpContext http, int status, string message)
    {
        api.Audit?.Record(HttpAudit.Describe(http, route: null, status));
        return PlainText.SendAsync(http.Response, status, message);
    }

    private bool IsMonitoring(HttpContext http) => FindRoute(http)?.Verbs[0].Operation == OperationTable.Monitor;

    // Whether the request is a write from an origin that is not allowed. CORS alone does not block these, because
    // browsers open WebSockets, load images and send plain POSTs without a preflight request.
    private bool IsForbiddenWrite(HttpContext http, bool isForGateway, bool isOriginAllowed)
    {
        var (request, method) = (http.Request, http.Request.Method);
        if (isOriginAllowed)
        {
            return false;
        }

        var isSafeMethod = HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method);
        if (IsCrossOrigin(request))
        {
            return isForGateway || !isSafeMethod || FindWrite(http) is not null;
        }

        // AdminGuard checks the origin of admin requests.
        return NamesOtherHost(request)
            && (isForGateway || FindWrite(http) is { Access: not (Access.Admin or Access.Setup or Access.Join) });
    }

    private Operation? FindWrite(HttpContext http) =>
        FindRoute(http)?.Find(http.Request.Method)?.Operation is { Effect: not OperationEffect.Read } op ? op : null;

    private Route? FindRoute(HttpContext http) =>
        RequestTarget.TryParse(RawTarget.Of(http), out var target) ? api.Routes.Match(target.Path, out _) : null;

    private bool TryAllowOrigin(HttpContext http)
    {
        if (access.Origins.Count == 0)
        {
            return false;
        }

        var origin = _takesAnyOrigin ? WebAccess.Any : http.Request.Headers.Origin.ToString();
        var headers = http.Response.Headers;
        headers.Vary = "Origin";
        if (!IsListed(access.Origins, origin))
        {
            return false;
        }

        headers.AccessControlAllowOrigin = origin;
        headers.AccessControlAllowMethods = "POST, GET, OPTIONS, PUT, DELETE";
        headers.AccessControlAllowHeaders = "accept, content-type, authorization";
        return true;
    }
}
