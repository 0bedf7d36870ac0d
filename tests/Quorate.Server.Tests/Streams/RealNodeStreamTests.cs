using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Streams;

/// <summary>
/// Tests that long-lived calls, such as watches, end when their node fails or is removed from the cluster.
/// </summary>
public sealed class RealNodeStreamTests
{
    private const string NoLeader = "Unavailable etcdserver: no leader";
    private const string Stopped = "Unavailable etcdserver: server stopped";

    private static readonly string[] Names =
        ["gRPC Watch", "gRPC Observe", "gRPC LeaseKeepAlive", "gRPC Lock", "gRPC Campaign", "GET /watch"];

    [Fact]
    public async Task Removed_member_ends_its_calls_and_rejects_new_ones()
    {
        await using var cluster = new ThreeNodes();
        await cluster.InitializeAsync();
        var (leader, followers) = await cluster.RolesAsync();
        using var client = new LongCallClient(followers[0].ClientUrl, followers[0].Server.CallInvoker);
        var calls = await BeginAllAsync(followers[0], client);

        var target = $"/members/{followers[0].Name}";
        await Wait.UntilAsync(async () =>
            (int)(await leader.SendAsync(HttpMethod.Delete, target)).Status is < 300 or 404);

        string[] expected = [Stopped, Stopped, Stopped, NoLeader, NoLeader, "unconfigured"];
        Assert.Equal(expected, await Task.WhenAll(calls.Select(static call => call.Ended)));
        Assert.Equal(expected, await Task.WhenAll(Names.Select(name => client.Begin(name, lease: 1).Ended)));
    }

    // The test fails the node with an unsupported command; a disk failure is handled in the same way. A failed node's
    // ports stay open until the host program stops it, so the node must end the calls itself.
    [Fact]
    public async Task Fatal_node_error_ends_all_open_long_lived_calls()
    {
        await using var node = new RunningNode { ExpectsFatalError = true };
        await node.StartAsync();
        using var client = new LongCallClient(node.ClientUrl, node.Server.CallInvoker);
        var calls = await BeginAllAsync(node, client);

        _ = ProposeUnsupportedCommandAsync(node);

        Assert.Equal(
            [Stopped, Stopped, Stopped, Stopped, Stopped, "shutting_down"],
            await Task.WhenAll(calls.Select(static call => call.Ended)));
        await Assert.ThrowsAsync<Node.NodeFailedException>(() => node.Server.Stopped);
    }

    [Fact]
    public async Task Fatal_node_error_ends_pending_requests_and_rejects_new_ones()
    {
        var hang = TimeSpan.FromMinutes(1);
        await using var node = new RunningNode { ExpectsFatalError = true };
        await node.StartAsync();
        var kv = new KV.KVClient(node.Server.CallInvoker);
        await kv.PutAsync(new PutRequest { Key = Bytes("a") });

        await ProposeUnsupportedCommandAsync(node).WaitAsync(hang);

        var read = await node.Server.Member.ReadIndexAsync(hang).AsTask().WaitAsync(hang);
        Assert.Equal(Raft.RefusalReason.ShuttingDown, read.Refused);
        var put = await Assert.ThrowsAsync<global::Grpc.Core.RpcException>(
            () => kv.PutAsync(new PutRequest { Key = Bytes("a") }).ResponseAsync.WaitAsync(hang));
        Assert.Equal(Stopped, $"{put.StatusCode} {put.Status.Detail}");
    }

    private static async Task ProposeUnsupportedCommandAsync(RunningNode node)
    {
        var ofUnknownVersion = CommandCodec.ToBytes(new PutCommand("a"u8.ToArray(), default));
        ofUnknownVersion[0] = byte.MaxValue;
        await node.Server.Member.ProposeAsync(ofUnknownVersion, TimeSpan.FromMinutes(1));
    }

    private static async Task<LongCall[]> BeginAllAsync(RunningNode node, LongCallClient client)
    {
        var kv = new KV.KVClient(node.Server.CallInvoker);
        await kv.PutAsync(new PutRequest { Key = Bytes("lock/0") });
        await kv.PutAsync(new PutRequest { Key = Bytes("chair/0") });
        var calls = Names.Select(name => client.Begin(name, lease: 0)).ToArray();
        await Task.WhenAll(calls.Select(static call => call.Started));
        var queue = new RangeRequest { Key = Bytes("lock/"), RangeEnd = Bytes("lock0"), CountOnly = true };
        await Wait.UntilAsync(async () => (await kv.RangeAsync(queue)).Count == 3);
        return calls;
    }
}
