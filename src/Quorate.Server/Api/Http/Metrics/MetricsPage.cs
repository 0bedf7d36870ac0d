using System.Text;
using Prometheus;
using Quorate.Node;
using Label = (string Name, string Value);

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>
/// The response to one Prometheus scrape. Each scrape copies the current values into a new registry. This keeps the
/// node's own counters independent of the Prometheus library, and leaves no stale series for a removed member.
/// </summary>
internal sealed class MetricsPage
{
    private static readonly HistogramConfiguration Times = new()
    {
        Buckets = [.. Durations.Bounds.Select(static bound => bound.TotalSeconds)],
    };

    private readonly CollectorRegistry _registry = Prometheus.Metrics.NewCustomRegistry();
    private readonly CollectorRegistry _untyped = Prometheus.Metrics.NewCustomRegistry();
    private readonly MetricFactory _factory;

    public MetricsPage() => _factory = Prometheus.Metrics.WithCustomRegistry(_registry);

    public void Counter(string name, string help, double value, params Label[] labels) =>
        _factory.CreateCounter(name, help, NamesOf(labels)).WithLabels(ValuesOf(labels)).Inc(value);

    public void Gauge(string name, string help, double value, params Label[] labels) =>
        _factory.CreateGauge(name, help, NamesOf(labels)).WithLabels(ValuesOf(labels)).Set(value);

    /// <summary>Sets a gauge to 1 or 0.</summary>
    public void Gauge(string name, string help, bool holds, params Label[] labels) =>
        Gauge(name, help, holds ? 1 : 0, labels);

    /// <summary>
    /// Writes a metric whose etcd name contradicts its type: a gauge that ends in <c>_total</c>, or a counter that does
    /// not. Queries depend on the name, and <c>promtool</c> accepts it only if the metric is untyped.
    /// </summary>
    public void Untyped(string name, string help, double value) =>
        Prometheus.Metrics.WithCustomRegistry(_untyped).CreateGauge(name, help).Set(value);

    /// <summary>Adds recorded durations to a histogram, in seconds.</summary>
    public void Histogram(string name, string help, Durations times, params Label[] labels)
    {
        var histogram = _factory.CreateHistogram(name, help, NamesOf(labels), Times).WithLabels(ValuesOf(labels));
        foreach (var (count, meanSeconds) in times.Read())
        {
            histogram.Observe(meanSeconds, count);
        }
    }

    /// <summary>Writes the page in Prometheus's text format.</summary>
    public async Task PrintAsync(Stream output, CancellationToken cancellationToken)
    {
        await _registry.CollectAndExportAsTextAsync(output, cancellationToken);

        // The library has no untyped metrics, so they are printed as gauges and corrected.
        using var gauges = new MemoryStream();
        await _untyped.CollectAndExportAsTextAsync(gauges, cancellationToken);
        var text = Encoding.UTF8.GetString(gauges.ToArray())
            .Replace(" gauge\n", " untyped\n", StringComparison.Ordinal);
        await output.WriteAsync(Encoding.UTF8.GetBytes(text), cancellationToken);
    }

    public static string[] NamesOf(Label[] labels) => Array.ConvertAll(labels, static label => label.Name);

    public static string[] ValuesOf(Label[] labels) => Array.ConvertAll(labels, static label => label.Value);
}
