using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Quorate.Hosts.Tests;

public sealed class ProviderConfigurationTests(ProviderFixture node) : IClassFixture<ProviderFixture>
{
    private static readonly string[] Sections = ["Clustering", "Reminders", "GrainStorage:Default"];

    [Theory]
    [InlineData("ServiceKey=kv")]
    [InlineData("ServiceKey=keyed")]
    [InlineData("ConnectionName=kv")]
    [InlineData("ServiceKey=my-kv")]
    [InlineData("ConnectionName=my-kv")]
    public async Task Configuration_alone_selects_the_providers(string setting)
    {
        var (prefix, grain) = ($"{Guid.NewGuid()}/", GrainId.Create("cart", "ada"));
        var silo = Silo(setting, $"Prefix={prefix}");

        await silo.GetRequiredService<IMembershipTable>().InsertRowAsync(
            new() { SiloAddress = SiloAddress.FromParsableString("127.0.0.1:1@1") }, new(1, "0"));
        await silo.GetRequiredService<IReminderTable>().UpsertRow(new() { GrainId = grain, ReminderName = "r" });
        await silo.GetRequiredService<IGrainStorage>().WriteStateAsync("s", grain, new GrainState<int>(1));

        Assert.Equal(4, (await node.Kv.GetAsync(KeyRange.Prefix(prefix))).Count);
    }

    [Theory]
    [InlineData("ConnectionStrings:kv")]
    [InlineData("Aspire:Quorate:kv:ConnectionString")]
    public void Named_connection_has_the_settings_of_its_section(string path)
    {
        var silo = node.Build(
            [
                $"{path}={node.Cluster.ConnectionString}", "Aspire:Quorate:kv:CallTimeout=00:01:23",
                "Aspire:Quorate:Prefix=app/", "Orleans:Clustering:ProviderType=Quorate",
                "Orleans:Clustering:ConnectionName=kv",
            ],
            builder => builder.UseOrleans());

        var settings = silo.GetRequiredService<IOptionsMonitor<QuorateClientSettings>>().Get("ConnectionStrings:kv");

        Assert.Equal((TimeSpan.FromSeconds(83), "app/"), (settings.CallTimeout, $"{settings.Prefix}"));
    }

    [Theory]
    [InlineData("Prefx=a/", "Unknown setting Orleans:Clustering:Prefx")]
    [InlineData("ConnectionName=other", "ConnectionStrings:other is not set")]
    [InlineData("ServiceKey=other", "AddKeyedQuorateClient")]
    [InlineData("Prefix=a/", "AddQuorateClient")]
    public void Invalid_configuration_is_explained(string setting, string expected) => Assert.Contains(
        expected, Assert.ThrowsAny<Exception>(() => Silo(setting).GetRequiredService<IMembershipTable>()).Message);

    [Theory]
    [InlineData("up", null, HealthStatus.Healthy)]
    [InlineData("down", null, HealthStatus.Unhealthy)]
    [InlineData("down", "up", HealthStatus.Healthy)]
    public async Task Health_check_covers_the_clients_that_the_providers_create(
        string reminders, string? serviceKey, HealthStatus expected)
    {
        var silo = node.Build(
            [
                $"ConnectionStrings:up={node.Cluster.ConnectionString}",
                $"ConnectionStrings:down={Ports.TakeAddress()};LeaderTimeout=0s",
                "Orleans:Clustering:ProviderType=Quorate", "Orleans:Clustering:ServiceKey=up",
                "Orleans:Reminders:ProviderType=Quorate", $"Orleans:Reminders:ServiceKey={reminders}",
            ],
            builder => builder.UseOrleans().Services.AddHealthChecks().AddQuorate(serviceKey: serviceKey));

        Assert.Equal(expected, (await silo.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    private IServiceProvider Silo(params string[] settings) => node.Build(
        [
            $"ConnectionStrings:kv={node.Cluster.ConnectionString}",
            $"ConnectionStrings:my_kv={node.Cluster.ConnectionString}",
            .. from section in Sections
               from setting in settings.Append("ProviderType=Quorate")
               select $"Orleans:{section}:{setting}",
        ],
        builder => builder.UseOrleans().Services.AddKeyedSingleton<IQuorateClient>("keyed", node.Cluster.Client));
}
