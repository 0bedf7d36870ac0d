using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using static Quorate.Protocol.RangeRequest.Types;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>Responses with many values from segment files, which are too large for pooled buffers.</summary>
[Trait("Tier", "Extended")]
public sealed class StoredValueResponseTests : IAsyncLifetime
{
    private const int Keys = 1280;
    private static readonly RangeRequest All = new() { Key = Bytes("many/"), RangeEnd = Bytes("many0") };

    private readonly ColdCluster.OfOne _cluster = new();
    private readonly GrpcChannel _channel;
    private readonly KV.KVClient _kv;
    private long _filled;

    public StoredValueResponseTests()
    {
        _channel = GrpcChannel.ForAddress(_cluster.Node.ClientUrl, new() { MaxReceiveMessageSize = null });
        _kv = new KV.KVClient(_channel);
    }

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        var lease = await new Lease.LeaseClient(_channel).LeaseGrantAsync(new() { TTL = 3600 });
        foreach (var some in Enumerable.Range(0, Keys).Chunk(128))
        {
            var puts = some.Select(at => new PutRequest { Key = KeyOf(at), Value = ValueOf(at), Lease = lease.ID });
            var txn = new TxnRequest { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } };
            _filled = (await _kv.TxnAsync(txn)).Header.Revision;
        }

        await _cluster.FlushAsync();
    }

    public async Task DisposeAsync()
    {
        _channel.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Ranges_watches_and_deletes_return_the_same_values()
    {
        var stored = (await new KV.KVClient(_cluster.Node.Server.CallInvoker).RangeAsync(All)).Kvs;
        Assert.Equal(Enumerable.Range(0, Keys).Select(ValueOf), stored.Select(static kv => kv.Value));

        var whole = await _kv.RangeAsync(All);
        var last = await _kv.RangeAsync(new RangeRequest(All) { SortOrder = SortOrder.Descend, Limit = Keys - 1 });
        var deleted = await _kv.DeleteRangeAsync(new() { Key = All.Key, RangeEnd = All.RangeEnd, PrevKv = true });
        var old = await _kv.RangeAsync(new RangeRequest(All) { Revision = _filled });
        var events = await WatchAsync(2 * Keys);

        Assert.Equal(stored, whole.Kvs);
        Assert.Equal(stored.Skip(1).Reverse(), last.Kvs);
        Assert.Equal((Keys, false, Keys, true), (whole.Count, whole.More, last.Count, last.More));
        Assert.Equal(stored, deleted.PrevKvs);
        Assert.Equal(stored, old.Kvs);
        Assert.Equal(deleted.Header.Revision, old.Header.Revision);
        Assert.Equal(stored, events[..Keys].Select(static put => put.Kv));
        Assert.Equal(stored, events[Keys..].Select(static delete => delete.PrevKv));
    }

    [Fact]
    public async Task Damaged_value_in_the_middle_of_a_range_is_a_retryable_error()
    {
        _cluster.Flip($"value-{Keys / 2}.");

        var error = await Assert.ThrowsAsync<RpcException>(() => _kv.RangeAsync(All).ResponseAsync);

        Assert.Equal(StatusCode.Unavailable, error.StatusCode);
    }

    private static ByteString KeyOf(int at) => Bytes($"many/{at:D4}");

    // Mostly 4 KiB, with sizes on both sides of the one from which an event shares its value.
    private static ByteString ValueOf(int at) => Bytes($"value-{at}.".PadRight(at % 10 == 5 ? 1000 + (at % 50) : 4096));

    private async Task<List<Event>> WatchAsync(int count)
    {
        using var watch = new Watch.WatchClient(_channel).Watch();
        await watch.RequestStream.WriteAsync(new()
        {
            CreateRequest = new() { Key = All.Key, RangeEnd = All.RangeEnd, StartRevision = 1, PrevKv = true },
        });
        List<Event> events = [];
        while (events.Count < count && await watch.ResponseStream.MoveNext())
        {
            events.AddRange(watch.ResponseStream.Current.Events);
        }

        return events;
    }
}
