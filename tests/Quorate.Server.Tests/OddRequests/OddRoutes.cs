using System.Buffers.Text;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Quorate.Server.Api.Http;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>
/// Generates fuzzed requests for every route and method of the HTTP API. The test fails if this class defines no inputs
/// for a route.
/// </summary>
internal sealed class OddRoutes(OddValues values)
{
    private const int Weight = 4;
    private static readonly string[] OfKeys = ["level", "encoding", "verbose", "redirect", "wait", "timeout"];
    private static readonly string[] OfPuts = [.. OfKeys, "ttl"];
    private static readonly string[] OfCluster = ["timeout", "force"];
    private static readonly string[] OfPages = ["cursor", "limit", "level"];
    private static readonly string[] OfRanges = ["prefix", "start", "end", .. OfKeys];

    private static readonly string[] OfReads =
    [
        .. OfRanges, "cursor", "limit", "max_bytes", "revision", "order", "sort_by", "keys_only", "count", "count_only",
        "at",
    ];

    public static IEnumerable<OddTarget> Of(RouteTable table) =>
        from route in table.All
        from method in route.Allowed.Split(", ")
        let weight = method is "HEAD" or "OPTIONS" ? 1 : route.Name is "txn" or "range" ? 5 * Weight : Weight
        select new OddTarget($"{method} {route.Path}", weight, values => new OddRoutes(values).Draw(route, method));

    // Status 500 is a bug, with two exceptions. The body may report a corruption alarm, because a fuzzed
    // Maintenance.Alarm call can raise one. Or the body may be empty, as for HEAD, so that the cause is unknown here.
    // An exception behind an empty 500 still shows up in the node's log.
    private static OddResult ResultOf(HttpStatusCode status, string body) => new(
        Succeeded: status < HttpStatusCode.MultipleChoices,
        status == HttpStatusCode.InternalServerError && body.Length > 0 && !body.Contains("\"code\":\"corrupt\"")
            ? $"500: {body}"
            : null);

    private static string Escape(byte[] bytes) => string.Concat(bytes.Select(static one => $"%{one:x2}"));

    private OddCall Draw(Route route, string method)
    {
        values.NamesRunningMembers = method != "DELETE" && route.Path != "/shutdown";
        var (parameters, body) = InputsOf(route, method);
        var rest = route.Name switch
        {
            "members" => Uri.EscapeDataString(values.MemberName()),
            "readyz" or "livez" => values.Pick("data_corruption", "serializable_read", "linearizable_read", Key()),
            "ui" => values.Pick("", "dashboard/app.js", "lib/dom.js", Key()),
            _ => Key(),
        };
        var query = string.Join('&', parameters.Select(name => $"{name}={ValueOf(name, route)}"));
        var target = $"{route.Path.Replace("**", "*").Replace("*", rest)}?{query}".TrimEnd('?');
        var request = new OddHttpRequest(method, target, method is "POST" or "PUT" ? body : null)
        {
            Headers = values.Chance(0.3) ? [Header()] : [],
            IsHttp2 = values.Chance(0.5),
            IsOpenEnded = route.Name is "watch" or "ui_events",
        };
        return request.ToCall(ResultOf);
    }

    private (IEnumerable<string> Parameters, string? Body) InputsOf(Route route, string method) => route.Path switch
    {
        "/key/**" => (Some(method == "GET" ? [.. OfKeys, "at"] : OfPuts), Value()),
        "/key" when method == "POST" => (Some(OfPuts), Json(Pairs())),
        "/key" => ([.. Some(method == "PUT" ? OfPuts : OfKeys), .. Most("key")], Value()),
        "/range" when method == "DELETE" => (Some([.. OfRanges, "all", "prev_kv"]), null),
        "/range" when values.Chance(0.3) =>
            ([.. Some([.. OfRanges, "cursor", "limit", "at"]), .. Most(values.Pick("match", "folders"))], null),
        "/range" => (Some(OfReads), null),
        "/watch" => (Some([.. OfRanges, "revision", "match", "initial"]), null),
        "/history" or "/history/**" when method == "DELETE" => (Some([.. OfRanges, "all"]), null),
        "/history" or "/history/**" =>
            (Some(["prefix", .. OfPages, "since", "until", "author", "limit_per_revision", "readable"]), null),
        "/diff" or "/diff/**" => ([.. Some(["start", "end", .. OfPages, "to", "keys_only"]), .. Most("from")], null),
        "/revert" or "/revert/**" =>
            ([.. Some(["prefix", "all", "dry_run", "preview"]), .. Most(values.Pick("to", "revision"))], null),
        "/bulk-delete" => ([.. Some(["include_leased", "dry_run", "preview"]), .. Most("prefix")], null),
        "/copy" or "/move" =>
            ([.. Some(["prefix", "overwrite", "dry_run", "preview"]), .. Most("source", "destination")], null),
        "/txn" => (Some(OfKeys), Json(Transaction())),
        "/compact" => (Some(OfKeys), Json(Fields(("revision", values.Revision())))),
        "/policies" when method == "DELETE" => (Most(values.Pick("prefix", "prefixBase64", "user")), null),
        "/policies" => (Some(OfCluster), Json(Fields(
            (values.Pick("prefix", "prefix", "prefixBase64", "user"), KeyText()),
            (values.Pick("keepHistorySeconds", "maxBytes", "maxKeys", "maxLeases"), values.Number())))),
        "/set" => (Most("key", "value"), values.Chance(0.2) ? $"value={Key()}" : null),
        "/get" or "/remove" => (Most("key"), null),
        "/status" or "/version" or "/metrics" or "/health" or "/readyz" or "/readyz/*" or "/livez" or "/livez/*" =>
            (Some(["verbose", "serializable", "exclude"]), null),
        "/alarms" or "/members/*/promote" or "/leader/step-down" or "/election" or "/init" or "/info" =>
            (Some(OfCluster), null),
        "/members/*/drain" => ([.. Some(OfCluster), "duration"], null),
        "/top" => ([.. Some(["by", "limit", "timeout"]), "scope"], null),
        "/members" or "/members/" => (Some(OfCluster), Json(Member("name", "learner", "announce"))),
        "/members/*" => (Some(OfCluster), Json(Member())),
        "/members/*/replace" => (Some(OfCluster), Json(Member("name"))),
        "/ui" or "/ui/**" => (Some(["verbose"]), null),
        "/ui/api/events" => (Most("changes", "changes_after"), null),
        "/ui/api/keys" => (Some(["prefix", .. OfPages]), null),
        "/ui/api/keys/search" => ([.. Some(["prefix", "values", "deleted", .. OfPages]), .. Most("text")], null),
        "/ui/api/keys/history" => ([.. Some(["before", "limit", "level"]), .. Most("key")], null),
        "/ui/api/keys/value" => (Most("key", "revision"), null),
        "/ui/api/compare" => (Most("source", "destination"), null),
        "/ui/api/classify" => ([], $"[{Json(Fields(("key", KeyText()), ("lease", values.Text())))}]"),
        "/ui/api/leases" => (Some(["id", .. OfPages]), null),
        "/ui/api/locks" => (Some(OfPages), null),
        "/ui/api/login" => (Some(OfCluster), Json(Fields(("name", values.Text()), ("password", values.Text())))),
        "/leader" or "/ui/api/leader" => (Some(OfCluster), Json(Fields(("to", values.MemberName())))),
        "/join" when method == "POST" && values.Chance(0.7) => ([], Json(Fields(
            ("id", values.MemberName()), (values.Pick("addr", "raftAddr"), values.Address()),
            ("httpAddr", values.Address())))),
        "/join" => (Most("nodeId", "raftPort", "host"), null),
        "/setup" => (Some(OfCluster), Json(Plan())),

        // The /shutdown and /kill bodies never name the node under test, because a valid request would stop it.
        "/shutdown" => (Some(OfCluster), Plan(leader: $"other{values.Text()}").ToJsonString()),
        "/kill" => (Some(OfCluster), new JsonObject
        {
            ["clusterId"] = values.Text(),
            ["memberId"] = values.Text(),
            ["onBehalf"] = values.Text(),
        }.ToJsonString()),
        _ => throw new NotSupportedException($"Add the parameters and the body of {route.Path} here."),
    };

    private string ValueOf(string parameter, Route route) => parameter switch
    {
        "host" => Uri.EscapeDataString(values.Pick(OddAddresses.Hosts)),
        "raftPort" => values.Pick(values.Addresses.Ports),
        _ when values.Chance(0.05) => Key(),
        "key" when route.Name == "keys" => Base64Url.EncodeToString(values.Bytes()),
        "key" or "prefix" or "changes" when route.Name.StartsWith("ui_", StringComparison.Ordinal) =>
            Base64Url.EncodeToString(values.Bytes()),
        "prefix" when route.Name is "copy" or "move" => "true",
        "source" or "destination" or "author" => Key(),
        "at" or "from" or "to" or "since" or "until" => values.Chance(0.6)
            ? $"{values.Revision()}"
            : values.Pick("now", "0s", "1s+ago", "1970-01-01", "9999-12-31T23:59:59-14:00", $"{values.Number()}d"),
        "key" or "value" or "prefix" or "start" or "end" or "text" => Key(),
        "match" => Escape(OddPatterns.Draw(values)),
        "id" => $"{values.Number():x}",
        "cursor" or "preview" => Base64Url.EncodeToString(values.Bytes()),
        "level" => values.Pick("default", "consistent", "stale"),
        "by" => values.Pick("requests", "bytes", "time"),
        "scope" => "member",
        "encoding" => "base64",
        "wait" or "timeout" => values.Pick("0s", "0.1us", "1ms", "100ms", "0m0.2s", "-1s", "25h", $"{new('9', 400)}s"),
        "ttl" => values.Pick("1", "2s", "1h", "1h", "0", "1500ms", "-1s", "9000000000", $"{values.Number()}"),
        "limit" or "limit_per_revision" or "max_bytes" => $"{values.Number()}",
        "revision" or "before" or "changes_after" => $"{values.Revision()}",
        "order" => values.Pick("ascend", "descend"),
        "sort_by" => values.Pick("key", "create", "modify", "version", "value"),
        "nodeId" => Uri.EscapeDataString(values.MemberName()),
        "exclude" => values.Pick("NOSPACE", "CORRUPT", "data_corruption"),
        _ => values.Pick("", "true", "true", "false"),
    };

    private (string, string) Header() => values.Pick(
        ("Idempotency-Key", values.Pick("", "a", "b", new string('k', 3000))),
        (values.Pick("If-Match", "If-None-Match"), values.Pick("*", "\"", "W/\"1\"", $"\"{values.Revision()}\"")),
        ("Last-Event-ID", $"{values.Revision()}"),
        ("Accept", values.Pick("application/octet-stream", "application/json;q=NaN", "*/*;q=", ",;")),
        ("traceparent", "00-0-0-0"));

    private string Key() => values.Chance(0.1) ? values.Pick("%", "%f", "..", "a/../b", "+") : Escape(values.Bytes());

    private string Value() => values.Chance(0.5) ? Convert.ToBase64String(values.Bytes()) : values.Text();

    private string KeyText() => Encoding.Latin1.GetString(values.Bytes());

    private string Json(JsonObject body) => OddJson.Write(body, values);

    private string[] Some(string[] names) => [.. names.Where(_ => values.Chance(0.2))];

    private string[] Most(params string[] names) => [.. names.Where(_ => values.Chance(0.9))];

    private JsonObject Fields(params (string Name, JsonNode? Value)[] fields) =>
        new(from field in fields where values.Chance(0.93) select KeyValuePair.Create(field.Name, field.Value));

    private JsonArray List(Func<JsonNode?> draw, int count) => [.. Enumerable.Range(0, count).Select(_ => draw())];

    private JsonObject Pairs() =>
        Fields([.. Enumerable.Range(0, values.Count()).Select(_ => KeyText()).Distinct()
            .Select(key => (key, (JsonNode?)Value()))]);

    private JsonObject Transaction() => Fields(
        ("base", values.Revision()),
        ("label", values.Text()),
        ("reads", List(() => Fields(Span()), values.Below(2))),
        ("conditions", List(Condition, values.Below(2))),
        ("writes", List(Write, values.Below(4))));

    private (string, JsonNode?)[] Span() =>
        values.Chance(0.3) ? [("start", KeyText()), ("end", KeyText())] : [(values.Pick("key", "prefix"), KeyText())];

    private JsonObject Condition() => Fields(
    [
        .. Span(), ("is", values.Pick("=", ">", "<", "!=")),
        values.Chance(0.3)
            ? ("value", Value())
            : (values.Pick("modRevision", "createRevision", "version"), values.Revision()),
    ]);

    private JsonObject Write() => values.Below(3) switch
    {
        0 => Fields(("op", "put"), ("key", KeyText()), ("value", Value())),
        1 => Fields(("op", "adjust"), ("key", KeyText()), ("by", values.Number())),
        _ => Fields([("op", "remove"), .. Span()]),
    };

    private JsonObject Member(params string[] more) => Fields(
    [
        values.Chance(0.6)
            ? ("address", values.Address())
            : ("peerUrls", List(() => values.Address(), Math.Min(values.Count(), 9))),
        .. more.Append("force")
            .Select(name => (name, name == "name" ? values.MemberName() : (JsonNode)values.Chance(0.5))),
    ]);

    private JsonObject Plan(string? leader = null)
    {
        var count = values.Pick(0, 0, 1, 2);
        var plan = Fields(
            ("leaderAddr", values.Address()),
            ("leaderRaftAddr", values.Chance(0.6) ? values.Addresses.Own[0] : values.Address()),
            ("clientIds", List(() => values.MemberName(), count)),
            ("clientAddrs", List(() => values.Address(), count)),
            ("clientRaftAddrs", List(() => values.Address(), count)));
        plan["leaderId"] = leader ?? values.MemberName();
        return plan;
    }
}
