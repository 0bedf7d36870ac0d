using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Integrations;

public sealed class ThreeNodes() : ClusterFixture(3);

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
        TaskCreationOptions.LongRunning).WaitAsync(TestKit.Wait.Limit);

    public override void Post(SendOrPostCallback d, object? state)
    {
    }
}
