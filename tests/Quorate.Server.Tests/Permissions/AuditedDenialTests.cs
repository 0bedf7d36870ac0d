using System.Net;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Protocol;
using Quorate.Server.Api.Http;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.Users;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Permissions;

/// <summary>Every denied request is recorded in the audit log as denied, with what it tried to access.</summary>
public sealed class AuditedDenialTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    [Theory]
    [InlineData("DELETE", "/members/n9", "DELETE /members/*", "member n9")]
    [InlineData("GET", "/key/guess", "GET /key/**", "key guess")]
    public async Task Request_cancelled_during_its_password_check_is_audited_as_denied(
        string method, string path, string action, string target)
    {
        var http = new DefaultHttpContext { RequestAborted = new CancellationToken(canceled: true) };
        (http.Request.Method, http.Request.Path) = (method, path);
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = path;
        http.Request.Headers.Authorization = $"Basic {Convert.ToBase64String("root:wrong"u8)}";
        var tools = new HttpApiServices(TimeProvider.System, new ServerMetrics(null), NullLogger.Instance);
        var api = new HttpApi(
            node.Node.Server.Services, node.Node.ServerOptions, node.Node.MemberOptions, tools, static _ => { });

        await api.HandleAsync(http);

        var line = await FindDenialAsync(action, target);
        Assert.Equal($"|root|{AuditEvent.Abandoned}", Fields(line, "user", "claimed", "error"));
    }

    [Theory]
    [InlineData("GET", "/range?prefix=p1&limit=3", null, "keys [p1, p2)")]
    [InlineData("POST", "/key", """{"k1":"classified","k2":""}""", "key k1, key k2")]
    [InlineData("POST", "/txn", """{"writes":[{"op":"put","key":"k3","value":"classified"}]}""", "key k3")]
    public async Task Audit_record_of_a_denied_HTTP_request_names_its_keys(
        string method, string url, string? body, string target)
    {
        using var response = await node.SendAsync(method, url, await node.AddUserAsync(target), body);

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        await FindDenialAsync($"{method} {url.Split('?')[0]}", target);
    }

    [Fact]
    public async Task Audit_record_of_a_denied_RPC_names_its_keys_or_its_lease()
    {
        var user = await node.AddUserAsync("rpc");
        var put = new RequestOp { RequestPut = new() { Key = Bytes("b"), Value = Bytes("classified") } };
        var txn = new TxnRequest { Compare = { new Compare { Key = Bytes("a") } }, Failure = { put } };
        using var renewals = node.Lease.LeaseKeepAlive(user);

        await RefusalOfAsync(node.Kv.TxnAsync(txn, user));
        await renewals.RequestStream.WriteAsync(new() { ID = SecuredNode.SecretLease });

        await FindDenialAsync("/etcdserverpb.KV/Txn", "key b, key a");
        await FindDenialAsync("/etcdserverpb.Lease/LeaseKeepAlive", "lease 4d");
    }

    [Fact]
    public async Task Watch_that_loses_its_permission_is_audited_as_denied()
    {
        var user = await node.AddUserAsync("w");
        using var events = await node.SendAsync("GET", "/watch?prefix=w/", user);
        using var watch = new Protocol.Watch.WatchClient(node.Channel).Watch(user);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("w/a") } });
        Assert.True(await watch.ResponseStream.MoveNext());

        await node.RevokeAsync("w");

        await FindDenialAsync("/etcdserverpb.Watch/Watch", "key w/a");
        await FindDenialAsync("GET /watch", "keys [w/, w0)");
    }

    [Fact]
    public async Task Cross_origin_write_is_audited_as_denied()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/set?key=page&value=classified");
        request.Headers.Add("Origin", "http://other.test");

        (await node.Node.Client.SendAsync(request)).Dispose();

        await FindDenialAsync("POST /set", "key=page");
    }

    [Fact]
    public async Task Denials_over_the_audit_rate_limit_are_summarized_with_their_count_and_certificate_name()
    {
        var path = $"{node.Node.AuditLogFile}.flood";
        var credentials = Credentials.Of(IPAddress.Loopback, new("shop", IsPeer: true), null, forwarded: "user=root");
        await using (var log = new AuditLog(path, new FakeTimeProvider(), NullLogger.Instance))
        {
            var denial = new AuditEvent(credentials, User: null, "denial", IsDenied: true);
            Enumerable.Repeat(denial, AuditLog.DenialsPerSecond + 8).ToList().ForEach(log.Record);
        }

        var last = JsonElement.Parse((await File.ReadAllLinesAsync(path))[^1]);
        Assert.Equal("shop|root|7", Fields(last, "certificate", "claimed", "dropped"));
    }

    private static string Fields(JsonElement line, params string[] names) =>
        string.Join('|', names.Select(name => line.GetProperty(name)));

    private async Task<JsonElement> FindDenialAsync(string action, string target)
    {
        JsonElement[] found = [];
        await Wait.UntilAsync(async () =>
        {
            using var reader = new StreamReader(
                node.Node.AuditLogFile!, new FileStreamOptions { Share = FileShare.ReadWrite });
            var lines = (await reader.ReadToEndAsync()).Split('\n')[..^1].Select(static one => JsonElement.Parse(one));
            found = [.. lines.Where(line => Fields(line, "action") == action)];
            return found.Length > 0;
        });

        Assert.Equal($"{target}|denied", Fields(Assert.Single(found), "target", "result"));
        return found[0];
    }
}
