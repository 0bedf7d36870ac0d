using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>The Lock and Election services, with etcd's keys and error messages.</summary>
public sealed class HolderServiceTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    [Fact]
    public async Task Lock_is_granted_to_one_waiter_at_a_time_in_arrival_order()
    {
        var (first, second, third) = (await GrantAsync(), await GrantAsync(), await GrantAsync());
        var held = await node.Lock.LockAsync(new LockRequest { Name = Bytes("job"), Lease = first });
        var next = node.Lock.LockAsync(new LockRequest { Name = Bytes("job"), Lease = second }).ResponseAsync;
        await WaitForKeysAsync("job/", 2);
        var last = node.Lock.LockAsync(new LockRequest { Name = Bytes("job"), Lease = third }).ResponseAsync;
        await WaitForKeysAsync("job/", 3);

        Assert.Equal($"job/{first:x}", held.Key.ToStringUtf8());
        await node.Lock.UnlockAsync(new UnlockRequest { Key = held.Key });
        var heldNext = await next;
        Assert.False(last.IsCompleted);

        // A holder that loses its lease also loses the lock.
        await node.Lease.LeaseRevokeAsync(new LeaseRevokeRequest { ID = second });
        Assert.Equal($"job/{second:x}", heldNext.Key.ToStringUtf8());
        Assert.Equal($"job/{third:x}", (await last).Key.ToStringUtf8());
    }

    [Fact]
    public async Task Locking_again_with_the_same_lease_writes_nothing()
    {
        var request = new LockRequest { Name = Bytes("twice"), Lease = await GrantAsync() };
        var held = await node.Lock.LockAsync(request);
        var said = await node.Kv.PutAsync(new PutRequest { Key = held.Key, Value = Bytes("mine"), IgnoreLease = true });

        var again = await node.Lock.LockAsync(request);

        Assert.Equal(said.Header.Revision, again.Header.Revision);
    }

    [Fact]
    public async Task Proclaim_and_resign_without_a_key_are_rejected_before_they_are_proposed()
    {
        var leader = new LeaderKey { Name = Bytes("keyless"), Lease = await GrantAsync() };
        var before = await node.PutAsync("keyless", "1");

        var proclaimed = await RefusalOfAsync(
            node.Election.ProclaimAsync(new ProclaimRequest { Leader = leader, Value = Bytes("v") }));
        var resigned = await RefusalOfAsync(node.Election.ResignAsync(new ResignRequest { Leader = leader }));

        Assert.Equal((StatusCode.InvalidArgument, "etcdserver: key is not provided"), proclaimed);
        Assert.Equal(proclaimed, resigned);
        Assert.Equal(before + 1, await node.PutAsync("keyless", "2"));
    }

    [Fact]
    public async Task Cancelled_waiter_leaves_no_key_behind()
    {
        await node.Lock.LockAsync(new LockRequest { Name = Bytes("left"), Lease = await GrantAsync() });
        using var patience = new CancellationTokenSource();
        var waiting = node.Lock.LockAsync(
            new LockRequest { Name = Bytes("left"), Lease = await GrantAsync() }, cancellationToken: patience.Token);
        await WaitForKeysAsync("left/", 2);

        await patience.CancelAsync();

        await Assert.ThrowsAsync<RpcException>(async () => await waiting);
        await WaitForKeysAsync("left/", 1);
    }

    [Fact]
    public async Task Abandoned_lock_call_does_not_delete_the_key_that_its_retry_uses()
    {
        var held = await node.Lock.LockAsync(new LockRequest { Name = Bytes("retried"), Lease = await GrantAsync() });
        var request = new LockRequest { Name = Bytes("retried"), Lease = await GrantAsync() };
        using var abandoned = node.Lock.LockAsync(request);
        await WaitForVersionAsync(request, 1);
        var retry = node.Lock.LockAsync(request).ResponseAsync;
        var queued = await WaitForVersionAsync(request, 2);
        var index = await AppliedIndexAsync();

        abandoned.Dispose();
        await Wait.UntilAsync(async () => await AppliedIndexAsync() > index);
        await node.Lock.UnlockAsync(new UnlockRequest { Key = held.Key });

        var own = await node.Kv.RangeAsync(new RangeRequest { Key = (await retry).Key });
        Assert.Equal(queued, Assert.Single(own.Kvs));
    }

    [Fact]
    public async Task Waiter_key_is_deleted_when_both_a_lock_call_and_its_retry_are_cancelled()
    {
        await node.Lock.LockAsync(new LockRequest { Name = Bytes("both"), Lease = await GrantAsync() });
        var request = new LockRequest { Name = Bytes("both"), Lease = await GrantAsync() };
        using (node.Lock.LockAsync(request))
        {
            await WaitForVersionAsync(request, 1);
            using var retry = node.Lock.LockAsync(request);
            await WaitForVersionAsync(request, 2);
        }

        await WaitForKeysAsync("both/", 1);
    }

    [Fact]
    public async Task Waiter_whose_lease_is_revoked_fails_without_waiting_for_the_holder()
    {
        await node.Lock.LockAsync(new LockRequest { Name = Bytes("revoked"), Lease = await GrantAsync() });
        var request = new LockRequest { Name = Bytes("revoked"), Lease = await GrantAsync() };
        var waiting = node.Lock.LockAsync(request, deadline: DateTime.UtcNow.AddSeconds(30));
        await WaitForKeysAsync("revoked/", 2);

        await node.Lease.LeaseRevokeAsync(new LeaseRevokeRequest { ID = request.Lease });

        Assert.Equal((StatusCode.Unknown, "mutex: session is expired"), await RefusalOfAsync(waiting));
    }

    [Fact]
    public async Task Waiter_whose_key_is_deleted_and_recreated_does_not_get_the_lock()
    {
        var held = await node.Lock.LockAsync(new LockRequest { Name = Bytes("again"), Lease = await GrantAsync() });
        var request = new LockRequest { Name = Bytes("again"), Lease = await GrantAsync() };
        var waiting = node.Lock.LockAsync(request);
        var own = await WaitForVersionAsync(request, 1);
        await node.PutAsync("again/other", "");

        await node.Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = own.Key });
        await node.Kv.PutAsync(new PutRequest { Key = own.Key, Lease = own.Lease });
        await node.Lock.UnlockAsync(new UnlockRequest { Key = held.Key });

        Assert.Equal((StatusCode.Unknown, "mutex: session is expired"), await RefusalOfAsync(waiting));
    }

    [Fact]
    public async Task Observers_see_the_leader_proclaim_and_resign()
    {
        var name = Bytes("chair");
        using var observed = node.Election.Observe(new LeaderRequest { Name = name });
        var first = await node.Election.CampaignAsync(
            new CampaignRequest { Name = name, Lease = await GrantAsync(), Value = Bytes("a") });
        var second = node.Election.CampaignAsync(
            new CampaignRequest { Name = name, Lease = await GrantAsync(), Value = Bytes("b") }).ResponseAsync;
        await WaitForKeysAsync("chair/", 2);
        Assert.Equal("a", await NextAsync(observed));

        await node.Election.ProclaimAsync(new ProclaimRequest { Leader = first.Leader, Value = Bytes("a2") });
        Assert.Equal("a2", await NextAsync(observed));
        await node.Election.ResignAsync(new ResignRequest { Leader = first.Leader });

        Assert.Equal("b", await NextAsync(observed));
        var leader = await node.Election.LeaderAsync(new LeaderRequest { Name = name });
        Assert.Equal((await second).Leader.Key, leader.Kv.Key);
        Assert.Equal(
            (StatusCode.Unknown, "election: not leader"),
            await RefusalOfAsync(node.Election.ProclaimAsync(new ProclaimRequest { Leader = first.Leader })));
    }

    [Fact]
    public async Task Resigning_a_lost_leadership_changes_nothing_and_returns_the_revision()
    {
        var lost = new LeaderKey { Name = Bytes("gone"), Key = Bytes("gone/1"), Rev = 1 };
        var before = await node.PutAsync("resigned", "1");

        var resigned = await node.Election.ResignAsync(new ResignRequest { Leader = lost });

        Assert.Equal(before, resigned.Header.Revision);
    }

    [Fact]
    public async Task Missing_leader_errors_match_etcd()
    {
        Assert.Equal(
            (StatusCode.Unknown, "election: no leader"),
            await RefusalOfAsync(node.Election.LeaderAsync(new LeaderRequest { Name = Bytes("nobody") })));
        Assert.Equal(
            (StatusCode.Unknown, "\"leader\" field must be provided"),
            await RefusalOfAsync(node.Election.ProclaimAsync(new ProclaimRequest())));
    }

    private static async Task<string> NextAsync(AsyncServerStreamingCall<LeaderResponse> observed)
    {
        Assert.True(await observed.ResponseStream.MoveNext(CancellationToken.None));
        return observed.ResponseStream.Current.Kv.Value.ToStringUtf8();
    }

    // No key may disappear because its lease expired.
    private async Task<long> GrantAsync() =>
        (await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 3600 })).ID;

    private async Task<ulong> AppliedIndexAsync() =>
        (await new Maintenance.MaintenanceClient(node.Channel).StatusAsync(new StatusRequest())).RaftAppliedIndex;

    private async Task<KeyValue> WaitForVersionAsync(LockRequest request, long version)
    {
        var range = new RangeRequest { Key = Bytes($"{request.Name.ToStringUtf8()}/{request.Lease:x}") };
        KeyValue? own = null;
        await Wait.UntilAsync(async () =>
            (own = (await node.Kv.RangeAsync(range)).Kvs.SingleOrDefault())?.Version == version);
        return own!;
    }

    private async Task WaitForKeysAsync(string prefix, long count)
    {
        var range = new RangeRequest { Key = Bytes(prefix), RangeEnd = Bytes(prefix[..^1] + "0"), CountOnly = true };
        await Wait.UntilAsync(async () => (await node.Kv.RangeAsync(range)).Count == count);
    }
}
