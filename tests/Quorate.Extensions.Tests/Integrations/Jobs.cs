using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>Records each period in which an instance of the application runs a job as the leader.</summary>
internal sealed class Jobs
{
    private readonly ConcurrentQueue<Run> _runs = new();

    public IReadOnlyList<Run> Runs => [.. _runs];

    /// <summary>Simulates a job's cleanup: a canceled job does not finish until this task completes.</summary>
    public Task Cleanup { get; init; } = Task.CompletedTask;

    public Task<App> StartAsync(IQuorateClient client, string election, string instance, int leaseSeconds = 60) =>
        App.StartAsync(client, services => Add(services, election, instance, leaseSeconds));

    public void Add(IServiceCollection services, string election, string instance, int leaseSeconds = 60) =>
        services.AddLeaderElectedHostedService(election, _ => new Job(this, instance), options =>
        {
            options.Identity = instance;
            options.LeaseDuration = TimeSpan.FromSeconds(leaseSeconds);
            options.RetryPeriod = TimeSpan.FromMilliseconds(20);
        });

    public async Task<Run> RunAsync(int number)
    {
        await Wait.UntilAsync(() => _runs.Count >= number);
        return Runs[number - 1];
    }

    public void AssertExclusive()
    {
        Assert.DoesNotContain(Runs, run => run.Overlapped);
        Assert.All(Runs.Zip(Runs.Skip(1)), pair => Assert.True(
            pair.First.Context.FencingToken < pair.Second.Context.FencingToken));
    }

    internal sealed record Run(string Instance, LeaderContext Context, bool Overlapped, CancellationToken Token);

    private sealed class Job(Jobs jobs, string instance) : LeaderElectedBackgroundService
    {
        protected override async Task ExecuteAsLeaderAsync(LeaderContext context, CancellationToken cancellationToken)
        {
            var overlapped = jobs.Runs.Any(static run => !run.Token.IsCancellationRequested);
            jobs._runs.Enqueue(new Run(instance, context, overlapped, cancellationToken));
            await Task.Delay(Timeout.Infinite, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await jobs.Cleanup;
        }
    }
}
