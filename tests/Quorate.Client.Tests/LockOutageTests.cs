using Grpc.Core;
using Grpc.Core.Interceptors;
using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

/// <summary>Locks during a leader outage that outlasts the client's retries.</summary>
public sealed class LockOutageTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly Leaderless _outage = new();
    private readonly List<QuorateException> _failedReleases = [];

    [Fact]
    public async Task Background_retry_of_a_failed_release_does_not_release_the_lock_of_the_next_holder()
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
        await Wait.UntilAsync(async () => (await client.Kv.GetAsync(second.Key)).First is null);
    }

    [Fact]
    public async Task Lease_revoke_that_fails_while_disposing_a_lock_is_retried_in_the_background()
    {
        await using var client = NewClient();
        var held = await client.Lock.AcquireAsync("retried", new HoldOptions { TimeToLive = TimeSpan.FromHours(1) });

        _outage.Method = "LeaseRevoke";
        await held.DisposeAsync();
        _outage.Method = null;

        await Wait.UntilAsync(async () => (await client.Kv.GetAsync(held.Key)).First is null);
    }

    [Fact]
    public async Task Release_failure_is_thrown_by_ReleaseAsync_but_passed_to_a_callback_by_DisposeAsync()
    {
        await using var client = NewClient();
        var held = await client.Lock.AcquireAsync("thrown");
        var lease = await client.Lease.KeepNewAsync(TimeSpan.FromHours(1));

        _outage.Method = "LeaseRevoke";
        var thrown = await Assert.ThrowsAsync<QuorateException>(() => held.ReleaseAsync());
        await held.DisposeAsync();
        await lease.DisposeAsync();

        Assert.Equal(QuorateErrorReason.NoLeader, thrown.Reason);
        Assert.StartsWith("failed to release 'thrown'", thrown.Message);
        Assert.StartsWith($"failed to release lease {lease.Id}", Assert.Single(_failedReleases).Message);
    }

    [Fact]
    public async Task Disposing_the_client_releases_its_locks_and_cancels_its_pending_acquisitions()
    {
        var client = NewClient();
        var observer = node.InProcess;
        await using var other = await observer.Lock.AcquireAsync("closing/queue");
        var shared = await client.Lease.KeepNewAsync(TimeSpan.FromHours(1));
        IHold[] holds =
        [
            await client.Lock.AcquireAsync("closing/own"),
            await client.Lock.AcquireAsync("closing/shared", new HoldOptions { Lease = shared }),
            await client.Election.CampaignAsync("closing/election", "a"),
        ];
        var waiting = client.Lock.AcquireAsync("closing/queue");
        await Wait.UntilAsync(async () => (await observer.Kv.GetAsync(KeyRange.Prefix("closing/"))).Count == 5);

        await client.DisposeAsync();

        Assert.Equal(other.Key, Assert.Single((await observer.Kv.GetAsync(KeyRange.Prefix("closing/"))).KeyValues).Key);
        Assert.All(holds, static hold => Assert.True(hold.Lost.IsCancellationRequested));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
    }

    [Fact]
    public async Task Waiter_keeps_its_queue_position_while_its_reads_fail()
    {
        await using var client = NewClient();
        var first = await node.InProcess.Lock.AcquireAsync("line");

        // Start failing reads only once the waiter is queued, because joining the queue may need a read too.
        var queued = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var waiting = client.Lock.AcquireAsync("line", new HoldOptions { OnWaiting = _ => queued.TrySetResult() });
        await queued.Task.WaitAsync(Wait.Limit);

        _outage.Method = "Range";
        await first.DisposeAsync();
        await Wait.UntilAsync(() => _outage.Refused > 1);
        _outage.Method = null;

        await using var second = await waiting;
        Assert.Equal(first.Fence + 1, second.Fence);
    }

    private QuorateClient NewClient() => new(
        node.Server.CallInvoker.Intercept(_outage),
        new QuorateClientOptions { LeaderTimeout = TimeSpan.Zero, OnReleaseFailed = _failedReleases.Add });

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
