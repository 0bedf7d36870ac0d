using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using static Quorate.Protocol.RangeRequest.Types;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Nodes;

/// <summary>Range responses that are larger than the memory budget allows for one response.</summary>
public sealed class LargeRangeTests(MemoryLimitTests.SmallNode node) : IClassFixture<MemoryLimitTests.SmallNode>
{
    private static readonly RangeRequest All = new() { Key = Bytes("large/"), RangeEnd = Bytes("large0") };

    // An in-process call is exempt from the memory budget, and builds its whole response at once.
    private KV.KVClient InProcess => new(node.Node.Server.CallInvoker);

    [Theory]
    [InlineData(SortOrder.None, SortTarget.Key, 0, 0)]
    [InlineData(SortOrder.Descend, SortTarget.Key, 8, 0)]
    [InlineData(SortOrder.None, SortTarget.Key, 0, 10)]
    [InlineData(SortOrder.Descend, SortTarget.Mod, 8, 0)]
    [InlineData(SortOrder.None, SortTarget.Value, 8, 0)]
    public async Task Response_that_is_sent_in_pieces_equals_one_that_is_built_at_once(
        SortOrder order, SortTarget target, int limit, int maxModRevision)
    {
        var request = new RangeRequest(All)
        {
            SortOrder = order,
            SortTarget = target,
            Limit = limit,
            MaxModRevision = maxModRevision,
        };

        var response = await node.Kv.RangeAsync(request);

        Assert.InRange(response.Kvs.Count, 8, 30);
        Assert.True(response.Equals(await InProcess.RangeAsync(request)));
        await node.WaitUntilIdleAsync();
    }

    [Fact]
    public async Task Range_for_a_slow_client_uses_little_memory_and_stays_consistent_across_a_compaction()
    {
        var last = new PutRequest { Key = Bytes("large/last"), Value = Bytes("old") };
        await node.Kv.PutAsync(last);
        using var call = await StartWithoutReadingAsync();

        var deleted = await InProcess.DeleteRangeAsync(new() { Key = last.Key });
        await InProcess.CompactAsync(new() { Revision = deleted.Header.Revision });

        Assert.InRange(node.Node.Server.Services.Memory.Used, 0, 4 << 20);
        Assert.True(await call.ResponseStream.MoveNext());
        var response = RangeResponse.Parser.ParseFrom(call.ResponseStream.Current);
        Assert.Equal((31, 31L, last.Value), (response.Kvs.Count, response.Count, response.Kvs[^1].Value));
        Assert.False(await call.ResponseStream.MoveNext());
    }

    [Fact]
    public async Task Cancelled_response_releases_its_memory()
    {
        var call = await StartWithoutReadingAsync();
        await Wait.UntilAsync(() => node.Node.Server.Services.Memory.Used > 256 << 10);

        call.Dispose();

        await Wait.UntilAsync(() => node.Node.Server.Services.Memory.Used < 256 << 10);
    }

    [Fact]
    public async Task Transaction_with_an_oversized_response_fails_with_advice_to_read_in_pages()
    {
        var error = await Assert.ThrowsAsync<RpcException>(
            async () => await node.Kv.TxnAsync(new() { Success = { new RequestOp { RequestRange = All } } }));

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Contains("in pages", Encoding.UTF8.GetString(error.Trailers.GetValueBytes("quorate-message-bin")!));
    }

    private async Task<AsyncServerStreamingCall<byte[]>> StartWithoutReadingAsync()
    {
        var raw = new Marshaller<byte[]>(static bytes => bytes, static bytes => bytes);
        var range = new Method<byte[], byte[]>(MethodType.ServerStreaming, "etcdserverpb.KV", "Range", raw, raw);
        var call = node.Channel.CreateCallInvoker().AsyncServerStreamingCall(range, null, default, All.ToByteArray());
        await call.ResponseHeadersAsync;
        return call;
    }
}
