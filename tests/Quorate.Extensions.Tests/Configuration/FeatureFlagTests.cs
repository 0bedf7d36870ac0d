using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.FeatureManagement;
using Quorate.Extensions.Configuration;

namespace Quorate.Extensions.Tests.Configuration;

/// <summary>Follows the recipe in docs/develop/dotnet-configuration.md, with the commands that it shows.</summary>
public sealed class FeatureFlagTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task Flags_change_while_the_application_runs()
    {
        var commands = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "dotnet-configuration.md"))
            .Where(static line => line.StartsWith("quorate ") && line.Contains("FeatureManagement/"))
            .Select(static line => line.Split(' ', 4)).ToList();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddQuorate("app/", options =>
        {
            options.ConnectionString = node.Cluster.ConnectionString;
            options.Parser = ConfigurationValueParsers.Json;
        });
        builder.Services.AddFeatureManagement();
        using var host = builder.Build();
        var features = host.Services.GetRequiredService<IFeatureManager>();
        Assert.False(await features.IsEnabledAsync("Search"));

        await RunAsync(commands[0]);
        await Wait.UntilAsync(() => features.IsEnabledAsync("Search"));
        await RunAsync(commands[1]);
        await Wait.UntilAsync(() => features.IsEnabledAsync("Checkout"));
        await Wait.UntilAsync(async () => !await features.IsEnabledAsync("Checkout"));
        await RunAsync(commands[2]);
        await Wait.UntilAsync(async () => !await features.IsEnabledAsync("Search"));
    }

    private Task RunAsync(string[] command) => command[1] == "put"
        ? node.Client.Kv.PutAsync(command[2], command[3].Trim('\''))
        : node.Client.Kv.DeleteAsync(command[2]);
}
