using System.Text.Json.Nodes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>A real Prometheus on loopback that scrapes nodes and evaluates the shipped rules, unchanged.</summary>
internal sealed class PrometheusProcess : IDisposable
{
    public static readonly string Deployed = Path.Combine(Checkout.Root, "deploy", "monitoring");

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly string _address = Ports.TakeAddress();
    private readonly ChildProcess _process;

    public PrometheusProcess(string folder, string targets)
    {
        File.WriteAllText(
            $"{folder}/prometheus.yaml",
            $$"""
            global: {scrape_interval: 500ms, evaluation_interval: 500ms}
            rule_files: ['{{Deployed}}/alerts.yaml']
            scrape_configs: [{job_name: kv, static_configs: [{targets: ['{{targets.Replace(",", "','")}}']}]}]
            """);
        _process = new ChildProcess(
        [
            "prometheus", $"--config.file={folder}/prometheus.yaml", $"--storage.tsdb.path={folder}/series",
            $"--web.listen-address={_address}",
        ]);
        _process.AwaitLine("Server is ready");
    }

    /// <summary>The labels of each series in the result.</summary>
    public async Task<string[]> QueryAsync(string query)
    {
        var text = await _http.GetStringAsync($"http://{_address}/api/v1/query?query={Uri.EscapeDataString(query)}");
        return [.. JsonNode.Parse(text)!["data"]!["result"]!.AsArray().Select(one => one!["metric"]!.ToJsonString())];
    }

    public Task WaitForAsync(string query) =>
        TestKit.Cluster.WaitAsync(query, TimeSpan.FromMinutes(1), async () => await QueryAsync(query) is not []);

    public void Dispose()
    {
        _process.Dispose();
        _http.Dispose();
    }
}
