using Google.Protobuf;
using Grpc.Core;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Tests.Nodes;
using Quorate.Server.Tests.Permissions;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using PoliciesClient = Quorate.Protocol.V1.Policies.PoliciesClient;
using TransactionsClient = Quorate.Protocol.V1.Transactions.TransactionsClient;

namespace Quorate.Server.Tests.Limits;

/// <summary>A greedy tenant must stop neither other users nor an administrator.</summary>
[Trait("Tier", "Extended")]
public sealed class TenantSpaceTests : IAsyncLifetime
{
    private const int Quota = 4_000_000, ValueBytes = 100_000;

    private readonly SecuredNode _node = new();
    private Metadata _greedy = [];

    private PoliciesClient Policies => new(_node.Channel);

    private TransactionsClient Transactions => new(_node.Channel);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("greedy/", 0, false)]
    [InlineData("greedy/", 3600, true)]
    [InlineData("greedy/k", 3600, true)]
    public async Task History_of_one_prefix_leaves_space_for_the_others(string kept, int seconds, bool isDefault)
    {
        await StartAsync(isDefault ? null : HistoryKept.All);
        await SetAsync(new() { Prefix = Bytes(kept), KeepHistorySeconds = seconds });
        await SetAsync(new() { MaxKeys = 1000 });
        await SetAsync(new() { Prefix = Bytes("shop/"), MaxBytes = 2_100_000 });

        var error = await Assert.ThrowsAsync<RpcException>(() => FloodAsync("greedy/k", _greedy));

        Assert.Contains("prefix \"greedy/\" would exceed its share", error.Status.Detail);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(number => PutAsync($"shop/{number}", _node.Root)));
        var own = (await Policies.ListAsync(new(), _greedy)).Prefixes;
        Assert.All(own, static rule => Assert.StartsWith("greedy/", rule.Prefix.ToStringUtf8()));
        Assert.InRange(own[0].StoredBytes, own[0].MaxStoredBytes - (2 * ValueBytes), Quota / 3);
        Assert.Equal(1, (await _node.Kv.DeleteRangeAsync(new() { Key = Bytes("greedy/k") }, _greedy)).Deleted);
    }

    [Fact]
    public async Task User_with_a_policy_cannot_fill_the_store_outside_limited_prefixes()
    {
        await StartAsync(HistoryKept.All);
        var batch = await _node.AddUserAsync("batch");
        await Policies.SetAsync(new() { User = new() { User = "batch", MaxLeases = 1 } }, _node.Root);

        var error = await Assert.ThrowsAsync<RpcException>(() => FloodAsync("batch/k", batch));

        Assert.Contains("user \"batch\" has a policy", error.Status.Detail);
        await PutAsync("greedy/k", _greedy);
        await PutAsync("other", _node.Root);
        Assert.Single((await Policies.ListAsync(new(), batch)).Users);
        Assert.Empty((await Policies.ListAsync(new(), _greedy)).Users);
    }

    [Fact]
    public async Task Repeated_commit_gets_its_result_after_the_share_is_used_up()
    {
        await StartAsync(HistoryKept.All);
        var commit = new CommitRequest { RequestId = Bytes("id") };
        commit.Adjusts.Add(new Adjust { Key = Bytes("greedy/" + new string('k', ValueBytes)) });
        await Transactions.CommitAsync(commit, _greedy);
        await Assert.ThrowsAsync<RpcException>(() => FloodAsync("greedy/k", _greedy));

        await Transactions.CommitAsync(commit, _greedy);

        commit.RequestId = Bytes("new");
        Assert.Contains("its share", (await RefusalOfAsync(Transactions.CommitAsync(commit, _greedy))).Text);
    }

    [Theory]
    [InlineData("greedy/k")]
    [InlineData("unlimited")]
    public async Task Overwrites_never_fail_with_the_default_retention_despite_a_pin(string key)
    {
        await StartAsync();
        await Transactions.PinAsync(new() { TransactionId = 1 }, _greedy);

        await FloodAsync(key, _node.Root);
        await FloodAsync(key, _node.Root);

        Assert.Empty(_node.Node.Server.Member.Status().Alarms);
    }

    [Fact]
    public async Task Greedy_tenant_costs_the_others_neither_history_nor_pins_nor_watch_events()
    {
        await StartAsync();
        var shop = await _node.AddUserAsync("shop");
        var put = await _node.Kv.PutAsync(new() { Key = Bytes("shop/k"), Value = Bytes("precious") }, shop);
        var good = (await Transactions.PinAsync(new() { TransactionId = 1, Label = "shop" }, shop)).Revision;
        await _node.Kv.DeleteRangeAsync(new() { Key = Bytes("shop/k") }, shop);

        await FloodAsync("greedy/k", _greedy);

        Assert.InRange(_node.Node.Server.Member.Status().CompactRevision.Value, good + 2, long.MaxValue);
        Assert.Equal("shop", ListClaims());
        Assert.Single((await _node.Kv.RangeAsync(new() { Key = Bytes("shop/k"), Revision = good }, shop)).Kvs);
        var own = _node.Kv.RangeAsync(new() { Key = Bytes("greedy/k"), Revision = good }, _greedy);
        Assert.Contains("compacted", (await RefusalOfAsync(own)).Text);
        using var watch = new Protocol.Watch.WatchClient(_node.Channel).Watch(shop);
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = Bytes("shop/k"), StartRevision = put.Header.Revision } });
        var events = await watch.ResponseStream.ReadAllAsync().TakeWhile(static one => !one.Canceled)
            .SelectMany(static one => one.Events).Take(2).CountAsync();
        Assert.Equal(2, events);
        (await _node.SendAsync("POST", $"/revert?revision={good + 1}&prefix=shop/", shop)).EnsureSuccessStatusCode();
        Assert.Single((await _node.Kv.RangeAsync(new() { Key = Bytes("shop/k") }, shop)).Kvs);
    }

    [Fact]
    public async Task Undo_of_a_revision_is_rejected_if_a_prefix_has_lost_its_part_of_it()
    {
        await StartAsync();
        RequestOp[] puts = [.. ((string[])["greedy/d", "shop/d"]).Select(
            static key => new RequestOp { RequestPut = new() { Key = Bytes(key) } })];
        var revision = (await _node.Kv.TxnAsync(new() { Success = { puts } }, _node.Root)).Header.Revision;
        await FloodAsync("greedy/k", _greedy);

        var response = await _node.SendAsync("POST", $"/revert?revision={revision}", _node.Root);

        Assert.Contains("cannot be undone as a whole", await response.Content.ReadAsStringAsync());
        Assert.Single((await _node.Kv.RangeAsync(new() { Key = Bytes("shop/d") }, _node.Root)).Kvs);
    }

    [Fact]
    public async Task Pin_does_not_extend_a_set_retention_when_space_is_scarce()
    {
        await StartAsync(new HistoryKept(TimeSpan.FromMilliseconds(200)));
        await Transactions.PinAsync(new() { TransactionId = 1 }, _greedy);

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => PutAsync("unlimited", _node.Root)));

        await Wait.UntilAsync(() => _node.Node.Server.Member.Status().StateBytes < Quota / 8);
    }

    [Fact]
    public async Task Copied_bytes_count_toward_the_request_rate()
    {
        await StartAsync(quota: 1 << 30);
        var batch = await _node.AddUserAsync("batch");
        await Task.WhenAll(Enumerable.Range(0, 80).Select(number => PutAsync($"batch/a/{number}", batch)));
        await Policies.SetAsync(new() { User = new() { User = "batch", MaxRequestsPerSecond = 2 } }, _node.Root);

        using var copy = await _node.SendAsync(
            "POST", "/copy?source=batch/a/&destination=batch/b/&prefix=true", batch);

        Assert.True(copy.IsSuccessStatusCode, await copy.Content.ReadAsStringAsync());
        var error = await Assert.ThrowsAsync<RpcException>(() => PutAsync("batch/k", batch));
        Assert.Contains("max-requests-per-second", error.Status.Detail);
    }

    [Fact]
    public async Task Purge_and_compaction_revoke_only_the_pins_of_users_that_block_them()
    {
        await StartAsync();
        foreach (var id in (ulong[])[1, 2])
        {
            await _node.PutAsync("token");
            await Transactions.PinAsync(new() { TransactionId = id, Label = $"{id}" }, _greedy);
        }

        await _node.PutAsync("other");
        var own = (await Transactions.PinAsync(new() { TransactionId = 3, Label = "3" }, _node.Root)).Revision;
        await _node.PutAsync("other");

        (await _node.SendAsync("DELETE", "/history/token", _node.Root)).EnsureSuccessStatusCode().Dispose();
        var beyond = await RefusalOfAsync(_node.Kv.CompactAsync(new() { Revision = own + 1 }, _node.Root));
        Assert.Equal(("quorate: revision pinned", "23"), (beyond.Text, ListClaims()));
        await _node.Kv.CompactAsync(new() { Revision = own }, _node.Root);
        Assert.Equal("3", ListClaims());
    }

    [Fact]
    public async Task Administrator_gets_a_pin_although_a_user_holds_all()
    {
        await StartAsync();
        await Task.WhenAll(Enumerable.Range(1, Mvcc.TransactionLimits.PinsMax)
            .Select(id => Transactions.PinAsync(new() { TransactionId = (ulong)id }, _greedy).ResponseAsync));

        await Transactions.PinAsync(new() { TransactionId = 1, Label = "export" }, _node.Root);

        Assert.Equal("export", ListClaims());
    }

    [Fact]
    public async Task Endless_reservations_do_not_block_an_administrator()
    {
        await StartAsync();
        await ReserveAsync(1);

        var delete = _node.Kv.DeleteRangeAsync(new() { Key = Bytes("greedy/"), RangeEnd = Bytes("h") }, _node.Root);
        for (var id = 2ul; !delete.ResponseAsync.IsCompleted; id++)
        {
            await ReserveAsync(id);
            await Transactions.ReleaseAsync(new() { TransactionId = id - 1 }, _greedy);
        }

        Assert.Equal(0, (await delete).Deleted);

        async Task ReserveAsync(ulong id) => await Transactions.ReserveAsync(
            new() { TransactionId = id, Spans = { new KeySpan { Key = Bytes($"greedy/{id}") } } }, _greedy);
    }

    private string ListClaims()
    {
        using var view = _node.Node.Server.Member.OpenView();
        return string.Concat(view.Claims.Claims.Select(static claim => claim.Terms.Label));
    }

    private async Task StartAsync(HistoryKept? history = null, long quota = Quota)
    {
        (_node.Node.QuotaBytes, _node.Node.History) = (quota, history);
        _node.Node.RequestTimeout = TimeSpan.FromSeconds(30);
        await _node.InitializeAsync();
        _greedy = await _node.AddUserAsync("greedy");
        await SetAsync(new() { Prefix = Bytes("greedy/"), MaxBytes = 3 * ValueBytes });
    }

    private async Task SetAsync(PrefixRule rule) => await Policies.SetAsync(new() { Prefix = rule }, _node.Root);

    private Task FloodAsync(string key, Metadata user) =>
        Task.WhenAll(Enumerable.Range(0, 60).Select(_ => PutAsync(key, user)));

    private async Task PutAsync(string key, Metadata user) =>
        await _node.Kv.PutAsync(new() { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[ValueBytes]) }, user);
}
