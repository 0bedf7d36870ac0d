using System.Net;
using System.Runtime.Versioning;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Processes;

/// <summary>A real process with logging, metrics and tracing enabled.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class MonitoringProcessTests
{
    [FactNeeding(Needs.Unix)]
    public async Task Write_appears_in_the_log_the_metrics_and_the_exported_traces()
    {
        var exports = Channel.CreateUnbounded<string>();
        await using var collector = await StartCollectorAsync(exports.Writer);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var node = QuorateProcess.StartWith(
            [("OTEL_BSP_SCHEDULE_DELAY", "50")],
            "serve", "--in-memory", $"--listen-peer-urls=http://127.0.0.1:{Ports.Take()}",
            "--listen-client-urls=http://127.0.0.1:0", "--listen-metrics-urls=http://127.0.0.1:0",
            "--warning-unary-request-duration=200ns", "--warning-apply-duration=200ns", "--enable-distributed-tracing",
            $"--distributed-tracing-address={collector.Urls.Single()}", "--distributed-tracing-sampling-rate=1000000");
        var (clients, metrics) = (UrlIn(node.AwaitLine("Serving clients")), UrlIn(node.AwaitLine("Serving metrics")));

        using var put = await http.PutAsync($"{clients}/key/a%0Ab?wait=20s", new StringContent("secret"));

        Assert.Matches(
            """put of "a%0Ab" took \d+ ms: commit \d+ ms, apply queue \d+ ms, apply \d+ ms, response \d+ ms""",
            node.AwaitLine("Slow request"));
        Assert.Contains("Caller: 127.0.0.1.", node.Output);
        Assert.Matches(@"Slow apply: entries \d+ to \d+ \(\d+ bytes\) took", node.Output);
        Assert.DoesNotContain("secret", node.Output);
        Assert.Contains("\nquorate_slow_requests_total 1\n", await http.GetStringAsync($"{metrics}/metrics"));
        Assert.Equal("ok\n", await http.GetStringAsync($"{metrics}/livez"));
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync($"{metrics}/key/a%0Ab")).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await http.PostAsync($"{metrics}/v3/kv/range", null)).StatusCode);
        Assert.True(await exports.Reader.ReadAllAsync(patience.Token).AnyAsync(spans => spans.Contains("apply queue")));
    }

    [FactNeeding(Needs.Unix)]
    public async Task Collector_on_loopback_is_reached_without_the_proxy()
    {
        var exports = Channel.CreateUnbounded<string>();
        await using var collector = await StartCollectorAsync(exports.Writer);
        using var http = new HttpClient();
        using var node = QuorateProcess.StartWith(
            [("OTEL_BSP_SCHEDULE_DELAY", "50"), ("http_proxy", $"http://{Ports.TakeAddress()}"), ("no_proxy", "other")],
            "serve", "--in-memory", $"--listen-peer-urls=http://127.0.0.1:{Ports.Take()}",
            "--listen-client-urls=http://127.0.0.1:0", "--enable-distributed-tracing",
            $"--distributed-tracing-address={collector.Urls.Single()}", "--distributed-tracing-sampling-rate=1000000");

        await http.GetStringAsync($"{UrlIn(node.AwaitLine("Serving clients"))}/livez");

        Assert.NotEmpty(await exports.Reader.ReadAsync().AsTask().WaitAsync(Wait.Limit));
    }

    [FactNeeding(Needs.Unix)]
    public async Task Invalid_exporter_variable_fails_startup_without_a_stack()
    {
        using var node = QuorateProcess.StartWith(
            [("OTEL_EXPORTER_OTLP_TIMEOUT", "0")], "serve", "--in-memory", "--enable-distributed-tracing");

        Assert.Equal(1, await node.AwaitExitAsync());
        Assert.Contains("check the OTEL_* variables", Assert.Single(node.Lines));
    }

    [FactNeeding(Needs.Unix)]
    public async Task Failed_trace_export_is_logged_once()
    {
        var exports = Channel.CreateUnbounded<string>();
        await using var collector = await StartCollectorAsync(exports.Writer, grpcStatus: "7");
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var node = QuorateProcess.StartWith(
            [("OTEL_BSP_SCHEDULE_DELAY", "50")],
            "serve", "--in-memory", $"--listen-peer-urls=http://127.0.0.1:{Ports.Take()}",
            "--listen-client-urls=http://127.0.0.1:0", "--enable-distributed-tracing",
            $"--distributed-tracing-address={collector.Urls.Single()}", "--distributed-tracing-sampling-rate=1000000");
        var clients = UrlIn(node.AwaitLine("Serving clients"));

        for (var export = 0; export < 3; export++)
        {
            await http.GetStringAsync($"{clients}/livez");
            await exports.Reader.ReadAsync(patience.Token);
        }

        node.Signal(Posix.Sigterm);
        await node.AwaitExitAsync();

        var line = Assert.Single(node.Output.Split('\n'), line => line.Contains("Failed to export traces"));
        Assert.Contains($"warn  Failed to export traces to {collector.Urls.Single()}", line);
    }

    private static string UrlIn(string line) => line.Split(' ')[^1].TrimEnd('.');

    // Starts a fake OTLP collector that passes on each request body as text. Tests can search that text for span names
    // without decoding the protobuf.
    private static async Task<WebApplication> StartCollectorAsync(
        ChannelWriter<string> exports, string grpcStatus = "0")
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.Protocols = HttpProtocols.Http2));
        var collector = builder.Build();
        collector.Run(async http =>
        {
            using var body = new StreamReader(http.Request.Body);
            exports.TryWrite(await body.ReadToEndAsync());
            http.Response.AppendTrailer("grpc-status", grpcStatus);
        });
        await collector.StartAsync();
        return collector;
    }
}
