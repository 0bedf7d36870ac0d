using System.Security.Cryptography;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Quorate.DistributedLock;

namespace Quorate.Extensions.Tests.Integrations;

public sealed class PartitionTests(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    // The lock holder is connected to a follower, and the test isolates that follower. Isolating the leader would be an
    // easier case: the election would delay the lease's expiry and give the holder more time to stop.
    [Fact]
    public async Task A_partitioned_lock_holder_is_signaled_to_stop_before_another_instance_gets_the_lock()
    {
        var leader = await nodes.Cluster.WaitForLeaderAsync();
        var follower = nodes.Cluster.Nodes.First(node => node != leader);
        var (near, far) = (follower.CreateClient(), leader.CreateClient());
        var jobs = new Jobs();
        await using var a = await jobs.StartAsync(near, "job", "a", leaseSeconds: 3);
        await jobs.RunAsync(1);
        await using var b = await jobs.StartAsync(far, "job", "b");
        await using var held = await new QuorateDistributedLock(
            "lock", near, new() { LeaseDuration = TimeSpan.FromSeconds(3) }).AcquireAsync();
        var lost = held.HandleLostToken;

        nodes.Cluster.Partition(follower);
        await using var next = await new QuorateDistributedLock("lock", far).AcquireAsync(Wait.Limit);
        var wasLost = lost.IsCancellationRequested;
        await Wait.UntilAsync(() => jobs.Runs[^1].Instance == "b");
        nodes.Cluster.Heal();

        Assert.True(wasLost);
        await b.Host.StopAsync();
        await Wait.UntilAsync(() => jobs.Runs[^1].Instance == "a");
        jobs.AssertExclusive();
    }

    [Fact]
    public async Task A_host_started_during_a_partition_loads_the_existing_data_protection_keys_afterwards()
    {
        await using var earlier = await App.StartAsync(nodes.Client, AddKeys);
        var payload = earlier.Host.Services.GetDataProtector("test").Protect("secret");
        var leader = await nodes.Cluster.WaitForLeaderAsync();
        var follower = nodes.Cluster.Nodes.First(node => node != leader);
        var jobs = new Jobs();
        nodes.Cluster.Partition(follower);

        await using var app = await App.StartAsync(
            follower.CreateClient(new() { CallTimeout = TimeSpan.FromSeconds(0.5) }),
            services =>
            {
                AddKeys(services);
                jobs.Add(services, "late", "a", leaseSeconds: 3);
            });
        var protector = app.Host.Services.GetDataProtector("test");
        Assert.Throws<CryptographicException>(() => protector.Protect("secret"));
        Assert.Empty(jobs.Runs);
        nodes.Cluster.Heal();

        await jobs.RunAsync(1);
        await Wait.UntilAsync(() => Record.Exception(() => protector.Unprotect(payload)) is null);
        Assert.Equal(1, await nodes.CountAsync("dataprotection/"));

        static void AddKeys(IServiceCollection services) =>
            services.AddDataProtection().SetApplicationName("app").PersistKeysToQuorate();
    }
}
