using System.Globalization;
using System.Text.Json.Nodes;

namespace Quorate.TestKit;

/// <summary>A real Prometheus on loopback that scrapes nodes and evaluates the shipped rules, unchanged.</summary>
public sealed class PrometheusProcess : IDisposable
{
    /// <summary>Matches the alerts that a busy test machine can make pending for a moment.</summary>
    public const string BriefAlerts = "Quorate(Slow.*|.*Down|PeerDisconnected|DiskFillingUp|BackupFailing)";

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
    public async Task<string[]> QueryAsync(string query) =>
        [.. (await EvaluateAsync(query)).Select(one => one!["metric"]!.ToJsonString())];

    /// <summary>The value of a query that returns one series.</summary>
    public async Task<double> ReadAsync(string query) =>
        double.Parse((string)(await EvaluateAsync(query)).Single()!["value"]![1]!, CultureInfo.InvariantCulture);

    public Task WaitForAsync(string query) =>
        Cluster.WaitAsync(query, TimeSpan.FromMinutes(1), async () => await QueryAsync(query) is not []);

    public void Dispose()
    {
        _process.Dispose();
        _http.Dispose();
    }

    private async Task<JsonArray> EvaluateAsync(string query)
    {
        var text = await _http.GetStringAsync($"http://{_address}/api/v1/query?query={Uri.EscapeDataString(query)}");
        return JsonNode.Parse(text)!["data"]!["result"]!.AsArray();
    }
}
