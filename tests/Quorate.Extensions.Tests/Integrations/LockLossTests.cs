using System.Runtime.CompilerServices;
using Medallion.Threading;
using Quorate.Client;
using Quorate.DistributedLock;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>The lock implementation that the client and the DistributedLock provider share.</summary>
public sealed class LockLossTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly HoldOptions Long = new() { TimeToLive = TimeSpan.FromHours(1) };

    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly QuorateDistributedSynchronizationProvider _locks =
        new(node.Client, new() { LeaseDuration = Long.TimeToLive });

    [Fact]
    public async Task A_lock_holder_and_an_election_leader_are_notified_when_their_keys_are_deleted()
    {
        await using var held = await node.Client.Lock.AcquireAsync(_name, Long);
        var lost = held.Lost;
        var waiter = node.Client.Election.CampaignAsync(_name, "b", Long);
        await node.UntilCountAsync(_name, 2);
        var keys = (await node.Client.Kv.GetAsync(KeyRange.Prefix(_name))).KeyValues;

        await node.Client.Kv.DeleteAsync(held.Key);
        await using var leader = await waiter;
        await Wait.UntilAsync(() => lost.IsCancellationRequested);
        await node.Client.Kv.DeleteAsync(leader.Key);

        await Wait.UntilAsync(() => leader.Lost.IsCancellationRequested);
        await Wait.UntilAsync(async () =>
            !(await node.Client.Lease.ListAsync()).Ids.Intersect(keys.Select(static key => key.Lease)).Any());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Release_succeeds_even_if_a_callback_on_the_Lost_token_throws_or_blocks(
        bool blocks)
    {
        var (work, unblocked) = (new CancellationTokenSource(), new ManualResetEventSlim());
        var held = await node.Client.Lock.AcquireAsync(_name, Long);
        var lease = await node.Client.Lease.KeepNewAsync(Long.TimeToLive);
        await node.Client.Lock.AcquireAsync(_name + "-shared", new() { Lease = lease });
        Action callback = blocks ? unblocked.Wait : work.Cancel;
        held.Lost.Register(callback);
        lease.Lost.Register(callback);
        work.Dispose();

        var error = await Record.ExceptionAsync(
            () => Task.WhenAll(held.ReleaseAsync(), lease.ReleaseAsync()).WaitAsync(Wait.Limit));
        unblocked.Set();

        Assert.Null(error);
        Assert.Equal(0, await node.CountAsync(_name));
    }

    [Fact]
    public async Task A_lock_that_is_lost_before_its_response_arrives_is_not_returned()
    {
        await using var slow = new HeldResponses(node, "Txn");
        var lease = await slow.Client.Lease.KeepNewAsync(Long.TimeToLive);
        var acquiring = slow.Client.Lock.AcquireAsync(_name, new() { Lease = lease });
        await slow.Held;

        await lease.DisposeAsync();
        slow.Release();

        Assert.Equal(QuorateErrorReason.NotHeld, (await Assert.ThrowsAsync<QuorateException>(() => acquiring)).Reason);
    }

    [Fact]
    public async Task KeepNew_grants_another_lease_if_the_first_expires_before_the_grant_response_arrives()
    {
        await using var slow = new HeldResponses(node, "LeaseGrant");
        var before = (await node.Client.Lease.ListAsync()).Ids;
        var granting = slow.Client.Lease.KeepNewAsync(TimeSpan.FromSeconds(3));
        await slow.Held;
        await Wait.UntilAsync(async () => !(await node.Client.Lease.ListAsync()).Ids.Except(before).Any());

        slow.Release();

        await using var lease = await granting;
        Assert.Contains(lease.Id, (await node.Client.Lease.ListAsync()).Ids);
    }

    [Fact]
    public async Task TryAcquire_canceled_in_flight_deletes_its_lock_key_even_though_the_lease_stays_alive()
    {
        await using var slow = new HeldResponses(node, "Txn");
        await using var lease = await slow.Client.Lease.KeepNewAsync(Long.TimeToLive);
        using var cancel = new CancellationTokenSource();
        var acquiring = slow.Client.Lock.TryAcquireAsync(_name, new() { Lease = lease }, cancel.Token);
        await slow.Held;

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acquiring.WaitAsync(Wait.Limit));
        slow.Release();
        await node.UntilCountAsync(_name, 0);
    }

    [Fact]
    public async Task A_failed_TryAcquire_does_not_cancel_a_waiter_that_uses_the_same_lease()
    {
        var other = await node.Client.Lock.AcquireAsync(_name, Long);
        await using var lease = await node.Client.Lease.KeepNewAsync(Long.TimeToLive);
        var shared = new HoldOptions { Lease = lease };
        var waiter = node.Client.Lock.AcquireAsync(_name, shared);
        await node.UntilCountAsync(_name, 2);

        Assert.Null(await node.Client.Lock.TryAcquireAsync(_name, shared));
        await other.DisposeAsync();
        var first = await waiter;
        await (await node.Client.Lock.TryAcquireAsync(_name, shared))!.DisposeAsync();

        Assert.True(first.Lost.IsCancellationRequested);
        Assert.Equal(0, await node.CountAsync(_name));
    }

    [Theory]
    [InlineData("client", 1)]
    [InlineData("lock", 1)]
    [InlineData("writer", 1)]
    [InlineData("semaphore", 3)]
    [InlineData("reader", 30)]
    public async Task Among_concurrent_TryAcquire_calls_only_those_that_get_the_lock_write_a_key(
        string kind, int winners)
    {
        var before = await RevisionAsync();

        var tries = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => TryAsync()));

        var held = tries.OfType<IAsyncDisposable>().ToList();
        Assert.Equal((winners, before + winners), (held.Count, await RevisionAsync()));
        await Task.WhenAll(held.Select(static one => one.DisposeAsync().AsTask()));

        async Task<IAsyncDisposable?> TryAsync() => kind switch
        {
            "client" => await node.Client.Lock.TryAcquireAsync(_name, Long),
            "lock" => await _locks.TryAcquireLockAsync(_name),
            "writer" => await _locks.TryAcquireWriteLockAsync(_name),
            "semaphore" => await _locks.TryAcquireSemaphoreAsync(_name, winners),
            _ => await _locks.TryAcquireReadLockAsync(_name),
        };
    }

    [Fact]
    public async Task A_lock_is_released_and_reported_as_lost_when_its_handle_is_garbage_collected()
    {
        var lost = await Task.Run(AcquireAndDrop);

        await Wait.UntilAsync(() =>
        {
            GC.Collect();
            return lost.WaitHandle.WaitOne(TimeSpan.FromSeconds(1));
        });

        await node.UntilCountAsync(_name, 0);
    }

    [Fact]
    public async Task A_canceled_watch_discards_its_unread_events()
    {
        using var cancel = new CancellationTokenSource();
        await using var watch = node.Client.Watch.WatchAsync(_name, new() { TellCreated = true }, cancel.Token)
            .GetAsyncEnumerator();
        await watch.MoveNextAsync();
        await using var view = await node.Client.OpenViewAsync(_name + "/");
        await node.Client.Kv.PutAsync(_name, "unread");
        await view.WaitForRevisionAsync(await RevisionAsync());

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch.MoveNextAsync().AsTask());
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private CancellationToken AcquireAndDrop() => _locks.AcquireLock(_name).HandleLostToken;

    private async Task<long> RevisionAsync() => (await node.Client.Kv.GetAsync(_name)).Header.Revision;
}
