using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.OddRequests;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using PoliciesClient = Quorate.Protocol.V1.Policies.PoliciesClient;

namespace Quorate.Server.Tests.Permissions;

/// <summary>
/// Sends every operation that both APIs offer through each of them, and compares access, rate limits and audit records.
/// <see cref="EveryCallTests"/> also covers the operations that only one API offers.
/// </summary>
public sealed class ApiParityTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    private const string Denied = "denied", OverRate = "over rate", Admitted = "admitted";
    private const string Key = "'key':<a>", Prefix = "'key':<a>,'range_end':<b>", Url = "ftp://127.0.0.1:1";

    // Requests are JSON without the outer braces, and <text> stands for its base64. Each has the same result when it is
    // repeated. The membership changes fail, because they name no member or an invalid URL.
    private static readonly Pair[] Pairs =
    [
        new("KV/Put", Key, "PUT /key/a"),
        new("KV/Put", Key, "PUT /key?key=YQ"),
        new("KV/Put", Key, "POST /key", "'a':''"),
        new("KV/Put", Key, "GET /set?key=a&value="),
        new("KV/Range", Key, "GET /key/a"),
        new("KV/Range", Key, "GET /get?key=a"),
        new("KV/Range", Key, "GET /ui/api/keys/value?key=YQ"),
        new("KV/Range", Prefix, "GET /range?prefix=a"),
        new("History/RangeAt", Prefix + ",'at':{'revision':2}", "GET /range?prefix=a&at=2"),
        new("History/Changes", Key, "GET /history/a"),
        new("History/Diff", Prefix + ",'from':{'revision':2}", "GET /diff?prefix=a&from=2"),
        new("Watch/Watch", "'create_request':{" + Prefix + "}", "HEAD /watch?prefix=a"),
        new("History/Copy", "'source':<a>,'destination':<c>,'overwrite':true",
            "POST /copy?source=a&destination=c&overwrite"),
        new("History/Copy", "'source':<x>,'destination':<y>,'move':true", "POST /move?source=x&destination=y"),
        new("History/Revert", Key + ",'to':{'revision':2}", "POST /revert/a?to=2"),
        new("History/Revert", "'revision':2,'options':{'dry_run':true}", "POST /revert?revision=2&dry_run"),
        new("Transactions/Commit", "'puts':[{'key':<a>}]", "POST /txn", "'writes':[{'op':'put','key':'a','value':''}]"),
        new("Transactions/Commit", "'removes':[{'key':<a>}]", "POST /txn", "'writes':[{'op':'remove','key':'a'}]"),
        new("KV/DeleteRange", Key, "DELETE /key/a"),
        new("KV/DeleteRange", Key, "GET /remove?key=a"),
        new("KV/DeleteRange", Prefix, "DELETE /range?prefix=a"),
        new("History/Purge", "'key':<c>", "DELETE /history/c"),
        new("KV/Compact", "'revision':99999", "POST /compact", "'revision':99999"),
        new("Policies/List", "", "GET /policies"),
        new("Policies/Set", "'prefix':{'prefix':<p>,'max_keys':1}", "POST /policies", "'prefix':'p','maxKeys':1"),
        new("Policies/Delete", "'prefix':<p>", "DELETE /policies?prefix=p"),
        new("Maintenance/Status", "", "GET /status"),
        new("Maintenance/Alarm", "", "GET /alarms"),
        new("Maintenance/Alarm", "'action':'DEACTIVATE'", "DELETE /alarms"),
        new("Maintenance/MoveLeader", "'targetID':9", "POST /leader", "'to':'9'"),
        new("Cluster/MemberList", "", "GET /members"),
        new("Cluster/MemberAdd", $"'peerURLs':['{Url}']", "POST /members", $"'announce':true,'peerUrls':['{Url}']"),
        new("Cluster/MemberUpdate", "'ID':9", "PUT /members/9"),
        new("Cluster/MemberPromote", "'ID':9", "POST /members/9/promote"),
        new("Cluster/MemberRemove", "'ID':9", "DELETE /members/9"),
        new("Auth/Authenticate", "'name':'root','password':'x'", "POST /ui/api/login", "'name':'root','password':'x'"),
        new("Health/Check", "", "GET /health"),
    ];

    private ServiceLayer Services => node.Node.Server.Services;

    [Fact]
    [Trait("Tier", "System")]
    public async Task Both_apis_apply_the_same_access_rules_rate_limits_and_audit_records()
    {
        await using var tables = await ApiUnderTest.StartAsync();
        using var metrics = new ServerMetrics(null);
        var tools = new HttpApiServices(TimeProvider.System, metrics, NullLogger.Instance);
        var api = new HttpApi(Services, node.Node.ServerOptions, node.Node.MemberOptions, tools, static _ => { });
        var (stranger, limited) = (await node.AddUserAsync("stranger"), await node.AddUserAsync("limited"));
        await node.Auth.UserGrantRoleAsync(new() { User = "limited", Role = "root" }, node.Root);
        await new PoliciesClient(node.Channel).SetAsync(
            new() { User = new() { User = "limited", MaxRequestsPerSecond = 1 } }, node.Root);
        var untested = api.Routes.All.SelectMany(route => route.Verbs).Select(verb => verb.Operation.Name)
            .Intersect(RpcTable.Operations.Values.Select(operation => operation.Name)).ToHashSet();
        List<(Pair Pair, string Grpc, string Http)> results = [];

        foreach (var pair in Pairs)
        {
            var method = tables.Grpc.Methods.Single(method => method.FullName.EndsWith($".{pair.Rpc}"));
            var request = JsonParser.Default.Parse(Json(pair.Request), OddRpcs.Descriptors[method.FullName].InputType);
            var operation = RpcTable.Refine(RpcTable.Operations[method.FullName], request);
            var parts = pair.Http.Split(' ', '?');
            untested.Remove(operation.Name);
            results.Add((pair, operation.Name, api.Routes.Match(parts[1], out _)!.Find(parts[0])!.Operation.Name));
            foreach (var user in new[] { [], stranger, node.Root })
            {
                // A denied HTTP request is rejected before its body is read, so a target in the body is not recorded.
                var hasTarget = pair.Body is null || user == node.Root
                    || (user == stranger && operation.Access != Access.Admin);
                results.Add((pair, await AuditAsync(() => CallAsync(method, request, user), hasTarget),
                    await AuditAsync(() => SendAsync(api, pair, user), hasTarget)));
            }

            results.Add((pair, await BurstAsync(() => CallAsync(method, request, limited)),
                await BurstAsync(() => SendAsync(api, pair, limited))));
        }

        var different = string.Join('\n', results.Where(static result => result.Grpc != result.Http));
        Assert.True(different.Length == 0, different);
        Assert.Empty(untested);
        Assert.Superset(
            new HashSet<string> { OverRate, "denied: stranger|denied|key a", "admitted: root|ok|key c", "admitted: " },
            results.Select(static result => result.Http).ToHashSet());
    }

    [Fact]
    public async Task Bulk_delete_is_only_delayed_above_a_rate_limit_like_other_deletes()
    {
        await using var tables = await ApiUnderTest.StartAsync();

        var operation = tables.Api.Routes.Match("/bulk-delete", out _)!.Find("POST")!.Operation;

        Assert.Equal(OperationTable.DeleteRange.OverRate, operation.OverRate);
        Assert.Equal(OperationTable.Range.OverRate, operation.AsDryRun().OverRate);
        Assert.Equal((OperationEffect.Edit, Auditing.AllCalls), (operation.Effect, operation.Auditing));
    }

    [Fact]
    public async Task Classify_is_only_delayed_above_a_rate_limit_and_reads_only_what_the_caller_may()
    {
        var (user, key) = (await node.AddUserAsync("importer", access: null), Bytes("x/clusters/c/version"));
        await node.Auth.RoleGrantPermissionAsync(new() { Name = "importer", Perm = new() { Key = key } }, node.Root);
        await new PoliciesClient(node.Channel).SetAsync(
            new() { User = new() { User = "importer", MaxRequestsPerSecond = 1 } }, node.Root);
        var history = new Protocol.V1.History.HistoryClient(node.Channel);

        var responses = await Task.WhenAll(Enumerable.Range(0, 8).Select(
            _ => history.ClassifyAsync(new() { Keys = { new Protocol.KeyValue { Key = key } } }, user).ResponseAsync));

        Assert.All(responses, static response => Assert.Empty(response.Skipped));
    }

    private static string Json(string fields) => Regex.Replace(
        $"{{{fields}}}", @"<(\w+)>", static text => $"'{Bytes(text.Groups[1].Value).ToBase64()}'").Replace('\'', '"');

    private static async Task<string> BurstAsync(Func<Task<string>> call) =>
        (await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => call()))).Contains(OverRate) ? OverRate : Admitted;

    // Calls the API directly, because over a socket the response can arrive before the request has been audited.
    private static async Task<string> SendAsync(HttpApi api, Pair pair, Metadata user)
    {
        var (http, parts) = (new DefaultHttpContext(), pair.Http.Split(' '));
        (http.Request.Method, http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget) = (parts[0], parts[1]);
        http.Request.Body = new MemoryStream(pair.Body is null ? [] : Encoding.UTF8.GetBytes(Json(pair.Body)));
        http.Request.Headers.Authorization = user.GetValue("token");
        await api.HandleAsync(http);
        Assert.NotEqual(StatusCodes.Status500InternalServerError, http.Response.StatusCode);
        return http.Response.StatusCode is 401 or 403 ? Denied
            : http.Features.Get<ApiError>()?.Reason == LimitRejections.Rate ? OverRate
            : Admitted;
    }

    private async Task<string> CallAsync(IMethod method, IMessage request, Metadata user)
    {
        var result = await EveryCallTests.CallAsync(node.Channel.CreateCallInvoker(), method, user, request);
        return Regex.IsMatch(result, "permission denied|user name is empty|authentication failed") ? Denied
            : result.Contains("max-requests-per-second") ? OverRate
            : Admitted;
    }

    // Gives the call an audit log of its own, which can be flushed and is far from its limit of denials per second.
    private async Task<string> AuditAsync(Func<Task<string>> call, bool hasTarget)
    {
        var (path, usual, result) = ($"{node.Node.AuditLogFile}.{Guid.NewGuid()}", Services.Audit, "");
        var property = typeof(ServiceLayer).GetProperty(nameof(ServiceLayer.Audit))!;
        await using (var log = new AuditLog(path, TimeProvider.System, NullLogger.Instance))
        {
            property.SetValue(Services, log);
            result = await call();
            await Wait.UntilAsync(() => result != Denied || new FileInfo(path).Length > 0);
            property.SetValue(Services, usual);
        }

        string[] fields = hasTarget ? ["user", "result", "target"] : ["user", "result"];
        return $"{result}: " + string.Concat((await File.ReadAllLinesAsync(path))
            .Select(line => string.Join('|', fields.Select(field => JsonElement.Parse(line).GetProperty(field)))));
    }

    private sealed record Pair(string Rpc, string Request, string Http, string? Body = null);
}
