using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Grpc;

/// <summary>One real node and a standard gRPC client.</summary>
public class GrpcNode : IAsyncLifetime
{
    public GrpcNode()
    {
        Channel = GrpcChannel.ForAddress(Node.ClientUrl, new GrpcChannelOptions { MaxReceiveMessageSize = null });
        Kv = new KV.KVClient(Channel);
        Watch = new Watch.WatchClient(Channel);
        Lease = new Lease.LeaseClient(Channel);
        Lock = new Protocol.Lock.LockClient(Channel);
        Election = new Election.ElectionClient(Channel);
    }

    public GrpcChannel Channel { get; }

    public KV.KVClient Kv { get; }

    public Watch.WatchClient Watch { get; }

    public Lease.LeaseClient Lease { get; }

    public Protocol.Lock.LockClient Lock { get; }

    public Election.ElectionClient Election { get; }

    internal RunningNode Node { get; } = new();

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <summary>Starts a node for one test, which must dispose it.</summary>
    internal static async Task<GrpcNode> StartAsync(Action<RunningNode>? configure = null)
    {
        var node = new GrpcNode();
        configure?.Invoke(node.Node);
        await node.InitializeAsync();
        return node;
    }

    public virtual Task InitializeAsync() => Node.StartAsync();

    public async Task DisposeAsync()
    {
        Channel.Dispose();
        await Node.DisposeAsync();
    }

    public async Task<long> PutAsync(string key, string value) =>
        (await Kv.PutAsync(new PutRequest { Key = Bytes(key), Value = Bytes(value) })).Header.Revision;

    /// <summary>The error of a rejected call, as the client sees it.</summary>
    public static async Task<(StatusCode Code, string Text)> RefusalOfAsync<T>(AsyncUnaryCall<T> call)
    {
        var refused = await Assert.ThrowsAsync<RpcException>(async () => await call);
        return (refused.StatusCode, refused.Status.Detail);
    }
}
