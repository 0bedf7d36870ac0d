using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client.Tests.Nodes;
using Quorate.Server;

namespace Quorate.Client.Tests.Hosting;

/// <summary>The client's spans and measurements.</summary>
public sealed class TelemetryTests(OneNode node) : IClassFixture<OneNode>
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Server_span_is_a_child_of_the_client_span(bool isInProcess)
    {
        var client = isInProcess ? node.InProcess : node.Client;
        var spans = new ConcurrentQueue<Activity>();
        using var request = new Activity("request").Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name is ClientTelemetry.Name or ServerTraces.SourceName,
            Sample = (ref options) => options.TraceId == request.TraceId
                ? ActivitySamplingResult.AllDataAndRecorded
                : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await client.Kv.PutAsync("secret-key", "secret-value");
        await client.Kv.GetAsync("secret-key", new GetOptions { IsStaleAllowed = true });
        await Assert.ThrowsAsync<QuorateException>(
            () => client.Kv.PutAsync("secret-missing", "", new PutOptions { IgnoreValue = true }));

        Assert.Same(request, Activity.Current);
        var own = spans.Where(static span => span.Source.Name == ClientTelemetry.Name).ToArray();
        Assert.Equal(
            [("Put", null), ("Range", null), ("Put", "KeyNotFound")],
            own.Select(static span => (span.DisplayName, (string?)span.GetTagItem("error.type"))));
        Assert.Equal(ActivityStatusCode.Error, own[2].Status);
        Assert.All(own, span => Assert.Equal((request.SpanId, ActivityKind.Client), (span.ParentSpanId, span.Kind)));
        Assert.DoesNotContain("secret", string.Concat(own.Select(
            static span => string.Concat(span.TagObjects) + span.StatusDescription)));
        await Wait.UntilAsync(() => spans.Count(static span => span.Kind == ActivityKind.Server) >= 3);
        Assert.All(own, parent => Assert.Contains(spans, span => span.ParentSpanId == parent.SpanId));
    }

    [Fact]
    public async Task Duration_metric_is_recorded_once_for_a_call_that_is_retried()
    {
        var (closed, good) = (Ports.TakeAddress(), node.Client.Endpoints[0]);
        using var provider = new ServiceCollection().AddMetrics().AddQuorateClient($"{closed},{good};Timeout=2m")
            .BuildServiceProvider();
        var factory = provider.GetRequiredService<IMeterFactory>();
        var measured = new ConcurrentQueue<string>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, to) =>
            {
                if (instrument.Meter.Scope == factory)
                {
                    to.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Record(instrument, tags));
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => Record(instrument, tags));
        listener.Start();

        await provider.GetRequiredService<IQuorateClient>().Kv.PutAsync("k", "v");

        const string common = "db.system.name=quorate db.operation.name=Put server.address=127.0.0.1 server.port";
        Assert.Equal(
            [
                $"quorate.client.retries {common}={closed.Split(':')[1]} error.type=Unreachable",
                $"db.client.operation.duration {common}={good.Split(':')[1]}",
            ],
            measured);

        void Record(Instrument instrument, ReadOnlySpan<KeyValuePair<string, object?>> tags) => measured.Enqueue(
            $"{instrument.Name} {string.Join(' ', tags.ToArray().Select(static tag => $"{tag.Key}={tag.Value}"))}");
    }
}
