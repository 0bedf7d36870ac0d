using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Api.Dashboard;
using Quorate.Server.Api.Http.Compat;
using Quorate.Server.Api.Http.Metrics;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>
/// The simple HTTP API; see docs/develop/http-api.md. Routes each request by its raw target. An unexpected exception
/// results in a 500 response.
/// </summary>
internal sealed class HttpApi
{
    private static readonly Failure Stopping = Failures.Of(RefusalReason.ShuttingDown);

    private static readonly Failure Failed = new(
        FailureCode.Internal, "internal server error; the request may or may not have been applied");

    private readonly ServiceLayer _services;
    private readonly WebAccess _web;
    private readonly ServerMetrics _metrics;
    private readonly ILogger _logger;
    private readonly Responder _responder;
    private readonly Action<Exception> _mustStop;

    /// <summary>Builds the API over the service layer.</summary>
    /// <param name="services">The service layer.</param>
    /// <param name="options">The node's options, including its limits.</param>
    /// <param name="settings">The member's settings, for status.</param>
    /// <param name="tools">The clock, the metrics and the logger.</param>
    /// <param name="mustStop">Stops the node when an invariant is violated.</param>
    public HttpApi(
        ServiceLayer services,
        ServerOptions options,
        MemberOptions settings,
        HttpApiServices tools,
        Action<Exception> mustStop)
    {
        _services = services;
        _web = options.Web;
        var time = tools.Time;
        _metrics = tools.Metrics;
        _logger = tools.Logger;
        _mustStop = mustStop;

        var (kv, cluster, usualTimeout) = (services.Kv, services.Cluster, services.UsualTimeout);
        _responder = new Responder(cluster);
        var redirects = new Redirects(cluster, _responder);
        var mode = ModeOf(options.Compat, cluster, redirects);
        var writes = new Writes(kv, services.Transactions, services.TtlWrites, cluster, _responder, redirects, mode);
        var reads = new KeyReads(kv, services.History, services.Leases, cluster, _responder, redirects, mode);
        var ranges = new RangeReads(
            kv, services.History, cluster, _responder, redirects, services.Monitor, services.Leases);
        var requests = new ClusterRequests(_responder, time, usualTimeout, options.RequestTimeoutMax);
        var endpoints = new Endpoints(
            new KvEndpoints(options, time, usualTimeout, _responder, writes, reads),
            new RangeEndpoint(options, time, usualTimeout, _responder, writes, ranges),
            new TxnEndpoint(options, time, usualTimeout, _responder, writes, services.Limits),
            new HistoryEndpoint(services, options, time, _responder, redirects),
            new WatchEndpoint(services, options, time, _responder),
            new CompactEndpoint(options, time, usualTimeout, _responder, writes),
            new AlarmsEndpoint(services.Alarms, cluster, _responder),
            new PoliciesEndpoint(services.Policies, cluster, _responder),
            new StatusEndpoint(services, options, settings, tools.Security, _responder),
            new TopEndpoint(services, new OtherMembers(services, time), _responder, options.RequestTimeoutMax),
            new HealthEndpoints(services.Health, _responder, _metrics),
            new MetricsEndpoint(services, _metrics, () => Routes!.All, tools.Security?.Tls),
            requests,
            new MembersEndpoint(cluster, _responder, settings.TickInterval),
            new DrainEndpoint(cluster, services.Drain, _responder, redirects),
            new LeaderEndpoint(cluster, _responder, redirects, settings.TickInterval),
            new JoinEndpoint(cluster, requests, _responder),
            new PlainKvEndpoint(_responder, writes, reads, time, usualTimeout),
            new SetupEndpoint(services.Setup, cluster, _responder),
            new ProcessEndpoint(cluster, services.Ends, _responder, settings));
        Routes = new RouteTable(endpoints, _web.HasDashboard
            ? DashboardRoutes.Create(services, options, settings, tools, _responder, endpoints, () => Routes!.All)
            : []);
    }

    public RouteTable Routes { get; }

    /// <inheritdoc cref="ServiceLayer.Audit"/>
    public AuditLog? Audit => _services.Audit;

    /// <summary>Handles one request.</summary>
    public async Task HandleAsync(HttpContext http)
    {
        var scope = CallScope.Begin(_services, OperationTable.StaticContent);
        using var span = ServerTraces.AreWanted ? ServerTraces.Begin("HTTP", http.Request.Headers.TraceParent) : null;
        Route? route = null;
        var isAbandoned = false;
        var sendingError = Task.CompletedTask;
        try
        {
            await RespondAsync(http, ref scope, out route);
        }
        catch (Exception exception) when (IsCallerGone(http, exception))
        {
            isAbandoned = !http.Response.HasStarted;
            http.Abort();
        }
        catch (Exception exception)
        {
            sendingError = SendLateErrorAsync(http, exception switch
            {
                BadHttpRequestException invalid => ErrorOf(invalid),
                OverBudgetException over => ApiError.Of(over.Rejection),
                _ => ReportUnexpected(http, exception),
            });
        }

        await sendingError;
        var status = isAbandoned ? StatusCodes.Status499ClientClosedRequest : http.Response.StatusCode;
        End(http, scope, route, status, span);
    }

    private ApiError ReportUnexpected(HttpContext http, Exception exception)
    {
        _logger.RequestFailed(exception, http.Request.Method, RawTarget.Of(http));
        if (InvariantFaults.Find(exception) is { } violation)
        {
            _mustStop(violation);
        }

        return ApiError.Of(Failed);
    }

    private void End(HttpContext http, CallScope scope, Route? route, int status, Activity? span)
    {
        var caller = http.Features.Get<Caller>();
        var elapsed = scope.End(
            _services, caller, RawTarget.Of(http).Length + (caller?.Usage.BodyBytes ?? 0),
            HttpAudit.ResultOf(status, http.Features.Get<ApiError>()), (http, route, status),
            static of => HttpAudit.Describe(of.http, of.route, of.status));
        route?.Latency.Add(elapsed);
        _metrics.RequestCompleted(route?.Name ?? "none", status, elapsed);
        if (span is { Recorded: true })
        {
            span.DisplayName = $"{http.Request.Method} {route?.Path}";
            span.SetTag("http.response.status_code", status);
            span.SetStatus(status >= StatusCodes.Status500InternalServerError ? ActivityStatusCode.Error : default);
        }
    }

    private Task RespondAsync(HttpContext http, ref CallScope scope, out Route? route)
    {
        route = null;
        if (_services.IsStopping)
        {
            http.Response.Headers.Connection = "close";
            return _responder.SendErrorAsync(http, Stopping);
        }

        var asksForMethods = HttpMethods.IsOptions(http.Request.Method);
        if (!RequestTarget.TryParse(RawTarget.Of(http), out var target))
        {
            return asksForMethods && RawTarget.Of(http) == "*"
                ? Responder.SendMethodsAsync(http.Response, Routes.Allowed)
                : _responder.SendErrorAsync(http, NoSuchPath(RawTarget.Of(http)));
        }

        route = Routes.Match(target.Path, out var rest);
        if (route is null)
        {
            return target.Path is "/" && _web.HasDashboard && DashboardRoutes.WantsPage(http.Request)
                ? DashboardRoutes.RedirectAsync(http)
                : _responder.SendErrorAsync(http, NoSuchPath(target.Path));
        }

        if (asksForMethods)
        {
            return Responder.SendMethodsAsync(http.Response, route.Allowed);
        }

        if (route.Find(http.Request.Method) is not { } verb)
        {
            return _responder.SendErrorAsync(http, WrongMethod(route, http.Request.Method));
        }

        var isDryRun = verb.Operation.Effect == OperationEffect.Edit && HttpAudit.IsDryRun(target.Query);
        scope = scope with { Operation = isDryRun ? verb.Operation.AsDryRun() : verb.Operation };
        var credentials = HttpCallers.CredentialsOf(http);
        if (HttpCallers.IsWebPage(http.Request.Headers))
        {
            credentials = credentials.FromWebPage(BrowserRequests.IsOwnPage(http.Request, _web));
        }

        // Avoid RequestAborted for puts and gets, because Kestrel creates that token on demand, which has a cost.
        var gone = verb.Operation.Access == Access.Scoped && credentials.Basic is null ? default : http.RequestAborted;
        var admission = scope.AdmitAsync(_services, credentials, bytes: 0, deadline: null, gone);
        return admission.IsCompletedSuccessfully
            ? ServeAsync(http, verb, admission.Result, rest, target.Query)
            : ServeLaterAsync(http, verb, admission, rest.ToString(), target.Query.ToString());
    }

    private async Task ServeLaterAsync(
        HttpContext http, Verb verb, ValueTask<(Caller, Failure?)> admission, string rest, string query)
    {
        var admitted = await admission;
        await ServeAsync(http, verb, admitted, rest, query);
    }

    // Runs the request's handler. If the request was denied, sends the error instead, without reading the body.
    private Task ServeAsync(
        HttpContext http, Verb verb, (Caller Caller, Failure? Denial) admitted, ReadOnlySpan<char> rest,
        ReadOnlySpan<char> query)
    {
        http.Features.Set(admitted.Caller);
        return admitted.Denial is { } denial
            ? _responder.SendErrorAsync(http, denial)
            : verb.Handler(http, rest, query);
    }

    private KvCompat ModeOf(Quorate.Server.Compat compat, ClusterCalls cluster, Redirects redirects) => compat switch
    {
        Quorate.Server.Compat.Raftdb => new RaftdbCompat(redirects),
        Quorate.Server.Compat.Balsa => new BalsaCompat(cluster, _responder, _logger),
        _ => new KvCompat(),
    };

    // A response that has already started cannot be replaced with an error, so it is aborted.
    private async Task SendLateErrorAsync(HttpContext http, ApiError error)
    {
        if (http.Response.HasStarted)
        {
            http.Abort();
            return;
        }

        http.Response.Clear();
        http.Response.Headers.Connection = "close";
        await _responder.SendErrorAsync(http, error);
    }

    private static bool IsCallerGone(HttpContext http, Exception exception) =>
        http.RequestAborted.IsCancellationRequested
        && exception is (OperationCanceledException or IOException) and not BadHttpRequestException;

    private static ApiError ErrorOf(BadHttpRequestException exception) => exception.StatusCode switch
    {
        StatusCodes.Status413PayloadTooLarge => ApiError.Of(new Failure(FailureCode.TooLarge, exception.Message)),
        StatusCodes.Status408RequestTimeout => ApiError.TooSlow("timed out reading the request body"),
        _ => ApiError.Invalid("the request body is truncated or malformed"),
    };

    // The root is what a new user tries first.
    private ApiError NoSuchPath(ReadOnlySpan<char> path) => ApiError.NotFound(path is "/"
        ? "unknown path /; try GET /status, PUT /key/KEY, GET /key/KEY or GET /range?prefix=PREFIX"
            + (_web.HasDashboard ? ", or open /ui/ in a browser" : "")
        : $"unknown path {path}");

    private static ApiError WrongMethod(Route route, string method) =>
        ApiError.WrongMethod(
            $"method {method} is not allowed for this path; allowed methods: {route.Allowed}", route.Allowed);
}

/// <summary>Dependencies shared by all parts of the HTTP API.</summary>
internal sealed record HttpApiServices(TimeProvider Time, ServerMetrics Metrics, ILogger Logger)
{
    /// <summary>
    /// What status and metrics report about certificates and insecure listeners. Null if the API runs without network
    /// listeners.
    /// </summary>
    public SecurityStatus? Security { get; init; }
}
