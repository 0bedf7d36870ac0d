using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Checks that concurrent writes, which reuse pooled buffers, do not corrupt each other's data.</summary>
public sealed class DirectWriteTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    [Fact]
    public async Task Concurrent_writes_are_stored_intact_while_other_writes_fail_or_are_cancelled()
    {
        var written = await Task.WhenAll(Enumerable.Range(0, 16).Select(WriteManyAsync));

        var stored = (await node.Kv.RangeAsync(new RangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") })).Kvs;
        Assert.All(stored, static kv => Assert.Equal((ValueOf(kv.Key), 1L), (kv.Value, kv.Version)));
        Assert.Empty(written.SelectMany(static keys => keys).Except(stored.Select(static kv => kv.Key)));
    }

    private static ByteString ValueOf(ByteString key) => Bytes($"value of {key.ToStringUtf8()}");

    private static PutRequest PutOf(string key) => new() { Key = Bytes(key), Value = ValueOf(Bytes(key)) };

    private async Task<List<ByteString>> WriteManyAsync(int writer)
    {
        List<ByteString> written = [];
        for (var round = 0; round < 5; round++)
        {
            // Vary the size, to also cover large transactions, which are encoded later on the thread pool.
            var puts = Enumerable.Range(0, 1 + (8 * round)).Select(at => PutOf($"k/{writer}/{round}/{at}")).ToList();
            var txn = node.Kv.TxnAsync(new() { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } });
            var failing = node.Kv.PutAsync(new PutRequest { Key = puts[0].Key, Lease = 7 });
            using (node.Kv.PutAsync(PutOf($"k/{writer}/{round}/cancelled")))
            {
                await Task.Yield();
            }

            Assert.Equal(puts.Count, (await txn).Responses.Count);
            Assert.Equal(StatusCode.NotFound, (await RefusalOfAsync(failing)).Code);
            written.AddRange(puts.Select(static put => put.Key));
        }

        return written;
    }
}
