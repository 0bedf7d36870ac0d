using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>A leader can fail after it has applied a write and before it has responded.</summary>
public sealed class LostResponseTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task Writes_whose_responses_are_lost_are_retried_without_creating_duplicate_keys()
    {
        using var channel = GrpcChannel.ForAddress(
            node.Cluster.Nodes[0].Url, new() { HttpHandler = new SocketsHttpHandler { UseProxy = false } });
        await using var client = new QuorateClient(channel.Intercept(new LoseEveryOtherWrite()));
        await using var app = await App.StartAsync(client, services => services
            .AddQuorateDistributedCache().AddQuorateDistributedLock().AddDataProtection().PersistKeysToQuorate());
        var cache = app.Get<IDistributedCache>();

        await cache.SetStringAsync("kept", "v");
        await cache.SetStringAsync("removed", "v");
        await cache.RemoveAsync("removed");
        await using var held = await app.Get<IDistributedLockProvider>().TryAcquireLockAsync("lock");

        Assert.NotNull(held);
        Assert.Equal(1, await node.CountAsync("lock/"));
        Assert.Equal(1, await node.CountAsync("cache/"));
        Assert.Equal(1, await node.CountAsync("dataprotection/key-"));
    }

    private sealed class LoseEveryOtherWrite : Interceptor
    {
        private int _writes;

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var call = continuation(request, context);
            return context.Method.Name is "Put" or "Txn" or "DeleteRange" && Interlocked.Increment(ref _writes) % 2 == 1
                ? new(LoseAsync(), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose)
                : call;

            async Task<TResponse> LoseAsync()
            {
                await call;
                throw new RpcException(new Status(StatusCode.Unavailable, "", new IOException("connection reset")));
            }
        }
    }
}
