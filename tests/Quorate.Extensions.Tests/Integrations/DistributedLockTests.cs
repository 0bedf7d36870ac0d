using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;
using Quorate.DistributedLock;

namespace Quorate.Extensions.Tests.Integrations;

public sealed class DistributedLockTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(30);

    private readonly string _name = $"locks/{Guid.NewGuid():N}";
    private readonly QuorateDistributedSynchronizationProvider _locks =
        new(node.Client, new() { LeaseDuration = TimeSpan.FromMinutes(10) });

    private string ReaderWriterKeys => "_rwlocks/" + _name;

    [Fact]
    public async Task Every_lock_provider_from_AddQuorateDistributedLock_can_be_called_synchronously()
    {
        await using var app = await App.StartAsync(
            node.Client, services => services.AddQuorateDistributedLock(options => options.Prefix = _name));

        await BlockedContext.RunAsync(() =>
        {
            using var mutex = app.Get<IDistributedLockProvider>().AcquireLock("x");
            using var ticket = app.Get<IDistributedSemaphoreProvider>().AcquireSemaphore("x", 1);
            using var reader = app.Get<IDistributedReaderWriterLockProvider>().AcquireReadLock("x");
            using var upgradeable =
                app.Get<IDistributedUpgradeableReaderWriterLockProvider>().AcquireUpgradeableReadLock("x");

            Assert.Null(app.Get<IDistributedLockProvider>().TryAcquireLock("x"));
            Assert.False(upgradeable.TryUpgradeToWriteLock());
        });

        await node.UntilCountAsync(_name, 0);
    }

    [Fact]
    public async Task A_DistributedLock_and_a_QuorateClient_lock_of_the_same_name_exclude_each_other()
    {
        var first = (QuorateDistributedLockHandle)await _locks.AcquireLockAsync(_name);
        Assert.Null(await node.Client.Lock.TryAcquireAsync(_name));
        Assert.True((await node.Client.Kv.TxnAsync(new Txn { If = [first.IsHeld] })).Succeeded);

        await first.DisposeAsync();
        await using var second = await node.Client.Lock.AcquireAsync(_name);

        Assert.Null(await _locks.TryAcquireLockAsync(_name));
        Assert.False((await node.Client.Kv.TxnAsync(new Txn { If = [first.IsHeld] })).Succeeded);
        Assert.True(second.Fence > first.FencingToken);
    }

    [Fact]
    public async Task Different_names_are_different_locks()
    {
        string[] names = ["a/b", "a/", "a/1f", "a", "A", "", "/", "\0", "\ud800", "\ud801", "\ufffd", new('x', 5000)];
        await node.Client.Kv.PutAsync("a/settings", "data");

        await using var all = await _locks.TryAcquireAllLocksAsync(names);

        Assert.NotNull(all);
        foreach (var name in names)
        {
            Assert.Null(await _locks.TryAcquireLockAsync(name));
        }
    }

    [Fact]
    public async Task A_waiter_that_gives_up_leaves_no_key_and_no_lease()
    {
        await using var held = await _locks.AcquireLockAsync(_name);
        var leases = (await node.Client.Lease.ListAsync()).Ids;
        using var queued = new CancellationTokenSource();
        using var early = new CancellationTokenSource();

        var waiter = _locks.AcquireLockAsync(_name, cancellationToken: queued.Token).AsTask();
        await node.UntilCountAsync(_name, 2);
        await queued.CancelAsync();
        var starter = _locks.TryAcquireLockAsync(_name, Wait.Limit, early.Token).AsTask();
        await early.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiter);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starter);
        await Assert.ThrowsAsync<TimeoutException>(() => _locks.AcquireLockAsync(_name, Brief).AsTask());
        Assert.Null(await _locks.TryAcquireLockAsync(_name, Brief));
        Assert.Throws<ArgumentOutOfRangeException>(() => _locks.TryAcquireLock(_name, TimeSpan.FromSeconds(-2)));
        await Wait.UntilAsync(async () => !(await node.Client.Lease.ListAsync()).Ids.Except(leases).Any());
        Assert.Equal(1, await node.CountAsync(_name));
    }

    [Fact]
    public async Task HandleLostToken_is_canceled_by_a_deleted_key_but_not_by_a_release()
    {
        var released = await _locks.AcquireLockAsync(_name);
        var token = released.HandleLostToken;
        await released.DisposeAsync();
        await using var deleted = await _locks.AcquireLockAsync(_name);
        Assert.False(deleted.HandleLostToken.IsCancellationRequested);

        await node.Client.Kv.DeleteAsync(KeyRange.Prefix(_name));

        await Wait.UntilAsync(() => deleted.HandleLostToken.IsCancellationRequested);
        Assert.False(token.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => released.HandleLostToken);
    }

    [Fact]
    public async Task A_waiter_whose_key_is_deleted_queues_again()
    {
        await using var held = await _locks.AcquireLockAsync(_name);
        var waiter = _locks.AcquireLockAsync(_name, Wait.Limit);
        await node.UntilCountAsync(_name, 2);

        await node.Client.Kv.DeleteAsync(KeyRange.Prefix(_name));

        await using var acquired = (QuorateDistributedLockHandle)await waiter;
        Assert.True((await node.Client.Kv.TxnAsync(new Txn { If = [acquired.IsHeld] })).Succeeded);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_semaphore_admits_a_waiter_when_any_holder_leaves(int leaver)
    {
        var holders = new List<IDistributedSynchronizationHandle>();
        while (holders.Count < 4 && await _locks.TryAcquireSemaphoreAsync(_name, 3) is { } holder)
        {
            holders.Add(holder);
        }

        var waiter = _locks.AcquireSemaphoreAsync(_name, 3, Wait.Limit);
        await node.UntilCountAsync("_semaphores/" + _name, 4);
        Assert.False(waiter.IsCompleted);
        await holders[leaver].DisposeAsync();

        holders.Add(await waiter);
        Assert.Null(await _locks.TryAcquireSemaphoreAsync(_name, 3));
        holders.ForEach(holder => holder.Dispose());
    }

    [Fact]
    public async Task Readers_share_the_lock_and_a_waiting_writer_blocks_later_readers()
    {
        var first = await _locks.AcquireReadLockAsync(_name);
        var second = await _locks.TryAcquireReadLockAsync(_name);
        var writer = _locks.AcquireWriteLockAsync(_name, Wait.Limit);
        await node.UntilCountAsync(ReaderWriterKeys, 3);

        await second!.DisposeAsync();
        Assert.Null(await _locks.TryAcquireReadLockAsync(_name));
        Assert.False(writer.IsCompleted);
        await first.DisposeAsync();

        await using var written = await writer;
        Assert.Null(await _locks.TryAcquireWriteLockAsync(_name));
    }

    [Fact]
    public async Task An_upgrade_to_a_write_lock_that_times_out_does_not_block_later_readers()
    {
        await using var upgradeable = await _locks.AcquireUpgradeableReadLockAsync(_name);
        var reader = await _locks.AcquireReadLockAsync(_name, Wait.Limit);
        Assert.Null(await _locks.TryAcquireUpgradeableReadLockAsync(_name));

        await Assert.ThrowsAsync<TimeoutException>(() => upgradeable.UpgradeToWriteLockAsync(Brief).AsTask());
        await (await _locks.AcquireReadLockAsync(_name, Wait.Limit)).DisposeAsync();
        var upgrade = upgradeable.UpgradeToWriteLockAsync(Wait.Limit);
        await reader.DisposeAsync();
        await upgrade;

        Assert.Null(await _locks.TryAcquireReadLockAsync(_name));
        Assert.Throws<InvalidOperationException>(() => upgradeable.TryUpgradeToWriteLock());
    }

    [Fact]
    public async Task An_upgrade_to_a_write_lock_does_not_deadlock_with_a_reader_queued_behind_a_canceled_writer()
    {
        var holder = await _locks.AcquireReadLockAsync(_name);
        var upgradeable = await _locks.AcquireUpgradeableReadLockAsync(_name);
        using var giveUp = new CancellationTokenSource();
        var writer = _locks.AcquireWriteLockAsync(_name, cancellationToken: giveUp.Token).AsTask();
        await node.UntilCountAsync(ReaderWriterKeys, 3);
        var reader = _locks.AcquireReadLockAsync(_name, Wait.Limit);
        await node.UntilCountAsync(ReaderWriterKeys, 4);
        var upgrade = upgradeable.UpgradeToWriteLockAsync(Wait.Limit);
        await Wait.UntilAsync(async () =>
            (await node.Client.Kv.GetAsync(KeyRange.Prefix(ReaderWriterKeys))).KeyValues.Any(key => key.Version > 1));

        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writer);
        await holder.DisposeAsync();
        await upgrade;

        Assert.False(reader.IsCompleted);
        await upgradeable.DisposeAsync();
        await (await reader).DisposeAsync();
    }

    [Fact]
    public async Task Under_contention_a_writer_never_overlaps_with_another_holder()
    {
        const int writer = 1000;
        var inside = 0;

        await Task.WhenAll(Enumerable.Range(0, 9).Select(worker => Task.Run(async () =>
        {
            for (var round = 0; round < 9; round++)
            {
                var role = (worker + round) % 3;
                await using var handle = role switch
                {
                    0 => await _locks.AcquireReadLockAsync(_name, Wait.Limit),
                    1 => await _locks.AcquireUpgradeableReadLockAsync(_name, Wait.Limit),
                    _ => await _locks.TryAcquireWriteLockAsync(_name, round < 5 ? Brief / 10 : Wait.Limit),
                };
                await ((handle as IDistributedLockUpgradeableHandle)?.UpgradeToWriteLockAsync(Wait.Limit) ?? default);
                if (handle is not null)
                {
                    var weight = role == 0 ? 1 : writer;
                    Assert.InRange(Interlocked.Add(ref inside, weight), 1, writer);
                    await node.CountAsync(_name);
                    Interlocked.Add(ref inside, -weight);
                }
            }
        })));

        await node.UntilCountAsync(ReaderWriterKeys, 0);
    }
}
