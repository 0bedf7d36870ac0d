using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Sample;

/// <summary>Tests how the sample application reads its configuration from a node embedded in its own process.</summary>
public sealed class EmbeddedConfigurationTests
{
    private readonly string _members = $"a=http://{Ports.TakeAddress()},b=http://{Ports.TakeAddress()}";

    [Fact]
    public async Task An_instance_starts_without_a_quorum_and_loads_its_configuration_later()
    {
        using var first = await StartAsync("a", leaderTimeout: "0");
        var configuration = first.Services.GetRequiredService<IConfiguration>();
        var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var _ = configuration.GetReloadToken().RegisterChangeCallback(_ => loaded.SetResult(), null);
        Assert.Null(configuration["Greeting"]);

        using var second = await StartAsync("b", leaderTimeout: "2m");
        await second.Services.GetRequiredService<IQuorateClient>().Kv.PutAsync("config/Greeting", "hello");

        await loaded.Task.WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Equal("hello", configuration["Greeting"]);
    }

    private async Task<IHost> StartAsync(string name, string leaderTimeout)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args =
            [
                $"Quorate:Name={name}", $"Quorate:InitialCluster={_members}", "Quorate:InMemory=true",
                "Quorate:ListenClientUrls=", $"Quorate:Client:LeaderTimeout={leaderTimeout}",
                "Quorate:Client:CallTimeout=2m",
            ],
        });
        var host = builder.AddQuorateServer().Build();
        var client = await host.StartQuorateServerAsync();
        builder.Configuration.AddQuorate("config/", source => (source.Client, source.Optional) = (client, true));
        await host.StartAsync();
        return host;
    }
}
