using Microsoft.Extensions.Logging;

namespace Quorate.Hosts.Tests;

/// <summary>A real silo in the test process, with Orleans's default timeouts.</summary>
internal sealed class TestSilo : IFatalErrorHandler, IAsyncDisposable
{
    private readonly TaskCompletionSource _died = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TestLog _log = new(LogLevel.Trace);

    public TestSilo(string connectionString)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log).SetMinimumLevel(LogLevel.Warning)
            .AddFilter("Quorate.Orleans", LogLevel.Information);
        builder.Services.AddQuorateClient(connectionString);
        builder.UseOrleans(silo => silo
            .UseQuorateClustering()
            .AddQuorateGrainStorageAsDefault()
            .UseQuorateReminderService()

            // The default directory can activate a grain twice while a silo joins, even if membership is correct.
            .AddDistributedGrainDirectory()
            .ConfigureEndpoints(System.Net.IPAddress.Loopback, Ports.Take(), gatewayPort: 0));

        // Orleans's own handler would end the test process.
        builder.Services.AddSingleton<IFatalErrorHandler>(this);
        Host = builder.Build();
    }

    public IHost Host { get; }

    /// <summary>Orleans's warnings and errors, and the provider's messages.</summary>
    public IEnumerable<string> Log =>
        _log.Records.Select(static one => $"{one.Level}: {one.Message} {one.Exception?.Message}");

    /// <summary>Completes when Orleans wants to end the silo's process.</summary>
    public Task Died => _died.Task;

    public SiloAddress Address => Host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    public ClusterMembershipSnapshot View =>
        Host.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot;

    public ICounterGrain Grain(int key) =>
        Host.Services.GetRequiredService<IGrainFactory>().GetGrain<ICounterGrain>(key);

    public async ValueTask DisposeAsync()
    {
        await Host.StopAsync();
        await ((IAsyncDisposable)Host).DisposeAsync();
    }

    bool IFatalErrorHandler.IsUnexpected(Exception exception) => true;

    void IFatalErrorHandler.OnFatalException(object? sender, string? context, Exception? exception) =>
        _died.TrySetResult();
}
