using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Nodes;

/// <summary>
/// Tests a put whose value is larger than a WAL segment, a memory chunk of the store, and the peer message queues.
/// </summary>
[Trait("Tier", "System")]
public sealed class LargeRequestTests
{
    private static readonly GrpcChannelOptions Unlimited = new() { MaxReceiveMessageSize = null };

    [Fact]
    public async Task Value_of_32_MiB_is_replicated_and_recovered_by_nodes_with_a_lower_request_limit()
    {
        var nodes = RunningNode.Cluster("n1", "n2", "n3");
        await using RunningNode writer = nodes[0], other = nodes[1], third = nodes[2];
        var (usual, bytes) = (writer.Limits, new byte[32 << 20]);
        new Random(1).NextBytes(bytes);
        var put = new PutRequest { Key = Bytes("large"), Value = UnsafeByteOperations.UnsafeWrap(bytes) };
        writer.Limits = usual with { RequestBytes = 33 << 20 };
        await RunningNode.StartWithStableLeaderAsync([other, writer, third]);
        using var channel = GrpcChannel.ForAddress(writer.ClientUrl, Unlimited);
        using var watched = GrpcChannel.ForAddress(other.ClientUrl, Unlimited);
        using var watch = new Watch.WatchClient(watched).Watch();
        await watch.RequestStream.WriteAsync(
            new WatchRequest { CreateRequest = new() { Key = put.Key, StartRevision = 1 } });

        // The writer is a follower, so the put is forwarded.
        await new KV.KVClient(channel).PutAsync(put);

        Assert.True(await watch.ResponseStream.MoveNext() && await watch.ResponseStream.MoveNext());
        Assert.True(put.Value == watch.ResponseStream.Current.Events[0].Kv.Value);
        await Task.WhenAll(nodes.Select(AssertStoredAsync));
        await writer.StopAsync();
        writer.Limits = usual;
        await writer.StartAsync();
        await AssertStoredAsync(writer);

        async Task AssertStoredAsync(RunningNode node)
        {
            using var reader = GrpcChannel.ForAddress(node.ClientUrl, Unlimited);
            var found = await new KV.KVClient(reader).RangeAsync(new RangeRequest { Key = put.Key });
            Assert.True(put.Value == Assert.Single(found.Kvs).Value);
        }
    }
}
