using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Grpc;

/// <summary>One real node and a standard gRPC client.</summary>
public sealed class GrpcNode : IAsyncLifetime
{
    private readonly TempDirectory _directory = new();
    private readonly RunningNode _node;

    public GrpcNode()
    {
        _node = RunningNode.Cluster(Path.Combine(_directory.Path, "data"), "n1")[0];
        Channel = GrpcChannel.ForAddress(_node.ClientUrl, new GrpcChannelOptions { MaxReceiveMessageSize = null });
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

    internal RunningNode Node => _node;

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public Task InitializeAsync() => _node.StartAsync();

    public async Task DisposeAsync()
    {
        Channel.Dispose();
        await _node.DisposeAsync();
        _directory.Dispose();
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
