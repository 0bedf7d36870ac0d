using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Services;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>A read that waits for the leader's disk holds up nothing else.</summary>
public sealed class SlowDiskTests(ColdCluster.OfThree cluster) : IClassFixture<ColdCluster.OfThree>, IAsyncLifetime
{
    private readonly GrpcChannel _other = GrpcChannel.ForAddress(cluster.Node.ClientUrl);
    private long _lease;
    private ulong _term;

    public static TheoryData<string> Apis => [.. ValueReaders.All];

    public async Task InitializeAsync()
    {
        _lease = (await new Lease.LeaseClient(_other).LeaseGrantAsync(new() { TTL = 1000 })).ID;
        _term = (await cluster.Kv.RangeAsync(new() { Key = Bytes("warm") })).Header.RaftTerm;
        cluster.Disk.Violations.Clear();
        cluster.Disk.Hold();
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Read_that_waits_for_the_disk_does_not_block_other_requests(string api)
    {
        var reading = ValueReaders.ReadAsync(cluster, api);
        await Wait.UntilAsync(() => cluster.Disk.Blocked > 0 || reading.IsCompleted);

        Assert.Empty(cluster.Disk.Violations);
        await AssertOthersAreServedAsync();
        Assert.False(reading.IsCompleted, reading.IsCompleted ? await reading : null);
        cluster.Disk.Release();

        var (text, value) = (await reading, ValueReaders.ValueOf(api));
        var isBase64 = api is "gateway" or ['u', 'i', ..];
        Assert.Contains(api == "hash" ? "\"hash\"" : isBase64 ? Bytes(value).ToBase64() : value, text);
        Assert.Empty(cluster.Disk.Violations);
    }

    [Fact]
    public async Task Cold_reads_beyond_the_thread_limit_are_queued_and_can_be_cancelled()
    {
        var get = new RangeRequest { Key = Bytes("cold") };
        var gets = Enumerable.Range(0, 2 * ThreadScheduler.LookupThreads)
            .Select(_ => cluster.Kv.RangeAsync(get).ResponseAsync).ToList();
        await Wait.UntilAsync(() => cluster.Disk.Blocked >= ThreadScheduler.LookupThreads);

        await AssertOthersAreServedAsync();
        using var gone = new CancellationTokenSource();
        var queued = new KV.KVClient(cluster.Node.Server.CallInvoker)
            .RangeAsync(new(get) { Serializable = true }, cancellationToken: gone.Token);
        await gone.CancelAsync();

        Assert.Equal(StatusCode.Cancelled, (await RefusalOfAsync(queued)).Code);
        Assert.Equal(ThreadScheduler.LookupThreads, cluster.Disk.Blocked);
        cluster.Disk.Release();
        Assert.All(await Task.WhenAll(gets), static got => Assert.Equal(Bytes("on disk"), got.Kvs[0].Value));
    }

    [Fact]
    public async Task Requests_that_read_only_keys_do_not_wait_for_the_disk()
    {
        var (pages, locks) = (new RangeRequest { Key = Bytes("page/"), RangeEnd = Bytes("page0") }, Bytes("lock"));
        var client = new Protocol.Lock.LockClient(cluster.Channel);
        var deadline = DateTime.UtcNow.AddMinutes(1);

        var keys = await cluster.Kv.RangeAsync(new(pages) { KeysOnly = true }, deadline: deadline);
        var search = await cluster.Node.GetAsync("/ui/api/keys/search?text=absent");
        using var locking = client.LockAsync(new() { Name = locks, Lease = _lease }, deadline: deadline);
        var queue = new RangeRequest { Key = locks, RangeEnd = Bytes("lock0"), CountOnly = true };
        await Wait.UntilAsync(async () => (await cluster.Kv.RangeAsync(queue)).Count > 1);
        await client.UnlockAsync(new() { Key = Bytes("lock/1") }, deadline: deadline);

        Assert.Equal((ColdCluster.PageKeys, HttpStatusCode.OK), (keys.Kvs.Count, search.Status));
        Assert.Equal(Bytes($"lock/{_lease:x}"), (await locking).Key);
    }

    public async Task DisposeAsync()
    {
        cluster.Disk.Release();
        _other.Dispose();
        await Wait.UntilAsync(() => cluster.Disk.Blocked == 0);
    }

    private async Task AssertOthersAreServedAsync()
    {
        foreach (var channel in new[] { cluster.Channel, _other })
        {
            var kv = new KV.KVClient(channel);
            Assert.Equal(Bytes("resident"), (await kv.RangeAsync(new() { Key = Bytes("warm") })).Kvs[0].Value);
            Assert.Equal(_term, (await kv.PutAsync(new() { Key = Bytes("busy") })).Header.RaftTerm);
            using var renewals = new Lease.LeaseClient(channel).LeaseKeepAlive();
            await renewals.RequestStream.WriteAsync(new() { ID = _lease });
            Assert.True(await renewals.ResponseStream.MoveNext() && renewals.ResponseStream.Current.TTL > 0);
        }

        Assert.Equal(HttpStatusCode.OK, (await cluster.Node.GetAsync("/key/warm")).Status);
        Assert.Equal(cluster.Node.Server.Member.Raft.Self, cluster.Node.Server.Member.Raft.Leader);
    }
}
