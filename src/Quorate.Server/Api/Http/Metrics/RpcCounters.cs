using System.Collections.Concurrent;
using Grpc.Core;
using Prometheus;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>
/// The counters of each gRPC method, which are most of the series of a scrape. They never fall or disappear, so they
/// stay in one registry instead of being created for each <see cref="MetricsPage"/>. Thread-safe.
/// </summary>
internal sealed class RpcCounters
{
    private static readonly string[] MethodLabels = ["grpc_method", "grpc_service", "grpc_type"];
    private static readonly StatusCode[] Codes = Enum.GetValues<StatusCode>();

    private readonly CollectorRegistry _registry = Prometheus.Metrics.NewCustomRegistry();
    private readonly ConcurrentDictionary<MethodStats, Series> _series = [];

    /// <summary>The labels that identify a method.</summary>
    public static (string Name, string Value)[] LabelsOf(MethodStats method) => [.. MethodLabels.Zip(ValuesOf(method))];

    /// <summary>Writes the current values in Prometheus's text format.</summary>
    public Task PrintAsync(IEnumerable<MethodStats> methods, Stream output, CancellationToken cancellationToken)
    {
        foreach (var method in methods)
        {
            var series = _series.GetOrAdd(method, static (method, registry) => Create(method, registry), _registry);
            for (var at = 0; at < Codes.Length; at++)
            {
                series.Handled[at].IncTo(method.EndedWith(Codes[at]));
            }

            series.Started.IncTo(method.Started);
            series.Received.IncTo(method.Received.Messages);
            series.Sent.IncTo(method.Sent.Messages);
        }

        return _registry.CollectAndExportAsTextAsync(output, cancellationToken);
    }

    private static Series Create(MethodStats method, CollectorRegistry registry)
    {
        var factory = Prometheus.Metrics.WithCustomRegistry(registry);
        var values = ValuesOf(method);
        var handled = factory.CreateCounter(
            "grpc_server_handled_total", "Number of RPCs completed, by status code.", ["grpc_code", .. MethodLabels]);
        return new Series(
            Array.ConvertAll(Codes, code => handled.WithLabels((string[])[NameOf(code), .. values])),
            Counter("grpc_server_started_total", "Number of RPCs started."),
            Counter("grpc_server_msg_received_total", "Number of messages received."),
            Counter("grpc_server_msg_sent_total", "Number of messages sent."));

        ICounter Counter(string name, string help) =>
            factory.CreateCounter(name, help, MethodLabels).WithLabels(values);
    }

    private static string[] ValuesOf(MethodStats method) => [method.Name, method.Service, NameOf(method.Type)];

    private static string NameOf(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();

    private static string NameOf(MethodType type) => type switch
    {
        MethodType.Unary => "unary",
        MethodType.ClientStreaming => "client_stream",
        MethodType.ServerStreaming => "server_stream",
        _ => "bidi_stream",
    };

    private sealed record Series(ICounter[] Handled, ICounter Started, ICounter Received, ICounter Sent);
}
