using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.DistributedLock;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>
/// The child process that <see cref="StarvedPoolTests"/> runs. It acquires one lock of each kind, and then blocks its
/// whole thread pool. Each line of standard input names a cancellation token that signals the loss of a lock or lease.
/// The process prints whether that token is cancelled.
/// </summary>
internal static class StarvedProcess
{
    // The holder must consider its lock lost before another client can acquire it. The safety margin between those two
    // moments is a tenth of this TTL.
    private const int LeaseSeconds = 25;

    public static void Run(string cluster)
    {
        var (tokens, handle) = AcquireAsync(new QuorateClient(cluster)).GetAwaiter().GetResult();
        ThreadPool.GetMinThreads(out var workers, out _);
        workers = Math.Max(workers, Environment.ProcessorCount);
        Assert.True(ThreadPool.SetMaxThreads(workers, workers));
        for (var item = 0; item < workers + 200; item++)
        {
            ThreadPool.QueueUserWorkItem(static _ => Block());
        }

        Console.WriteLine($"holding {tokens.Values.Count(static token => !token.IsCancellationRequested)}");
        while (Console.ReadLine() is { } name)
        {
            Console.WriteLine($"{name} {(tokens[name].IsCancellationRequested ? "canceled" : "running")}");
        }

        GC.KeepAlive(handle);
    }

    private static async Task<(Dictionary<string, CancellationToken>, object)> AcquireAsync(QuorateClient client)
    {
        var (jobs, plain, ttl) = (new Jobs(), new PlainService(), TimeSpan.FromSeconds(LeaseSeconds));
        await App.StartAsync(client, services =>
        {
            jobs.Add(services, "job", "starved", LeaseSeconds);
            services.AddLeaderElectedHostedService("service", _ => plain, options => options.LeaseDuration = ttl);
        });
        var run = await jobs.RunAsync(1);
        await plain.Started.Task;
        var lease = await client.Lease.KeepNewAsync(ttl);
        var held = await client.Lock.AcquireAsync("lock", new() { TimeToLive = ttl });
        var leader = await client.Election.CampaignAsync("election", "starved", new() { Lease = lease });
        var handle = await new QuorateDistributedLock("handle", client, new() { LeaseDuration = ttl }).AcquireAsync();

        // Register blocking callbacks on these two tokens. The tokens derived from them must still be cancelled on
        // time.
        lease.Lost.Register(Block);
        run.Context.Lost.Register(Block);
        return (new()
        {
            ["job"] = run.Token,
            ["service"] = plain.Stopped.Token,
            ["lock"] = CancellationTokenSource.CreateLinkedTokenSource(held.Lost).Token,
            ["election"] = leader.Lost,
            ["handle"] = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken).Token,
        }, handle);
    }

    private static void Block() => new ManualResetEventSlim().Wait();

    private sealed class PlainService : IHostedService
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationTokenSource Stopped { get; } = new();

        public Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(Started.TrySetResult());

        public Task StopAsync(CancellationToken cancellationToken) => Stopped.CancelAsync();
    }
}
