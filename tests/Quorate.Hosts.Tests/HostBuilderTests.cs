using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Quorate.Hosts.Tests;

/// <summary>Aspire's conventions for client integrations.</summary>
public sealed class HostBuilderTests(ProviderFixture node) : IClassFixture<ProviderFixture>
{
    private string Connection => $"ConnectionStrings:kv={node.Cluster.ConnectionString};Timeout=2m;LeaderTimeout=2m";

    [Theory]
    [InlineData("a:1", "Aspire:Quorate:Endpoints=a:1", "Aspire:Quorate:other:Endpoints=b:2")]
    [InlineData("b:2", "Aspire:Quorate:ConnectionString=a:1", "Aspire:Quorate:my-kv:ConnectionString=b:2")]
    [InlineData("b:2", "Aspire:Quorate:ConnectionString=a:1", "Aspire:Quorate:my-kv:Endpoints=b:2")]
    [InlineData("b:2", "Aspire:Quorate:Endpoints=a:1", "Aspire:Quorate:my_kv:Endpoints=b:2")]
    [InlineData("c:3", "Aspire:Quorate:my-kv:Endpoints=b:2", "ConnectionStrings:my_kv=c:3")]
    [InlineData("d:4", "ConnectionStrings:my_kv=c:3", "ConnectionStrings:my-kv=d:4")]
    [InlineData("d:4", "Aspire:Quorate:ConnectionString=a:1;Token=for-a", "ConnectionStrings:my-kv=d:4")]
    public void More_specific_configuration_wins(string expected, string general, string specific)
    {
        var services = node.Build(
            [general, specific], builder => builder.AddQuorateClient("my-kv").AddKeyedQuorateClient("my-kv"));

        Assert.All([null, "my-kv"], (string? key) =>
        {
            Assert.Equal([expected], services.GetRequiredKeyedService<IQuorateClient>(key).Endpoints);
            Assert.Null(services.GetRequiredService<IOptionsMonitor<QuorateClientSettings>>().Get(key).Credentials);
        });
    }

    [Fact]
    public void Callback_sees_the_merged_configuration_and_overrides_it()
    {
        var services = node.Build(
            ["Aspire:Quorate:CallTimeout=7s", "Aspire:Quorate:a--b:FailFast=true", "ConnectionStrings:a_b=a:1"],
            builder => builder.AddQuorateClient("a--b", settings => settings.Endpoints =
                [$"{settings.FailFast}-{settings.CallTimeout.Seconds}-{settings.Endpoints[0]}"]));

        Assert.Equal(["True-7-a:1"], services.GetRequiredService<IQuorateClient>().Endpoints);
    }

    [Theory]
    [InlineData("ConnectionStrings:other=a:1", "set ConnectionStrings:kv")]
    [InlineData("Aspire:Quorate:kv:DisableTracing=yes", "Aspire:Quorate:kv:DisableTracing is 'yes'")]
    public async Task Host_does_not_start_with_invalid_configuration(string setting, string expected)
    {
        var host = node.Build([setting], builder => builder.AddQuorateClient("kv")).GetRequiredService<IHost>();

        var error = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains(expected, error.Message);
    }

    [Fact]
    public void Connection_string_in_place_of_its_name_is_rejected_without_being_shown() => Assert.DoesNotContain(
        "secret",
        Assert.Throws<ArgumentException>(
            () => node.Build([], builder => builder.AddQuorateClient("a:1;User=u;Password=secret"))).Message);

    [Theory]
    [InlineData("Nothing")]
    [InlineData("DisableHealthChecks")]
    [InlineData("DisableTracing")]
    [InlineData("DisableMetrics")]
    public async Task Health_check_traces_and_metrics_are_on_unless_disabled(string disabled)
    {
        var (spans, metrics) = (new Recorder<Activity>(), new Recorder<Metric>());
        var services = node.Build([Connection, $"Aspire:Quorate:kv:{disabled}=true"], builder => builder
            .AddKeyedQuorateClient("kv").Services.AddOpenTelemetry()
            .WithTracing(tracing => tracing.AddProcessor(new SimpleActivityExportProcessor(spans)))
            .WithMetrics(meters => meters.AddReader(new BaseExportingMetricReader(metrics))));
        using var tracer = services.GetRequiredService<TracerProvider>();
        using var meter = services.GetRequiredService<MeterProvider>();

        await services.GetRequiredKeyedService<IQuorateClient>("kv").Kv.GetAsync("key");
        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        meter.ForceFlush();

        Assert.Equal(HealthStatus.Healthy, report.Status);
        Assert.Equal(disabled != "DisableHealthChecks", report.Entries.ContainsKey("quorate_kv"));
        Assert.Equal(disabled != "DisableTracing", spans.Items.Any(span => span.Source.Name == "Quorate.Client"));
        Assert.Equal(disabled != "DisableMetrics", metrics.Items.Any(metric => metric.MeterName == "Quorate.Client"));
    }

    [Fact]
    public async Task Health_check_that_the_application_adds_is_not_duplicated()
    {
        var services = node.Build([Connection], builder => builder.AddQuorateClient("kv").AddQuorateClient("kv")
            .Services.AddHealthChecks().AddQuorate(tags: ["ready"]));

        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Assert.Equal(["ready"], Assert.Single(report.Entries).Value.Tags);
    }

    private sealed class Recorder<T> : BaseExporter<T>
        where T : class
    {
        public ConcurrentQueue<T> Items { get; } = [];

        public override ExportResult Export(in Batch<T> batch)
        {
            foreach (var item in batch)
            {
                Items.Enqueue(item);
            }

            return ExportResult.Success;
        }
    }
}
