using System.Collections.Frozen;
using Quorate.Server.Api.Http.Compat;
using Quorate.Server.Api.Http.Metrics;
using Quorate.Server.Services;
using static Quorate.Server.Api.Http.HttpAudit;
using Op = Quorate.Server.Services.OperationTable;

namespace Quorate.Server.Api.Http;

/// <summary>Every route of the HTTP API, each written once: method, path, operation, handler.</summary>
internal sealed class RouteTable
{
    // Each row has the route's name in metrics, its path, the audit target in its URL, and its methods.
    private static readonly (string Name, string Path, UrlTarget? Target, Func<Endpoints, Verb[]> Verbs)[] Rows =
    [
        ("key", "/key/**", Keys, to => [new("GET", Op.Range, to.Kv.InPath(to.Kv.GetAsync)),
            new("PUT", Op.Put, to.Kv.InPath(to.Kv.PutAsync)),
            new("DELETE", Op.DeleteRange, to.Kv.InPath(to.Kv.DeleteAsync))]),
        ("keys", "/key", Base64Key, to => [new("GET", Op.Range, to.Kv.InQuery(to.Kv.GetAsync)),
            new("POST", Op.Put, to.Kv.PostAsync), new("PUT", Op.Put, to.Kv.InQuery(to.Kv.PutAsync)),
            new("DELETE", Op.DeleteRange, to.Kv.InQuery(to.Kv.DeleteAsync))]),
        ("range", "/range", Keys, to =>
            [new("GET", Op.Range, to.Ranges.GetAsync), new("DELETE", Op.DeleteRange, to.Ranges.DeleteAsync)]),
        ("txn", "/txn", null, to => [new("POST", Op.Commit, to.Txn.PostAsync)]),
        ("watch", "/watch", Keys, to => [new("GET", Op.Watch, to.Watch.GetAsync)]),
        ("history", "/history", Keys, to => History(to, keyInPath: false)),
        ("history", "/history/**", Keys, to => History(to, keyInPath: true)),
        ("diff", "/diff", Keys, to => [new("GET", Op.History, to.History.Diff(keyInPath: false))]),
        ("diff", "/diff/**", Keys, to => [new("GET", Op.History, to.History.Diff(keyInPath: true))]),
        ("revert", "/revert", Reverted, to => [new("POST", Op.Revert, to.History.Revert(keyInPath: false))]),
        ("revert", "/revert/**", Reverted, to => [new("POST", Op.Revert, to.History.Revert(keyInPath: true))]),
        ("copy", "/copy", Copied(isMove: false), to => [new("POST", Op.Copy, to.History.Copy(isMove: false))]),
        ("move", "/move", Copied(isMove: true), to => [new("POST", Op.Copy, to.History.Copy(isMove: true))]),
        ("bulk-delete", "/bulk-delete", Keys, to => [new("POST", Op.BulkDelete, to.History.BulkDelete())]),
        ("compact", "/compact", null, to => [new("POST", Op.Compact, to.Compact.PostAsync)]),

        ("alarms", "/alarms", null, to => [to.Timed("GET", Op.AlarmList, to.Alarms.ListAsync),
            to.Timed("DELETE", Op.AlarmChange, to.Alarms.DisarmAsync)]),
        ("policies", "/policies", PoliciesEndpoint.TargetOf, to => [
            to.Timed("GET", Op.PolicyList, to.Policies.ListAsync),
            to.Timed("POST", Op.PolicyChange, to.Policies.SetAsync),
            new("DELETE", Op.PolicyChange, to.Cluster.Timed(to.Policies.DeleteAsync, PoliciesEndpoint.Subjects))]),

        ("status", "/status", null, to => [new("GET", Op.Status, to.Status.GetAsync)]),
        ("top", "/top", null, to => [new("GET", Op.Top, to.Top.GetAsync)]),
        ("health", "/health", null, to => [new("GET", Op.Monitor, to.Health.HealthAsync)]),
        ("readyz", "/readyz", null, to => [new("GET", Op.Monitor, to.Health.ReadyAsync)]),
        ("readyz", "/readyz/*", null, to => [new("GET", Op.Monitor, to.Health.ReadyAsync)]),
        ("livez", "/livez", null, to => [new("GET", Op.Monitor, to.Health.LiveAsync)]),
        ("livez", "/livez/*", null, to => [new("GET", Op.Monitor, to.Health.LiveAsync)]),
        ("version", "/version", null, to => [new("GET", Op.StaticContent, to.Health.VersionAsync)]),
        ("metrics", "/metrics", null, to => [new("GET", Op.Monitor, to.Metrics.GetAsync)]),

        ("members", "/members", null, ListOfMembers),
        ("members", "/members/", null, ListOfMembers),
        ("members", "/members/*", NamedMember, to => [to.Timed("GET", Op.MemberList, to.Members.GetAsync),
            to.Timed("PUT", Op.MemberChange, to.Members.UpdateAsync),
            to.Timed("DELETE", Op.MemberChange, to.Members.RemoveAsync)]),
        ("members", "/members/*/promote", NamedMember, to =>
            [to.Timed("POST", Op.MemberChange, to.Members.PromoteAsync)]),
        ("members", "/members/*/replace", NamedMember, to =>
            [to.Timed("POST", Op.MemberChange, to.Members.ReplaceAsync)]),
        ("members", "/members/*/drain", NamedMember, to => [
            new("POST", Op.NodeControl, to.Cluster.Timed(to.Drain.BeginAsync, [DrainEndpoint.Duration])),
            to.Timed("DELETE", Op.NodeControl, to.Drain.EndAsync)]),
        ("leader", "/leader", null, to => [to.Timed("GET", Op.MemberList, to.Leader.GetAsync),
            to.Timed("POST", Op.MoveLeader, to.Leader.TransferAsync)]),
        ("stepdown", "/leader/step-down", null, to => [to.Timed("POST", Op.MoveLeader, to.Leader.StepDownAsync)]),
        ("election", "/election", null, to => [to.Timed("POST", Op.MoveLeader, to.Leader.ElectAsync)]),

        // Compatibility route for clients of the raftdb, hraftd and balsa stores. POST can be opened to other hosts,
        // but GET always needs admin access. Any web page can make a browser send a GET, without an Origin header that
        // would reveal the page.
        ("join", "/join", null, to =>
            [new("GET", Op.MemberChange, to.Join.RespondAsync), new("POST", Op.MemberJoin, to.Join.RespondAsync)]),

        // Compatibility routes for clients of the balsa key/value store.
        ("set", "/set", PlainKey, to => GetOrPost(Op.Put, to.PlainKv.SetAsync)),
        ("get", "/get", PlainKey, to => GetOrPost(Op.Range, to.PlainKv.GetAsync)),
        ("remove", "/remove", PlainKey, to => GetOrPost(Op.DeleteRange, to.PlainKv.RemoveAsync)),

        // Compatibility routes for clients of EASC, another store. They imitate its cluster management API.
        ("setup", "/setup", null, to => [to.Timed("POST", Op.ClusterControl, to.Setup.PostAsync)]),
        ("shutdown", "/shutdown", null, to => [to.Timed("POST", Op.ClusterControl, to.Process.ShutdownAsync)]),
        ("kill", "/kill", null, to => [to.Timed("POST", Op.NodeControl, to.Process.KillAsync)]),
        ("init", "/init", null, to => [to.Timed("POST", Op.NodeControl, to.Process.InitAsync)]),
        ("info", "/info", null, to => GetOrPost(Op.MemberList, to.Cluster.Timed(to.Process.InfoAsync))),
    ];

    private readonly FrozenDictionary<string, Route>.AlternateLookup<ReadOnlySpan<char>> _exact;
    private readonly Route[] _patterns;

    /// <summary>Binds the routes to their endpoints.</summary>
    /// <param name="endpoints">The endpoints of the API.</param>
    /// <param name="dashboard">The routes of the dashboard; none if it is off.</param>
    public RouteTable(Endpoints endpoints, IEnumerable<Route> dashboard)
    {
        var own = Rows.Select(row => new Route(row.Name, row.Path, row.Verbs(endpoints)) { Target = row.Target });
        All = [.. own, .. dashboard];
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

    private static Verb[] GetOrPost(Operation operation, RouteHandler handler) =>
        [new("GET", operation, handler), new("POST", operation, handler)];

    private static Verb[] History(Endpoints to, bool keyInPath) =>
        [new("GET", Op.History, to.History.Changes(keyInPath)), new("DELETE", Op.Purge, to.History.Purge(keyInPath))];

    private static Verb[] ListOfMembers(Endpoints to) =>
        [to.Timed("GET", Op.MemberList, to.Members.ListAsync), to.Timed("POST", Op.MemberChange, to.Members.AddAsync)];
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
    DrainEndpoint Drain,
    LeaderEndpoint Leader,
    JoinEndpoint Join,
    PlainKvEndpoint PlainKv,
    SetupEndpoint Setup,
    ProcessEndpoint Process)
{
    public Verb Timed(string method, Operation operation, Func<ClusterRequest, Task> handler) =>
        new(method, operation, Cluster.Timed(handler));
}
