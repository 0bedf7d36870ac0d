using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>etcd's Watch service on a real node.</summary>
public sealed class WatchServiceTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    [Fact]
    public async Task Watchers_of_a_stream_are_numbered_from_0_and_receive_changes()
    {
        using var stream = new Stream(node);
        var first = await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("w/a") });
        var second = await stream.CreateAsync(
            new WatchCreateRequest { Key = Bytes("w/"), RangeEnd = Bytes("w0"), PrevKv = true });

        var written = await node.PutAsync("w/b", "1");
        var event1 = await stream.NextAsync();
        await node.PutAsync("w/b", "2");
        var event2 = await stream.NextAsync();
        await node.Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("w/b") });
        var event3 = await stream.NextAsync();

        Assert.Equal((0L, true), (first.WatchId, first.Created));
        Assert.Equal((1L, true), (second.WatchId, second.Created));
        Assert.Equal((1L, written), (event1.WatchId, event1.Header.Revision));
        Assert.Equal((Bytes("1"), null), (event1.Events.Single().Kv.Value, event1.Events.Single().PrevKv));
        Assert.Equal(Bytes("1"), event2.Events.Single().PrevKv.Value);
        var gone = event3.Events.Single();
        Assert.Equal((Event.Types.EventType.Delete, Bytes("2")), (gone.Type, gone.PrevKv.Value));
        Assert.Equal((Bytes("w/b"), written + 2, 0L), (gone.Kv.Key, gone.Kv.ModRevision, gone.Kv.CreateRevision));
    }

    [Fact]
    public async Task History_is_replayed_from_the_requested_revision()
    {
        var first = await node.PutAsync("history", "1");
        await node.PutAsync("history", "2");
        using var stream = new Stream(node);

        await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("history"), StartRevision = first });

        Assert.Equal(["1", "2"], (await stream.NextAsync()).Events.Select(change => change.Kv.Value.ToStringUtf8()));
    }

    [Fact]
    public async Task Cancelled_watcher_gets_a_confirmation_and_no_more_events()
    {
        using var stream = new Stream(node);
        await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("cancelled"), WatchId = 7 });
        await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("other") });
        await stream.SendAsync(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 7 } });
        var cancelled = await stream.NextAsync();
        await node.PutAsync("cancelled", "1");
        await node.PutAsync("other", "1");

        var next = await stream.NextAsync();

        Assert.Equal((7L, true), (cancelled.WatchId, cancelled.Canceled));
        Assert.Equal(Bytes("other"), next.Events.Single().Kv.Key);
    }

    [Fact]
    public async Task Invalid_watch_is_cancelled_with_a_reason_in_its_create_response()
    {
        using var stream = new Stream(node);
        await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("a"), WatchId = 3 });

        var twice = await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("a"), WatchId = 3 });
        var empty = await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("b"), RangeEnd = Bytes("a") });

        Assert.Equal((-1L, true, true), (twice.WatchId, twice.Created, twice.Canceled));
        Assert.Equal("mvcc: duplicate watch ID provided on the WatchStream", twice.CancelReason);
        Assert.Equal((-1L, true, true), (empty.WatchId, empty.Created, empty.Canceled));
        Assert.Equal("mvcc: watcher range is empty", empty.CancelReason);
    }

    [Fact]
    public async Task Progress_request_is_answered_for_the_whole_stream()
    {
        using var stream = new Stream(node);
        await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("progress") });
        var elsewhere = await node.PutAsync("elsewhere", "1");

        await stream.SendAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() });

        var progress = await stream.NextAsync();
        Assert.Equal(-1, progress.WatchId);
        Assert.Empty(progress.Events);
        Assert.True(progress.Header.Revision >= elsewhere);
    }

    [Fact]
    public async Task Watcher_at_a_compacted_revision_is_created_and_then_cancelled()
    {
        await using var own = await GrpcNode.StartAsync();
        var first = await own.PutAsync("a", "1");
        var second = await own.PutAsync("a", "2");
        await own.Kv.CompactAsync(new CompactionRequest { Revision = second });
        using (var stream = new Stream(own))
        {
            var created = await stream.CreateAsync(
                new WatchCreateRequest { Key = Bytes("a"), StartRevision = first });
            var cancelled = await stream.NextAsync();

            Assert.Equal((true, false), (created.Created, created.Canceled));
            Assert.Equal((true, second, ""), (cancelled.Canceled, cancelled.CompactRevision, cancelled.CancelReason));
        }
    }

    [Fact]
    public async Task Large_revision_is_fragmented_if_the_client_accepts_fragments()
    {
        var puts = new TxnRequest();
        for (var i = 0; i < 2; i++)
        {
            var put = new PutRequest { Key = Bytes($"large/{i}"), Value = ByteString.CopyFrom(new byte[700_000]) };
            puts.Success.Add(new RequestOp { RequestPut = put });
        }

        await node.Kv.TxnAsync(puts);
        var revision = (await node.Kv.TxnAsync(puts)).Header.Revision;
        using var stream = new Stream(node);

        await stream.CreateAsync(new WatchCreateRequest
        {
            Key = Bytes("large/"),
            RangeEnd = Bytes("large0"),
            StartRevision = revision,
            Fragment = true,
            PrevKv = true,
        });

        var sizes = new List<(int, bool)>();
        do
        {
            var answer = await stream.NextAsync();
            sizes.Add((answer.Events.Count, answer.Fragment));
        }
        while (sizes[^1].Item2);
        Assert.Equal([(1, true), (1, false)], sizes);
    }

    [Fact]
    public async Task Previous_values_count_towards_the_size_of_a_response()
    {
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        var first = 0L;
        for (var i = 0; i < 6; i++)
        {
            var put = await node.Kv.PutAsync(new PutRequest { Key = Bytes($"prev/{i}"), Value = value });
            first = put.Header.Revision + 1;
        }

        for (var i = 0; i < 6; i++)
        {
            await node.Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes($"prev/{i}") });
        }

        using var stream = new Stream(node);
        await stream.CreateAsync(new WatchCreateRequest
        {
            Key = Bytes("prev/"),
            RangeEnd = Bytes("prev0"),
            StartRevision = first,
            PrevKv = true,
        });

        for (var revision = first; revision < first + 6; revision++)
        {
            var deleted = Assert.Single((await stream.NextAsync()).Events);
            Assert.Equal((revision, value.Length), (deleted.Kv.ModRevision, deleted.PrevKv.Value.Length));
        }
    }

    [Fact]
    public async Task Stalled_consumer_receives_all_events_later()
    {
        using var stream = new Stream(node);
        await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("slow") });
        var value = ByteString.CopyFrom(new byte[100_000]);
        const int Writes = 200;
        for (var i = 0; i < Writes; i++)
        {
            await node.Kv.PutAsync(new PutRequest { Key = Bytes("slow"), Value = value });
        }

        var versions = new List<long>();
        while (versions.Count < Writes)
        {
            versions.AddRange((await stream.NextAsync()).Events.Select(static change => change.Kv.Version));
        }

        Assert.Equal(Enumerable.Range(1, Writes).Select(static at => (long)at), versions);
    }

    [Fact]
    [Trait("Tier", "System")]
    public async Task Thousands_of_streams_share_a_connection()
    {
        var streams = Enumerable.Range(0, 2000).Select(_ => new Stream(node)).ToArray();
        var created = streams.Select(stream => stream.CreateAsync(new WatchCreateRequest { Key = Bytes("many") }));
        await Task.WhenAll(created);

        var written = await node.PutAsync("many", "1");

        var told = await Task.WhenAll(streams.Select(stream => stream.NextAsync()));
        Assert.All(told, answer => Assert.Equal(written, answer.Events.Single().Kv.ModRevision));
        Array.ForEach(streams, stream => stream.Dispose());
    }

    [Fact]
    public async Task Shutdown_ends_open_streams_and_pending_lock_calls()
    {
        await using var own = await GrpcNode.StartAsync();
        using var stream = new Stream(own);
        await stream.CreateAsync(new WatchCreateRequest { Key = Bytes("a") });
        using var renewals = own.Lease.LeaseKeepAlive();
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 7 });
        await renewals.ResponseStream.MoveNext(default);
        var name = Bytes("chair");
        await own.Election.CampaignAsync(new CampaignRequest { Name = name });
        using var observed = own.Election.Observe(new LeaderRequest { Name = name });
        await observed.ResponseStream.MoveNext(default);
        var lease = await own.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 60 });

        Task[] waiting =
        [
            stream.NextAsync(), renewals.ResponseStream.MoveNext(default), observed.ResponseStream.MoveNext(default),
            own.Lock.LockAsync(new LockRequest { Name = name, Lease = lease.ID }).ResponseAsync,
        ];

        // Each waiter has a key under the lock's prefix.
        var inLine = new RangeRequest { Key = Bytes("chair/"), RangeEnd = Bytes("chair0"), CountOnly = true };
        await Wait.UntilAsync(async () => (await own.Kv.RangeAsync(inLine)).Count == 2);
        await own.Node.StopAsync();

        foreach (var one in waiting)
        {
            var ended = await Assert.ThrowsAsync<RpcException>(() => one);
            Assert.True(ended.StatusCode == StatusCode.Unavailable, $"{Array.IndexOf(waiting, one)} {ended}");
            Assert.Equal("etcdserver: server stopped", ended.Status.Detail);
        }
    }

    private sealed class Stream(GrpcNode node) : IDisposable
    {
        private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(1));
        private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call = node.Watch.Watch();

        public Task SendAsync(WatchRequest request) => _call.RequestStream.WriteAsync(request);

        public async Task<WatchResponse> CreateAsync(WatchCreateRequest request)
        {
            await SendAsync(new WatchRequest { CreateRequest = request });
            return await NextAsync();
        }

        public async Task<WatchResponse> NextAsync()
        {
            Assert.True(await _call.ResponseStream.MoveNext(_patience.Token), "the stream has ended");
            return _call.ResponseStream.Current;
        }

        public void Dispose()
        {
            _call.Dispose();
            _patience.Dispose();
        }
    }
}
