using System.Collections.Concurrent;
using Grpc.Core;
using Prometheus;
using Label = (string Name, string Value);

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>
/// The counters of each gRPC method, which are most of the series of a scrape. They never fall or disappear, so they
/// stay in one registry instead of being created for each <see cref="MetricsPage"/>. Thread-safe.
/// </summary>
internal sealed class RpcCounters
{
    private readonly CollectorRegistry _registry = Prometheus.Metrics.NewCustomRegistry();
    private readonly ConcurrentDictionary<MethodStats, Series> _series = [];

    /// <summary>The labels that identify a method.</summary>
    public static Label[] LabelsOf(MethodStats method) =>
        [("grpc_method", method.Name), ("grpc_service", method.Service), ("grpc_type", NameOf(method.Type))];

    /// <summary>Writes the current values in Prometheus's text format.</summary>
    public Task PrintAsync(IEnumerable<MethodStats> methods, Stream output, CancellationToken cancellationToken)
    {
        foreach (var method in methods)
        {
            _series.GetOrAdd(method, Create, _registry).Update();
        }

        return _registry.CollectAndExportAsTextAsync(output, cancellationToken);
    }

    private static Series Create(MethodStats method, CollectorRegistry registry)
    {
        var series = new Series(Prometheus.Metrics.WithCustomRegistry(registry));
        var labels = LabelsOf(method);
        foreach (var code in Enum.GetValues<StatusCode>())
        {
            series.Counter(
                "grpc_server_handled_total", "Number of RPCs completed, by status code.", () => method.EndedWith(code),
                [("grpc_code", NameOf(code)), .. labels]);
        }

        series.Counter("grpc_server_started_total", "Number of RPCs started.", () => method.Started, labels);
        series.Counter(
            "grpc_server_msg_received_total", "Number of messages received.", () => method.Received.Messages, labels);
        series.Counter("grpc_server_msg_sent_total", "Number of messages sent.", () => method.Sent.Messages, labels);
        return series;
    }

    private static string NameOf(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();

    private static string NameOf(MethodType type) => type switch
    {
        MethodType.Unary => "unary",
        MethodType.ClientStreaming => "client_stream",
        MethodType.ServerStreaming => "server_stream",
        _ => "bidi_stream",
    };

    // The counters of one method, each with the source of its value.
    private sealed class Series(MetricFactory factory)
    {
        private readonly List<(ICounter Counter, Func<long> Read)> _counters = [];

        public void Counter(string name, string help, Func<long> read, Label[] labels) => _counters.Add((
            factory.CreateCounter(name, help, MetricsPage.NamesOf(labels)).WithLabels(MetricsPage.ValuesOf(labels)),
            read));

        public void Update() => _counters.ForEach(static one => one.Counter.IncTo(one.Read()));
    }
}
