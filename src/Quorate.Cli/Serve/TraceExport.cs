using System.Diagnostics;
using System.Net.Security;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Quorate.Cli.Errors;
using Quorate.Cli.Serve.Settings;
using Quorate.Server;
using Shared;

namespace Quorate.Cli.Serve;

/// <summary>
/// Sends the node's spans to a collector through a bounded queue, so that exporting never blocks a request.
/// </summary>
internal static class TraceExport
{
    /// <summary>Starts exporting; disposing sends what is left.</summary>
    public static IDisposable Start(TraceSettings traces, string member, ILogger logger)
    {
        try
        {
            return CreateProvider(traces, member, logger);
        }
        catch (ArgumentException fault)
        {
            throw new CommandException($"cannot export traces; check the OTEL_* variables: {fault.Message}");
        }
    }

    private static TracerProvider CreateProvider(TraceSettings traces, string member, ILogger logger)
    {
        // OpenTelemetry's option classes read the standard OTEL_* variables.
        var otlp = new OtlpExporterOptions { Endpoint = traces.Collector };

        // .NET cannot send plaintext gRPC through an HTTP proxy.
        var isPlaintextGrpc = otlp.Protocol == OtlpExportProtocol.Grpc && traces.Collector.Scheme == Uri.UriSchemeHttp;
        otlp.HttpClientFactory = () => new OutgoingHttp().CreateClient(
            TimeSpan.FromMilliseconds(otlp.TimeoutMilliseconds), handler =>
            {
                handler.AllowAutoRedirect = true;
                handler.UseProxy = !isPlaintextGrpc || IsSocks(handler.Proxy?.GetProxy(traces.Collector));
                LoadCertificates(handler.SslOptions);
            });
        var batch = otlp.BatchExportProcessorOptions;
        return Sdk.CreateTracerProviderBuilder()
            .AddSource(ServerTraces.SourceName)
            .ConfigureResource(
                resource => resource.AddService(traces.Service, serviceInstanceId: traces.Instance ?? member))
            .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(traces.Share)))
            .AddProcessor(new BatchActivityExportProcessor(
                new LoggingExporter(otlp, logger), batch.MaxQueueSize, batch.ScheduledDelayMilliseconds,
                batch.ExporterTimeoutMilliseconds, batch.MaxExportBatchSize))
            .Build();
    }

    private static bool IsSocks(Uri? proxy) => proxy?.Scheme.StartsWith("socks", StringComparison.Ordinal) == true;

    // The exporter applies these standard variables only to an HTTP client that it creates itself.
    private static void LoadCertificates(SslClientAuthenticationOptions tls)
    {
        if (Read("OTEL_EXPORTER_OTLP_CERTIFICATE") is { } authorities)
        {
            tls.CertificateChainPolicy = ChainVerifier.OfflinePolicy();
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(CertificateFiles.LoadCertificates(authorities));
        }

        if (Read("OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE") is { } certificate)
        {
            tls.ClientCertificateContext =
                CertificateFiles.LoadKeyPair(certificate, Read("OTEL_EXPORTER_OTLP_CLIENT_KEY") ?? certificate);
        }

        static TlsFile? Read(string variable) =>
            Environment.GetEnvironmentVariable(variable) is { Length: > 0 } path ? TlsFile.Read(variable, path) : null;
    }

    // Logs failed batches, which the library would drop silently. Only the export thread calls this class.
    private sealed class LoggingExporter(OtlpExporterOptions options, ILogger logger) : OtlpTraceExporter(options)
    {
        private const int WarningPauseMilliseconds = 60_000;
        private readonly Uri _collector = options.Endpoint;
        private long _silentUntil;

        public override ExportResult Export(in Batch<Activity> activityBatch)
        {
            var result = base.Export(activityBatch);
            if (result == ExportResult.Failure && Environment.TickCount64 >= _silentUntil)
            {
                _silentUntil = Environment.TickCount64 + WarningPauseMilliseconds;
                logger.TraceExportFailed($"{_collector.Scheme}://{_collector.Authority}");
            }

            return result;
        }
    }
}
