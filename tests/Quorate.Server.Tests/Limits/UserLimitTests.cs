using System.Net;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.Permissions;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using PoliciesClient = Quorate.Protocol.V1.Policies.PoliciesClient;

namespace Quorate.Server.Tests.Limits;

public sealed class UserLimitTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    private const string Ok = "OK";

    private readonly PoliciesClient _policies = new(node.Channel);

    [Fact]
    public async Task Rate_limit_of_a_user_applies_to_every_api_and_does_not_affect_other_users()
    {
        var user = await LimitAsync(new() { User = "fast", MaxRequestsPerSecond = 1 });
        var (key, embedded) = (Bytes("fast/k"), new KV.KVClient(node.Node.Server.CallInvoker));
        var mixed = new TxnRequest
        {
            Success = { new RequestOp { RequestDeleteRange = new() { Key = key } } },
            Failure = { new RequestOp { RequestPut = new() { Key = key } } },
        };
        Func<Metadata, Task<string>>[] calls =
        [
            who => ResultOfAsync(node.Kv.PutAsync(new() { Key = key }, who)),
            who => ResultOfAsync(node.Kv.RangeAsync(new() { Key = key }, who)),
            who => ResultOfAsync(node.Kv.TxnAsync(mixed, who)),
            who => ResultOfAsync(node.Lease.LeaseTimeToLiveAsync(new() { ID = 1 }, who)),
            who => ResultOfAsync(embedded.PutAsync(new() { Key = key }, who)),
            who => HttpAsync("POST", "/v3/kv/put", who, $$"""{"key":"{{key.ToBase64()}}"}"""),
            who => HttpAsync("PUT", "/key/fast/k", who, "v"),
            who => HttpAsync("POST", "/txn", who, """{"writes":[{"op":"put","key":"fast/k","value":"v"}]}"""),
        ];

        var rejected = 0;
        foreach (var call in calls)
        {
            var errors = await ErrorsOfBurstAsync(() => call(user));
            rejected += errors.Length;
            Assert.NotEmpty(errors);
            Assert.All(errors, error => Assert.Matches("^(429|ResourceExh).*fast.* max-requests-per-second 1;", error));
            Assert.Empty(await ErrorsOfBurstAsync(() => call(node.Root)));
        }

        Assert.Contains(
            $"quorate_limit_rejections_total{{limit=\"max_requests_per_second\"}} {rejected}\n",
            (await node.Node.GetAsync("/metrics")).Text);
        await _policies.DeleteAsync(new() { User = "fast" }, node.Root);
        Assert.Empty(await ErrorsOfBurstAsync(() => calls[0](user)));
    }

    [Fact]
    public async Task Deletes_unlocks_renewals_and_policy_changes_are_exempt_from_the_rate_limit()
    {
        var user = await LimitAsync(new() { User = "tidy", MaxRequestsPerSecond = 1 });
        await node.Auth.UserGrantRoleAsync(new() { User = "tidy", Role = "root" }, node.Root);
        var key = Bytes("tidy/k");
        var delete = new TxnRequest
        {
            Success = { new RequestOp { RequestDeleteRange = new() { Key = key } } },
            Failure = { new RequestOp { RequestRange = new() { Key = key } } },
        };
        Func<Task<string>>[] calls =
        [
            () => ResultOfAsync(node.Kv.DeleteRangeAsync(new() { Key = key }, user)),
            () => ResultOfAsync(node.Kv.TxnAsync(delete, user)),
            () => ResultOfAsync(new Protocol.Lock.LockClient(node.Channel).UnlockAsync(new() { Key = key }, user)),
            async () => await ResultOfAsync(node.Lease.LeaseRevokeAsync(
                new() { ID = (await node.Lease.LeaseGrantAsync(new() { TTL = 600 }, node.Root)).ID }, user)),
            () => HttpAsync("DELETE", "/key/tidy/k", user),
            () => HttpAsync("POST", "/txn", user, """{"writes":[{"op":"remove","key":"tidy/k"}]}"""),
            () => HttpAsync("POST", "/v3/lease/keepalive", user, $$"""{"ID":{{SecuredNode.SecretLease}}}"""),
            () => ResultOfAsync(_policies.SetAsync(new() { User = new() { User = "tidy", MaxLeases = 1 } }, user)),
            () => ResultOfAsync(_policies.ListAsync(new(), user)),
        ];

        Assert.Empty((await Task.WhenAll(calls.Select(ErrorsOfBurstAsync))).SelectMany(errors => errors));
    }

    [Fact]
    public async Task Watcher_limit_of_a_user_counts_open_watchers_across_all_apis()
    {
        var user = await LimitAsync(new() { User = "eyes", MaxWatchers = 3 });
        using var stream = new Watch.WatchClient(node.Channel).Watch(user);
        Assert.Equal("", await CreateAsync(1));
        Assert.Contains("duplicate", await CreateAsync(1));
        using var events = await node.SendAsync("GET", "/watch?prefix=eyes/", user);
        using var observer = new Election.ElectionClient(node.Channel).Observe(new() { Name = Bytes("eyes/e") }, user);
        await AwaitWatchersAsync(3);

        Assert.Contains("user \"eyes\" has max-watchers 3", await CreateAsync(2));
        Assert.Matches("^429.*max-watchers 3", await HttpAsync("GET", "/watch?prefix=eyes/", user));
        await SendAsync(new() { CancelRequest = new() { WatchId = 1 } });
        Assert.Equal("", await CreateAsync(2));

        stream.Dispose();
        observer.Dispose();
        await AwaitWatchersAsync(1);
        await node.RevokeAsync("eyes");
        await AwaitWatchersAsync(0);

        Task AwaitWatchersAsync(int count) =>
            Wait.UntilAsync(async () => (await UsageAsync("eyes")).UsedWatchers == count);

        Task<string> CreateAsync(long id) =>
            SendAsync(new() { CreateRequest = new() { Key = Bytes("eyes/k"), WatchId = id } });

        async Task<string> SendAsync(WatchRequest request)
        {
            await stream.RequestStream.WriteAsync(request);
            Assert.True(await stream.ResponseStream.MoveNext());
            return stream.ResponseStream.Current.CancelReason;
        }
    }

    [Fact]
    public async Task Only_live_leases_and_pending_grants_count_toward_the_lease_limit()
    {
        var user = await node.AddUserAsync("tenant");
        await node.Lease.LeaseGrantAsync(new() { ID = 500, TTL = 600 }, user);
        await node.Lease.LeaseGrantAsync(new() { TTL = 1 }, user);
        await _policies.SetAsync(new() { User = new() { User = "tenant", MaxLeases = 3 } }, node.Root);
        Assert.Contains("already exists", await GrantAsync(SecuredNode.SecretLease));
        await Wait.UntilAsync(async () => (await UsageAsync("tenant")).UsedLeases == 1);

        var errors = await ErrorsOfBurstAsync(() => GrantAsync(0));

        Assert.Equal(18, errors.Count(error => error.Contains("user \"tenant\" has max-leases 3")));
        await node.Lease.LeaseRevokeAsync(new() { ID = 500 }, node.Root);
        Assert.Equal(Ok, await GrantAsync(0));

        Task<string> GrantAsync(long id) =>
            ResultOfAsync(node.Lease.LeaseGrantAsync(new() { ID = id, TTL = 600 }, user));
    }

    [Fact]
    public async Task GET_top_reports_the_bytes_transferred_per_user_and_per_prefix()
    {
        var (user, value) = (await node.AddUserAsync("big"), new string('v', 100_000));

        await Task.WhenAll(
            node.Kv.PutAsync(new() { Key = Bytes("big/a/k"), Value = Bytes(value) }, user).ResponseAsync,
            HttpAsync("PUT", "/key/big/b/k", user, value));
        await Task.WhenAll(
            node.Kv.RangeAsync(new() { Key = Bytes("big/a/k") }, user).ResponseAsync,
            HttpAsync("GET", "/range?prefix=big/b/", user));

        await Wait.UntilAsync(async () =>
        {
            using var response = await node.SendAsync("GET", "/top?by=bytes&limit=1", node.Root);
            var top = (await Answer.ReadAsync(response)).Json;
            return (First("users"), First("prefixes")) is ("big 4 4", "big/ 4 4");

            string First(string group) => string.Concat(top.GetProperty(group).EnumerateArray().Select(row =>
                $"{row.GetProperty("name")} {row.GetProperty("requests")} "
                + $"{row.GetProperty("bytes").GetInt64() / value.Length}"));
        });
    }

    private static async Task<string[]> ErrorsOfBurstAsync(Func<Task<string>> call) =>
        [.. (await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => call()))).Where(result => result != Ok)];

    private static async Task<string> ResultOfAsync<T>(AsyncUnaryCall<T> call)
    {
        try
        {
            await call;
            return Ok;
        }
        catch (RpcException error)
        {
            return $"{error.StatusCode} {error.Status.Detail}";
        }
    }

    private async Task<string> HttpAsync(string method, string target, Metadata user, string? body = null)
    {
        using var response = await node.SendAsync(method, target, user, body);
        var text = await response.Content.ReadAsStringAsync();
        var isOk = response.StatusCode == HttpStatusCode.OK && !text.Contains("\"error\"");
        return isOk ? Ok : $"{(int)response.StatusCode} {text}";
    }

    private async Task<Metadata> LimitAsync(UserRule rule)
    {
        await _policies.SetAsync(new() { User = rule }, node.Root);
        return await node.AddUserAsync(rule.User);
    }

    private async Task<UserRule> UsageAsync(string user) =>
        (await _policies.ListAsync(new(), node.Root)).Users.Single(rule => rule.User == user);
}
