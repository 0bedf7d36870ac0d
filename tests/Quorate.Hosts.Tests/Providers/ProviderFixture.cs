using Quorate.Testing;

namespace Quorate.Hosts.Tests;

/// <summary>One node, and silos that are built but not started, so that tests can call their providers.</summary>
public sealed class ProviderFixture : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];

    public TestCluster Cluster { get; private set; } = null!;

    public IKvClient Kv => Cluster.Client.Kv;

    public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync();

    public IServiceProvider Silo(string? service = null, string cluster = "c", IQuorateClient? client = null) => Build(
        [$"Orleans:ServiceId={service ?? $"{Guid.NewGuid()}"}", $"Orleans:ClusterId={cluster}"],
        builder => builder
            .UseOrleans(silo => silo.UseQuorateClustering().UseQuorateReminderService()
                .AddQuorateGrainStorageAsDefault().AddQuorateGrainStorage("second"))
            .Services.AddSingleton(client ?? Cluster.Client));

    public IServiceProvider Build(string[] settings, Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = [.. settings, "Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1"] });
        configure(builder);
        _hosts.Add(builder.Build());
        return _hosts[^1].Services;
    }

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        await Cluster.DisposeAsync();
    }
}
