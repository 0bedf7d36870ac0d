using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Extensions.Configuration;

namespace Quorate.Extensions.Tests.Configuration;

/// <summary>
/// Each failure to update the configuration is reported to the host's log, the error callback and the health check.
/// </summary>
public sealed class StaleConfigurationTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly string _prefix = $"{Guid.NewGuid():N}/";
    private readonly TestLog _log = new();
    private readonly ConcurrentQueue<Exception> _errors = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_outage_is_reported_as_unhealthy_until_it_ends(bool isAtStartup)
    {
        var down = Ports.TakeAddress().ToString();
        using var proxy = new FaultyLink(isAtStartup ? down : node.Cluster.ConnectionString);
        using var host = Build(source =>
            (source.ConnectionString, source.Optional) = ($"{proxy.Endpoint};LeaderTimeout=0s", true));
        await node.Client.Kv.PutAsync(_prefix + "A", "watched");
        await Wait.UntilAsync(() => isAtStartup || host.Services.GetRequiredService<IConfiguration>()["A"] is not null);

        proxy.Reconnect(down);
        await AssertReportedAsync(host, HealthStatus.Unhealthy);
        await node.Client.Kv.PutAsync(_prefix + "A", "new");
        proxy.Reconnect(node.Cluster.ConnectionString);

        await AssertRecoveredAsync(host);
    }

    [Fact]
    public async Task An_invalid_value_is_reported_as_degraded_until_it_is_fixed()
    {
        using var host = Build(source => source.Client = node.Client);

        await node.Client.Kv.PutAsync(_prefix + "A", new byte[] { 0xff });
        await AssertReportedAsync(host, HealthStatus.Degraded);
        await node.Client.Kv.PutAsync(_prefix + "A", "new");

        await AssertRecoveredAsync(host);
    }

    [Fact]
    public async Task Configuration_health_is_degraded_once_its_client_is_disposed()
    {
        var client = node.Cluster.CreateClient();
        using var host = Build(source => source.Client = client, node.Client);

        await client.DisposeAsync();

        await AssertReportedAsync(host, HealthStatus.Degraded);
    }

    private static Task<HealthReport> CheckAsync(IHost host) =>
        host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

    private IHost Build(Action<QuorateConfigurationSource> configure, IQuorateClient? registered = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddQuorate(
            _prefix, configure + (source => source.OnLoadException = context => _errors.Enqueue(context.Exception)));
        builder.Logging.AddProvider(_log);
        builder.Services.AddHealthChecks().AddQuorate();
        if (registered is not null)
        {
            builder.Services.AddSingleton(registered);
        }

        return builder.Build();
    }

    private async Task AssertReportedAsync(IHost host, HealthStatus status)
    {
        var message = $"The configuration under '{_prefix}' may be stale";
        await Wait.UntilAsync(() => !_errors.IsEmpty);

        Assert.Contains(_log.Records, one =>
            one.Level == LogLevel.Warning && one.Message.StartsWith(message, StringComparison.Ordinal));
        var health = (await CheckAsync(host)).Entries["quorate"];
        Assert.Equal(status, health.Status);
        Assert.Contains(message, health.Description);
    }

    private async Task AssertRecoveredAsync(IHost host)
    {
        await Wait.UntilAsync(() => host.Services.GetRequiredService<IConfiguration>()["A"] == "new");
        await Wait.UntilAsync(async () => (await CheckAsync(host)).Status == HealthStatus.Healthy);
        Assert.Contains(_log.Records, one => one.Level == LogLevel.Information
            && one.Message == $"The configuration under '{_prefix}' is up to date again.");
    }
}
