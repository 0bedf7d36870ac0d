using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.Testing;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>A cluster for the tests of one class.</summary>
public abstract class SharedCluster(int nodes) : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    public QuorateClient Client => Cluster.Client;

    public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(nodes);

    public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();

    public async Task<long> CountAsync(string prefix) => (await Client.Kv.GetAsync(KeyRange.Prefix(prefix))).Count;

    public Task UntilCountAsync(string prefix, int count) =>
        Wait.UntilAsync(async () => await CountAsync(prefix) == count);
}

public sealed class OneNode() : SharedCluster(1);

public sealed class ThreeNodes() : SharedCluster(3);

internal static class Wait
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            Assert.True(Stopwatch.GetElapsedTime(startedAt) < Limit, "The condition did not become true in time.");
            await Task.Delay(10);
        }
    }
}

/// <summary>
/// One instance of a test application, in a .NET generic host that validates its service registrations.
/// </summary>
internal sealed class App(IHost host) : IAsyncDisposable
{
    public IHost Host => host;

    public static async Task<App> StartAsync(IQuorateClient? client, Action<IServiceCollection> configure)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));
        if (client is not null)
        {
            builder.Services.AddSingleton(client);
        }

        configure(builder.Services);
        var host = builder.Build();
        await Task.Run(() => host.StartAsync()).WaitAsync(Wait.Limit);
        return new App(host);
    }

    public T Get<T>()
        where T : notnull => host.Services.GetRequiredService<T>();

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }
}

/// <summary>A context like that of a blocked UI thread: it never runs what is posted to it.</summary>
internal sealed class BlockedContext : SynchronizationContext
{
    public static Task RunAsync(Action action) => Task.Factory.StartNew(
        () =>
        {
            SetSynchronizationContext(new BlockedContext());
            action();
        },
        TaskCreationOptions.LongRunning).WaitAsync(Integrations.Wait.Limit);

    public override void Post(SendOrPostCallback d, object? state)
    {
    }
}
