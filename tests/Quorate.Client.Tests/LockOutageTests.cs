using Grpc.Core;
using Grpc.Core.Interceptors;
using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

/// <summary>Locks while there is no leader for longer than a call is tried.</summary>
[Collection("real nodes")]
public sealed class LockOutageTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly Leaderless _outage = new();

    [Fact]
    public async Task Lock_that_could_not_be_given_back_goes_later_and_does_not_take_its_successor_along()
    {
        await using var client = NewClient();
        await using var lease = await client.Lease.KeepNewAsync(TimeSpan.FromHours(1));
        var options = new HoldOptions { Lease = lease };
        var first = await client.Lock.AcquireAsync("shared", options);

        _outage.Method = "Txn";
        await first.DisposeAsync();
        _outage.Method = null;
        await using var second = await client.Lock.AcquireAsync("shared", options);

        Assert.True(second.Fence > first.Fence);
        Assert.True((await client.Kv.TxnAsync(new Txn { If = [second.IsHeld] })).Succeeded);

        _outage.Method = "Txn";
        await second.DisposeAsync();
        _outage.Method = null;
        await Eventually.HoldsAsync(async () => (await client.Kv.GetAsync(second.Key)).First is null);
    }

    [Fact]
    public async Task Who_waits_keeps_its_place()
    {
        await using var client = NewClient();
        var first = await node.InProcess.Lock.AcquireAsync("line");

        _outage.Method = "Range";
        var waiting = client.Lock.AcquireAsync("line");
        await Eventually.HoldsAsync(() => _outage.Refused > 1 || waiting.IsCompleted);
        _outage.Method = null;
        await first.DisposeAsync();

        await using var second = await waiting;
        Assert.Equal(first.Fence + 1, second.Fence);
    }

    private QuorateClient NewClient() =>
        new(node.Server.CallInvoker.Intercept(_outage), new QuorateClientOptions { LeaderTimeout = TimeSpan.Zero });

    private sealed class Leaderless : Interceptor
    {
        public string? Method { get; set; }

        public int Refused { get; private set; }

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            if (context.Method.Name != Method)
            {
                return continuation(request, context);
            }

            Refused++;
            throw new RpcException(new Status(StatusCode.Unavailable, "etcdserver: no leader"));
        }
    }
}
