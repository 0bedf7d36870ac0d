using Medallion.Threading;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Quorate.DistributedLock;

namespace Quorate.Extensions.Tests.Integrations;

public sealed class LeaderKillTests(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    [Fact]
    public async Task Web_sessions_and_cached_values_survive_a_leader_kill()
    {
        await using var a = await SessionApp.StartAsync(nodes.Client);
        using var browser = SessionApp.NewBrowser();
        Assert.Equal("visit 1", await browser.GetStringAsync(a.Urls.Single()));
        await NewHybridCache().SetAsync("before", "1");

        var leader = await nodes.Cluster.WaitForLeaderAsync();
        await leader.KillAsync();
        var writing = NewHybridCache().SetAsync("during", "2");
        await using var b = await SessionApp.StartAsync(nodes.Client);
        await writing;

        Assert.Equal("visit 2", await browser.GetStringAsync(b.Urls.Single()));
        Assert.Equal("1", await NewHybridCache().GetOrCreateAsync("before", _ => ValueTask.FromResult("miss")));
        Assert.Equal("2", await NewHybridCache().GetOrCreateAsync("during", _ => ValueTask.FromResult("miss")));
        await leader.StartAsync();

        HybridCache NewHybridCache() => new ServiceCollection()
            .AddSingleton<Quorate.Client.IQuorateClient>(nodes.Client).AddQuorateDistributedCache()
            .AddHybridCache().Services.BuildServiceProvider().GetRequiredService<HybridCache>();
    }

    [Fact]
    public async Task Jobs_and_locks_keep_their_holders_and_waiters_through_a_leader_kill()
    {
        var jobs = new Jobs();
        var locks = new QuorateDistributedSynchronizationProvider(
            nodes.Client, new() { LeaseDuration = TimeSpan.FromMinutes(10) });
        await using var a = await jobs.StartAsync(nodes.Client, "held/job", "a", leaseSeconds: 600);
        var run = await jobs.RunAsync(1);
        await using var b = await jobs.StartAsync(nodes.Client, "held/job", "b", leaseSeconds: 600);
        IDistributedSynchronizationHandle[] holders = [.. await Task.WhenAll(AcquireEachKind())];
        var waiters = AcquireEachKind();
        await nodes.UntilCountAsync("held/", 4);
        await nodes.UntilCountAsync("_", 4);
        var lost = holders.Select(holder => holder.HandleLostToken).ToList();

        var leader = await nodes.Cluster.WaitForLeaderAsync();
        await leader.KillAsync();

        Assert.Null(await locks.TryAcquireLockAsync("held/lock"));
        Assert.False(run.Token.IsCancellationRequested);
        Assert.DoesNotContain(lost, token => token.IsCancellationRequested);
        Assert.DoesNotContain(waiters, waiter => waiter.IsCompleted);

        Array.ForEach(holders, holder => holder.Dispose());
        await a.Host.StopAsync();
        Array.ForEach(await Task.WhenAll(waiters), holder => holder.Dispose());
        Assert.Equal("b", (await jobs.RunAsync(2)).Instance);
        jobs.AssertExclusive();
        await leader.StartAsync();

        Task<IDistributedSynchronizationHandle>[] AcquireEachKind() =>
        [
            locks.AcquireLockAsync("held/lock", Wait.Limit).AsTask(),
            locks.AcquireSemaphoreAsync("held", 1, Wait.Limit).AsTask(),
            locks.AcquireWriteLockAsync("held", Wait.Limit).AsTask(),
        ];
    }
}
