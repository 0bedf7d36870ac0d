using System.Collections.Frozen;
using Quorate.Server.Api.Http.Compat;
using Quorate.Server.Api.Http.Metrics;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Every route of the HTTP API, each written once: method, path, access, handler.</summary>
internal sealed class RouteTable
{
    // Each row has the route's name in metrics, its path, and the handlers of its methods.
    private static readonly (string Name, string Path, Func<Endpoints, Verb[]> Verbs)[] Rows =
    [
        ("key", "/key/**", to => [Keys("GET", to.Kv.InPath(to.Kv.GetAsync)), Keys("PUT", to.Kv.InPath(to.Kv.PutAsync)),
            Keys("DELETE", to.Kv.InPath(to.Kv.DeleteAsync))]),
        ("keys", "/key", to => [Keys("GET", to.Kv.InQuery(to.Kv.GetAsync)), Keys("POST", to.Kv.PostAsync),
            Keys("PUT", to.Kv.InQuery(to.Kv.PutAsync)), Keys("DELETE", to.Kv.InQuery(to.Kv.DeleteAsync))]),
        ("range", "/range", to => [Keys("GET", to.Ranges.GetAsync), Keys("DELETE", to.Ranges.DeleteAsync)]),

        // The handler applies the rate limit itself, after parsing the body, because a transaction that only deletes
        // keys is limited differently.
        ("txn", "/txn", to => [Keys("POST", to.Txn.PostAsync) with { OverRate = OverRate.Ignore }]),
        ("watch", "/watch", to => [Delayed("GET", to.Watch.GetAsync)]),
        ("history", "/history", to => History(to, keyInPath: false)),
        ("history", "/history/**", to => History(to, keyInPath: true)),
        ("diff", "/diff", to => [Keys("GET", to.History.Diff(keyInPath: false))]),
        ("diff", "/diff/**", to => [Keys("GET", to.History.Diff(keyInPath: true))]),
        ("revert", "/revert", to => [Keys("POST", to.History.Revert(keyInPath: false))]),
        ("revert", "/revert/**", to => [Keys("POST", to.History.Revert(keyInPath: true))]),
        ("copy", "/copy", to => [Keys("POST", to.History.Copy(isMove: false))]),
        ("move", "/move", to => [Keys("POST", to.History.Copy(isMove: true))]),
        ("compact", "/compact", to => [Admin("POST", to.Compact.PostAsync)]),

        ("alarms", "/alarms", to => [User("GET", to.Cluster.Timed(to.Alarms.ListAsync)),
            Admin("DELETE", to.Cluster.Timed(to.Alarms.DisarmAsync))]),
        ("policies", "/policies", to => [new("GET", Access.Root, to.Cluster.Timed(to.Policies.ListAsync)),
            Admin("POST", to.Cluster.Timed(to.Policies.SetAsync)),
            Admin("DELETE", to.Cluster.Timed(to.Policies.DeleteAsync, PoliciesEndpoint.Subjects))]),

        ("status", "/status", to => [new("GET", Access.UserOrPeer, to.Status.GetAsync)]),
        (TopEndpoint.RouteName, "/top", to => [Admin("GET", to.Top.GetAsync)]),
        ("health", "/health", to => [Probe(to.Health.HealthAsync)]),
        ("readyz", "/readyz", to => [Probe(to.Health.ReadyAsync)]),
        ("readyz", "/readyz/*", to => [Probe(to.Health.ReadyAsync)]),
        ("livez", "/livez", to => [Probe(to.Health.LiveAsync)]),
        ("livez", "/livez/*", to => [Probe(to.Health.LiveAsync)]),
        ("version", "/version", to => [Probe(to.Health.VersionAsync)]),
        ("metrics", "/metrics", to => [Probe(to.Metrics.GetAsync)]),

        ("members", "/members", ListOfMembers),
        ("members", "/members/", ListOfMembers),
        ("members", "/members/*", to => [User("GET", to.Cluster.Timed(to.Members.GetAsync)),
            Admin("PUT", to.Cluster.Timed(to.Members.UpdateAsync)),
            Admin("DELETE", to.Cluster.Timed(to.Members.RemoveAsync))]),
        ("members", "/members/*/promote", to => [Admin("POST", to.Cluster.Timed(to.Members.PromoteAsync))]),
        ("members", "/members/*/replace", to => [Admin("POST", to.Cluster.Timed(to.Members.ReplaceAsync))]),
        ("leader", "/leader", to => [User("GET", to.Cluster.Timed(to.Leader.GetAsync)),
            Admin("POST", to.Cluster.Timed(to.Leader.TransferAsync))]),
        ("stepdown", "/leader/step-down", to => [Admin("POST", to.Cluster.Timed(to.Leader.StepDownAsync))]),
        ("election", "/election", to => [Admin("POST", to.Cluster.Timed(to.Leader.ElectAsync))]),

        // Compatibility route for clients of the raftdb, hraftd and balsa stores. POST can be opened to other hosts,
        // but GET always needs admin access. Any web page can make a browser send a GET, without an Origin header that
        // would reveal the page.
        ("join", "/join", to => [Admin("GET", to.Join.AnswerAsync), new("POST", Access.Join, to.Join.AnswerAsync)]),

        // Compatibility routes for clients of the balsa key/value store.
        ("set", "/set", to => [Keys("GET", to.PlainKv.SetAsync), Keys("POST", to.PlainKv.SetAsync)]),
        ("get", "/get", to => [Keys("GET", to.PlainKv.GetAsync), Keys("POST", to.PlainKv.GetAsync)]),
        ("remove", "/remove", to => [Delayed("GET", to.PlainKv.RemoveAsync), Delayed("POST", to.PlainKv.RemoveAsync)]),

        // Compatibility routes for clients of EASC, another store. They imitate its cluster management API.
        ("setup", "/setup", to => [new("POST", Access.Setup, to.Cluster.Timed(to.Setup.PostAsync))]),
        ("shutdown", "/shutdown", to => [new("POST", Access.Setup, to.Cluster.Timed(to.Process.ShutdownAsync))]),
        ("kill", "/kill", to => [Admin("POST", to.Cluster.Timed(to.Process.KillAsync))]),
        ("init", "/init", to => [Admin("POST", to.Cluster.Timed(to.Process.InitAsync))]),
        ("info", "/info", to => [User("GET", to.Cluster.Timed(to.Process.InfoAsync)),
            User("POST", to.Cluster.Timed(to.Process.InfoAsync))]),
    ];

    private readonly FrozenDictionary<string, Route>.AlternateLookup<ReadOnlySpan<char>> _exact;
    private readonly Route[] _patterns;

    /// <summary>Binds the routes to their endpoints.</summary>
    /// <param name="endpoints">The endpoints of the API.</param>
    /// <param name="dashboard">The routes of the dashboard; none if it is off.</param>
    public RouteTable(Endpoints endpoints, IEnumerable<Route> dashboard)
    {
        All = [.. Rows.Select(row => new Route(row.Name, row.Path, row.Verbs(endpoints))), .. dashboard];
        Allowed = string.Join(", ", All.SelectMany(static route => route.Allowed.Split(", ")).Distinct());
        _exact = All.Where(static route => !route.HasStar)
            .ToFrozenDictionary(static route => route.Path, StringComparer.Ordinal)
            .GetAlternateLookup<ReadOnlySpan<char>>();
        _patterns = [.. All.Where(static route => route.HasStar)];
    }

    /// <summary>
    /// The API's paths, for an application that embeds the node and routes requests itself. A path that ends with a
    /// slash matches everything under it.
    /// </summary>
    public static IEnumerable<string> Beginnings { get; } =
    [
        .. Rows.Select(static row => row.Path.Split('*')[0]).Distinct(),
    ];

    public IReadOnlyList<Route> All { get; }

    /// <summary>Every method that any route supports, for <c>OPTIONS *</c>.</summary>
    public string Allowed { get; }

    /// <summary>
    /// Finds the route for a raw path, and the part that matches its wildcard. A common prefix is not enough:
    /// <c>/keys/foo</c> has no route.
    /// </summary>
    public Route? Match(ReadOnlySpan<char> path, out ReadOnlySpan<char> rest)
    {
        rest = [];
        if (_exact.TryGetValue(path, out var route))
        {
            return route;
        }

        foreach (var pattern in _patterns)
        {
            if (pattern.Matches(path, out rest))
            {
                return pattern;
            }
        }

        return null;
    }

    private static Verb Probe(RouteHandler handler) => new("GET", Access.Anyone, handler);

    private static Verb User(string method, RouteHandler handler) => new(method, Access.User, handler);

    private static Verb Keys(string method, RouteHandler handler) => new(method, Access.Scoped, handler);

    private static Verb Delayed(string method, RouteHandler handler) =>
        Keys(method, handler) with { OverRate = OverRate.Delay };

    private static Verb Admin(string method, RouteHandler handler) => new(method, Access.Admin, handler);

    private static Verb[] History(Endpoints to, bool keyInPath) =>
        [Keys("GET", to.History.Changes(keyInPath)), Admin("DELETE", to.History.Purge(keyInPath))];

    private static Verb[] ListOfMembers(Endpoints to) =>
        [User("GET", to.Cluster.Timed(to.Members.ListAsync)), Admin("POST", to.Cluster.Timed(to.Members.AddAsync))];
}

/// <summary>The endpoints that handle the routes.</summary>
internal sealed record Endpoints(
    KvEndpoints Kv,
    RangeEndpoint Ranges,
    TxnEndpoint Txn,
    HistoryEndpoint History,
    WatchEndpoint Watch,
    CompactEndpoint Compact,
    AlarmsEndpoint Alarms,
    PoliciesEndpoint Policies,
    StatusEndpoint Status,
    TopEndpoint Top,
    HealthEndpoints Health,
    MetricsEndpoint Metrics,
    ClusterRequests Cluster,
    MembersEndpoint Members,
    LeaderEndpoint Leader,
    JoinEndpoint Join,
    PlainKvEndpoint PlainKv,
    SetupEndpoint Setup,
    ProcessEndpoint Process);
