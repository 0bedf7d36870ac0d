using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;
using Op = Quorate.Server.Services.OperationTable;

namespace Quorate.Server.Api.Dashboard;

/// <summary>The routes of the dashboard; see docs/operations/dashboard.md.</summary>
internal static class DashboardRoutes
{
    /// <summary>The path of the dashboard. All of its routes are under it.</summary>
    public const string Root = "/ui";

    /// <summary>Creates the routes. They are authorized like those of the HTTP API.</summary>
    /// <param name="services">The service layer.</param>
    /// <param name="options">The node's options.</param>
    /// <param name="settings">The member's settings.</param>
    /// <param name="tools">The clock and the metrics.</param>
    /// <param name="responder">Writes responses.</param>
    /// <param name="api">The endpoints of the HTTP API.</param>
    /// <param name="routes">Returns all routes, once the table has been built.</param>
    public static Route[] Create(
        ServiceLayer services, ServerOptions options, MemberOptions settings, HttpApiServices tools,
        Responder responder, Endpoints api, Func<IEnumerable<Route>> routes)
    {
        var time = tools.Time;
        var others = new OtherMembers(services, time);
        IEventSource[] sources =
        [
            new ClusterEvents(services, options.Web, settings.TickInterval, api.Status, others, time),
            new SampleEvents(services, tools.Metrics, routes, time),
            new ChangeFeed(services, time),
        ];
        var events = new EventsEndpoint(services, sources, responder, time);
        var login = new LoginEndpoint(services.Users, responder);
        var transfer = new TransferEndpoint(services.Cluster, api.Leader, others, responder);
        var browse = new BrowseEndpoint(services, time, responder);
        return
        [
            Row("ui_events", "/ui/api/events", "GET", Op.BrowseStream, events.GetAsync),
            Row("ui_login", "/ui/api/login", "POST", Op.Authenticate, api.Cluster.Timed(login.PostAsync)),
            Row("ui_leader", "/ui/api/leader", "POST", Op.MoveLeader, api.Cluster.Timed(transfer.PostAsync)),
            Row("ui_keys", "/ui/api/keys", "GET", Op.Browse, browse.ListAsync),
            Row("ui_search", "/ui/api/keys/search", "GET", Op.Browse, browse.SearchAsync),
            Row("ui_history", "/ui/api/keys/history", "GET", Op.History, browse.HistoryAsync, HttpAudit.Keys),
            Row("ui_value", "/ui/api/keys/value", "GET", Op.Range, browse.ValueAsync, HttpAudit.Keys),
            Row("ui_compare", "/ui/api/compare", "GET", Op.History, api.History.Compare(), HttpAudit.Compared),
            Row("ui_classify", "/ui/api/classify", "POST", Op.PostedClassify, api.History.Classify()),
            Row("ui_leases", "/ui/api/leases", "GET", Op.Browse, browse.LeasesAsync),
            Row("ui_locks", "/ui/api/locks", "GET", Op.Browse, browse.LocksAsync),

            // The first matching route wins, so the wildcard route for static files comes last.
            Row("ui", Root, "GET", Op.StaticContent, static (http, _, _) => RedirectAsync(http)),
            Row("ui", "/ui/**", "GET", Op.StaticContent, (http, name, _) =>
                options.DevDashboardUrl is { } url && name is DevScript.Name
                    ? DevScript.ServeAsync(http, url, isSupervisor: false)
                : DashboardFiles.Contains(name.ToString()) ? DashboardFiles.ServeAsync(http, name.ToString())
                : responder.SendErrorAsync(http, ApiError.NotFound($"unknown path /ui/{name}"))),
        ];
    }

    /// <summary>Whether a browser is asking for a page.</summary>
    public static bool WantsPage(HttpRequest request) =>
        (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
        && request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);

    /// <summary>Redirects <c>/</c> or <c>/ui</c> to the page. The URL is relative, to keep a proxy's prefix.</summary>
    public static Task RedirectAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status302Found;
        http.Response.Headers.Location = "ui/";
        http.Response.ContentLength = 0;
        return Task.CompletedTask;
    }

    private static Route Row(
        string name, string path, string method, Operation operation, RouteHandler handler, UrlTarget? target = null) =>
        new(name, path, new Verb(method, operation, handler)) { Target = target };
}
