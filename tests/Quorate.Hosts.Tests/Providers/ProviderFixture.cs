namespace Quorate.Hosts.Tests;

/// <summary>One node, and silos that are built but not started, so that tests can call their providers.</summary>
public sealed class ProviderFixture : ClusterFixture
{
    private readonly List<IHost> _hosts = [];

    public IKvClient Kv => Client.Kv;

    public IServiceProvider Silo(string? service = null, string cluster = "c", IQuorateClient? client = null) => Build(
        [$"Orleans:ServiceId={service ?? $"{Guid.NewGuid()}"}", $"Orleans:ClusterId={cluster}"],
        builder => builder
            .UseOrleans(silo => silo.UseQuorateClustering().UseQuorateReminderService()
                .AddQuorateGrainStorageAsDefault().AddQuorateGrainStorage("second"))
            .Services.AddSingleton(client ?? Client));

    public IServiceProvider Build(string[] settings, Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = [.. settings, "Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1"] });
        configure(builder);
        _hosts.Add(builder.Build());
        return _hosts[^1].Services;
    }

    public override async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        await base.DisposeAsync();
    }
}
