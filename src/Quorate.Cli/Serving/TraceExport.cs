using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Quorate.Cli.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serving;

/// <summary>Sends the node's spans to a collector. They wait in a bounded queue, and no request waits for it.</summary>
internal static class TraceExport
{
    /// <summary>Begins; disposing sends what is left.</summary>
    public static IDisposable Start(TraceSettings traces, string member) => Sdk.CreateTracerProviderBuilder()
        .AddSource(ServerTraces.SourceName)
        .ConfigureResource(
            resource => resource.AddService(traces.Service, serviceInstanceId: traces.Instance ?? member))
        .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(traces.Share)))
        .AddOtlpExporter(otlp => otlp.Endpoint = traces.Collector)
        .Build();
}
