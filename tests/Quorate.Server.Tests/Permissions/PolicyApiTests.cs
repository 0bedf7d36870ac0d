using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using V1 = Quorate.Protocol.V1;

namespace Quorate.Server.Tests.Permissions;

/// <summary>Tests the policy API, and the limits that policies set on key prefixes, over gRPC and HTTP.</summary>
public sealed class PolicyApiTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    private readonly V1.Policies.PoliciesClient _policies = new(node.Channel);

    [Fact]
    public async Task Error_for_an_exceeded_prefix_limit_names_the_prefix_and_the_limit_in_every_api()
    {
        const string expected = "quorate: limit exceeded: prefix \"full/\" has max-keys 1; ";
        var (user, key) = (await node.AddUserAsync("full"), Bytes("full/b"));
        await node.PutAsync("full/a");
        await _policies.SetAsync(new() { Prefix = new() { Prefix = Bytes("full/"), MaxKeys = 1 } }, node.Root);
        var txn = new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = key } } } };
        var commit = new V1.CommitRequest { Adjusts = { new V1.Adjust { Key = key } }, RequestId = Bytes("id") };
        var transactions = new V1.Transactions.TransactionsClient(node.Node.Server.CallInvoker);

        (StatusCode Code, string Text)[] errors =
        [
            await RefusalOfAsync(node.Kv.PutAsync(new() { Key = key }, user)),
            await RefusalOfAsync(node.Kv.TxnAsync(txn, user)),
            await RefusalOfAsync(transactions.CommitAsync(commit, user)),
            await RefusalOfAsync(transactions.CommitAsync(commit, user)),
            await RefusalOfAsync(new Protocol.Lock.LockClient(node.Channel).LockAsync(new() { Name = key }, user)),
            await RefusalOfAsync(new Election.ElectionClient(node.Channel).CampaignAsync(new() { Name = key }, user)),
        ];
        var gateway = await SendAsync("POST", "/v3/kv/put", $$"""{"key":"{{key.ToBase64()}}"}""");
        using var response = await node.SendAsync("PUT", "/key/full/b", user, "v");
        var http = JsonElement.Parse(await response.Content.ReadAsStringAsync());

        Assert.All(errors, error => Assert.StartsWith($"ResourceExhausted {expected}", $"{error.Code} {error.Text}"));
        Assert.StartsWith($"8|{expected}", Fields(gateway, "code", "message"));
        Assert.StartsWith(
            $"limit_exceeded|max_keys|not_done|False|{expected}",
            Fields(http, "code", "refusal", "outcome", "retryable", "message"));
        Assert.Equal((429, null), ((int)response.StatusCode, response.Headers.RetryAfter));
    }

    [Fact]
    public async Task Policy_on_a_binary_prefix_is_listed_and_audited_but_has_no_metrics()
    {
        var prefix = ByteString.CopyFrom(0xfb, (byte)'\n');
        await SendAsync("POST", "/policies", """{"prefixBase64":"+wo=","maxBytes":100}""");
        await _policies.SetAsync(new() { Prefix = new() { Prefix = prefix, MaxKeys = 5 } }, node.Root);
        await node.Kv.PutAsync(new() { Key = prefix, Value = Bytes("abc") }, node.Root);

        var listed = (await SendAsync("GET", "/policies")).GetProperty("prefixes").EnumerateArray().Last();
        var metrics = await node.Node.Client.GetStringAsync("/metrics");

        Assert.Equal("+wo=|100|5|5|1", Fields(listed, "prefixBase64", "maxBytes", "maxKeys", "usedBytes", "usedKeys"));
        Assert.DoesNotContain("quorate_prefix_", metrics);
        Assert.Equal("True", Fields(await SendAsync("DELETE", "/policies?prefixBase64=+wo="), "existed"));
        Assert.False((await _policies.DeleteAsync(new() { Prefix = prefix }, node.Root)).Existed);
        await Wait.UntilAsync(async () =>
        {
            using var log = new StreamReader(
                node.Node.AuditLogFile!, new FileStreamOptions { Share = FileShare.ReadWrite });
            var lines = (await log.ReadToEndAsync()).Split('\n')[..^1]
                .Select(static line => Fields(JsonElement.Parse(line), "user", "action", "target"));
            return lines.ToHashSet().IsSupersetOf(
            [
                """root|POST /policies|prefix "\xfb\x0a", max-bytes 100""",
                """root|/quorate.v1.Policies/Set|prefix "\xfb\x0a", max-keys 5""",
                "root|DELETE /policies|prefix \"\\xfb\\x0a\"",
            ]);
        });
    }

    [Theory]
    [InlineData("""{"maxKeys":1}""", "exactly one of")]
    [InlineData("""{"prefix":"a","user":"b","maxKeys":1}""", "exactly one of")]
    [InlineData("""{"prefixBase64":"?","maxKeys":1}""", "valid base64")]
    [InlineData("""{"prefix":"a"}""", "at least one")]
    [InlineData("""{"prefix":"a","maxKeys":-1}""", "negative")]
    [InlineData("""{"prefix":"a","keepHistorySeconds":9223372036854775807}""", "100 years")]
    [InlineData("""{"user":"a","maxKeys":1}""", "unknown field")]
    [InlineData("""{"user":"","maxLeases":1}""", "name")]
    public async Task Invalid_policy_is_rejected(string body, string expected)
    {
        var error = await SendAsync("POST", "/policies", body);

        Assert.Equal("invalid_argument", Fields(error, "code"));
        Assert.Contains(expected, Fields(error, "message"));
    }

    [Fact]
    public async Task Write_rejected_by_a_prefix_limit_raises_no_alarm_even_if_it_exceeds_the_store_quota()
    {
        await using var small = new RunningNode();
        small.QuotaBytes = 500_000;
        await small.StartAsync();
        using var channel = GrpcChannel.ForAddress(small.ClientUrl);
        var (kv, policies) = (new KV.KVClient(channel), new V1.Policies.PoliciesClient(channel));
        var large = ByteString.CopyFrom(new byte[600_000]);
        await policies.SetAsync(new() { Prefix = new() { Prefix = Bytes("cache/"), MaxBytes = 1000 } });

        var limited = await RefusalOfAsync(kv.PutAsync(new() { Key = Bytes("cache/a"), Value = large }));
        await new Protocol.Lock.LockClient(channel).LockAsync(new() { Name = Bytes("jobs") });
        var unlimited = await RefusalOfAsync(kv.PutAsync(new() { Key = Bytes("other"), Value = large }));

        Assert.Contains("max-bytes 1000", limited.Text);
        Assert.Contains("database space exceeded", unlimited.Text);
        Assert.True((await policies.DeleteAsync(new() { Prefix = Bytes("cache/") })).Existed);
    }

    private static string Fields(JsonElement json, params string[] names) =>
        string.Join('|', names.Select(name => json.GetProperty(name)));

    private async Task<JsonElement> SendAsync(string method, string target, string? body = null)
    {
        using var response = await node.SendAsync(method, target, node.Root, body);
        return JsonElement.Parse(await response.Content.ReadAsStringAsync());
    }
}
