using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>A put with <c>ignore_value</c> stores another copy of the value, and the quota counts that copy.</summary>
public sealed class KeptValueQuotaTests
{
    private const int ValueBytes = 1_000_000;
    private const long Quota = 3_500_000;

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    [InlineData(false, 50)]
    public async Task Puts_with_ignore_value_cannot_grow_the_store_beyond_the_quota(bool inTxn, int atOnce)
    {
        await using var node = new RunningNode();
        (node.QuotaBytes, node.History) = (Quota, Node.HistoryKept.All);
        await node.StartAsync();
        using var channel = GrpcChannel.ForAddress(node.ClientUrl);
        var kv = new KV.KVClient(channel);
        await kv.PutAsync(new PutRequest { Key = Bytes("k"), Value = ByteString.CopyFrom(new byte[ValueBytes]) });
        var touch = new PutRequest { Key = Bytes("k"), IgnoreValue = true };
        var txn = new TxnRequest { Success = { new RequestOp { RequestPut = touch } } };

        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            for (var round = 0; round < 10; round++)
            {
                await Task.WhenAll(Enumerable.Range(0, atOnce).Select(
                    Task (_) => inTxn ? kv.TxnAsync(txn).ResponseAsync : kv.PutAsync(touch).ResponseAsync));
            }
        });

        using var view = node.Server.Member.OpenView();
        Assert.Equal("etcdserver: mvcc: database space exceeded", rejected.Status.Detail);
        Assert.InRange(view.Stats.KeptBytes, 2 * ValueBytes, Quota);
    }
}
