using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

/// <summary>The alert rules, the dashboard's queries and <c>status --check</c> against real nodes.</summary>
[Trait("Tier", "System")]
public sealed class AlertProcessTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [FactNeeding("promtool")]
    public async Task Every_alert_has_a_passing_test_and_a_troubleshooting_entry()
    {
        const string runbook = "docs/troubleshooting/troubleshooting.md";
        var headings = File.ReadAllLines(Path.Combine(Checkout.Root, runbook))
            .Where(line => line.StartsWith("## ")).Select(line => line[3..].ToLowerInvariant().Replace(' ', '-'));

        using var tool = new ChildProcess(
            ["promtool", "test", "rules", Path.Combine(PrometheusProcess.Deployed, "alerts.test.yaml")]);

        Assert.True(await tool.AwaitExitAsync(TimeSpan.FromMinutes(5)) == 0, tool.Output);
        Assert.All(Read("alerts.yaml").Split("- alert: ")[1..], rule =>
        {
            Assert.Contains($"alertname=\"{rule.Split('\n')[0]}\"", Read("alerts.test.yaml"));
            Assert.Contains(Regex.Match(rule, $"runbook_url: {runbook}#(.+)").Groups[1].Value, headings);
        });
    }

    [FactNeeding(Needs.Unix, "prometheus")]
    [Trait("Tier", "Nightly")]
    public async Task Healthy_cluster_under_load_raises_no_alert()
    {
        await using var cluster = new TestKit.Cluster(_folder, Ports.TakeRow(30), nodes: 3, Build.UnderTest);
        foreach (var node in cluster.Nodes)
        {
            cluster.Flags =
            [
                "--election-timeout=3000", $"--backup-dir={node.Data}-backups", "--backup-interval=1h",
                "--backup-changes-interval=10s",
            ];
            cluster.Start(node);
        }

        await cluster.WaitForHealthAsync(Patience);
        using var prometheus = new PrometheusProcess(_folder, cluster.Urls);
        var writers = new Writers(cluster, connections: 4, "load/");
        writers.Start();

        // The second lock call blocks for several seconds. That wait must not trigger a slow-request alert.
        await LockAsync(lease: 1);
        var waiting = LockAsync(lease: 2);
        await AwaitScrapesAsync(10);
        await PostAsync("lease/revoke", """{"ID":1}""");
        await waiting;

        await AwaitScrapesAsync(15);
        await writers.WaitForMoreAsync(500);
        await writers.StopAsync();

        // Even a pending alert fails the test, except for those that a busy test machine can trigger briefly.
        const string Brief = PrometheusProcess.BriefAlerts;
        Assert.Empty(await prometheus.QueryAsync("""count_over_time(ALERTS{alertstate="firing"}[5m])"""));
        Assert.Empty(await prometheus.QueryAsync($$"""count_over_time(ALERTS{alertname!~"{{Brief}}"}[5m])"""));
        await prometheus.WaitForAsync("""absent(ALERTS{alertname!~"Quorate(Slow.*|DiskFillingUp)"})""");
        Assert.Empty(await prometheus.QueryAsync("""grpc_server_handling_seconds_count{grpc_method="Lock"}"""));
        Assert.Equal(new TestRun(0, "healthy\n", ""), await CheckAsync(cluster.Urls));
        foreach (var query in DashboardQueries().Concat(MetricsOfRules()))
        {
            await prometheus.WaitForAsync(query);
        }

        Task AwaitScrapesAsync(int count) =>
            prometheus.WaitForAsync($"count(count_over_time(quorate_build_info[5m]) > {count}) == 3");

        async Task LockAsync(int lease)
        {
            await PostAsync("lease/grant", $$"""{"ID":{{lease}},"TTL":600}""");
            await PostAsync("lock/lock", $$"""{"name":"bA==","lease":{{lease}} }""");
        }

        async Task PostAsync(string path, string json) =>
            (await _http.PostAsync($"{cluster.Nodes[0].Url}/v3/{path}", new StringContent(json)))
                .EnsureSuccessStatusCode();
    }

    [FactNeeding(Needs.Namespaces, "prometheus")]
    [Trait("Tier", "Nightly")]
    public async Task Quota_memory_and_disk_alerts_fire_before_puts_are_rejected()
    {
        string[] at = [Ports.TakeAddress(), Ports.TakeAddress(), Ports.TakeAddress()];
        using var quota = new ChildProcess(Serve(0, "--quota-backend-bytes=4000000"));
        using var memory = new ChildProcess(Serve(1), [("DOTNET_GCTotalPhysicalMemory", $"{256 << 20:x}")]);
        using var disk = new ChildProcess(
        [
            "unshare", .. Needs.UnshareFlags!.Except(["--net"]), "sh", "-c",
            "mkdir \"$0\" && mount -t tmpfs -o size=320m none \"$0\" && exec \"$@\"", $"{_folder}/2",
            .. Serve(2, "--quota-backend-bytes=-1"),
        ]);
        using var prometheus = new PrometheusProcess(_folder, string.Join(',', at));

        await Task.WhenAll(
            FillAsync(prometheus, at[0], "Quota", keyBytes: 10, valueBytes: 10),
            FillAsync(prometheus, at[1], "Memory", keyBytes: 1000, valueBytes: 0),
            FillAsync(prometheus, at[2], "Disk", keyBytes: 10, valueBytes: 4000));

        string[] Serve(int i, params string[] flags) =>
        [
            .. Build.UnderTest.Command, $"--data-dir={_folder}/{i}/data", $"--listen-client-urls=http://{at[i]}",
            $"--listen-peer-urls=http://{Ports.TakeAddress()}", .. flags,
        ];
    }

    [FactNeeding(Needs.Unix)]
    public async Task Follower_reports_peer_health_even_if_the_client_urls_of_its_peers_are_unreachable()
    {
        await using var cluster = new TestKit.Cluster(_folder, Ports.TakeRow(30), nodes: 3, Build.UnderTest);

        // Advertise client URLs where nothing listens, as if they were the loopback URLs of other hosts.
        cluster.Nodes.ToList().ForEach(node => node.AdvertisedUrl = $"http://{Ports.TakeAddress()}");
        cluster.Flags = ["--election-timeout=3000"];
        var followers = cluster.Nodes.Except([await cluster.StartAllAsync()]).ToArray();
        var (url, other) = (followers[0].Url, followers[1]);
        await TestKit.Cluster.WaitAsync("health", Patience, async () => (await CheckAsync(url)).ExitCode == 0);

        // Pausing the peer must raise the reported round-trip time, although its kernel still acknowledges packets.
        await TestKit.Cluster.WaitAsync("slow round trip", Patience, async () =>
        {
            other.Pause();
            await Task.Delay(TimeSpan.FromSeconds(1));
            other.Continue();
            await cluster.WaitForHealthAsync(Patience);
            var page = await _http.GetStringAsync($"{url}/metrics");
            return CountRoundTrips(page, @"\+Inf") > CountRoundTrips(page, "0.256");
        });

        await other.KillAsync();
        await TestKit.Cluster.WaitAsync("degraded state", Patience, async () =>
            await CheckAsync(url) is { ExitCode: 1 } run && run.Out.Contains($"\n{other.Name}: "));

        static int CountRoundTrips(string page, string bound) =>
            Regex.Matches(page, $"round_trip_time_seconds_bucket.*le=\"{bound}\"}} (.+)")
                .Sum(match => int.Parse(match.Groups[1].Value));
    }

    private static string Read(string name) => File.ReadAllText(Path.Combine(PrometheusProcess.Deployed, name));

    private static Task<TestRun> CheckAsync(string endpoints) =>
        TestRun.OfAsync(["status", "--check", "--endpoints", endpoints, "--timeout", "1m", "--wait", "1m"]);

    private static IEnumerable<string> DashboardQueries() =>
        from panel in JsonNode.Parse(Read("dashboard.json"))!["panels"]!.AsArray()
        from target in panel!["targets"]!.AsArray()
        select $"{target!["expr"]}".Replace("$job", "kv").Replace("$__rate_interval", "5m").Replace(" > 0", "");

    // Lists the metrics that must exist, because a rule with a misspelled metric would never fire. The alarm,
    // certificate and stalled member metrics are excluded, since this cluster has none of these.
    private static IEnumerable<string> MetricsOfRules() =>
        Regex.Matches(Read("alerts.yaml"), @"\b(etcd|quorate|grpc_server)_\w+").Select(match => match.Value)
            .Except(["etcd_debugging_server_alarms", "quorate_tls_certificate_expiry_timestamp_seconds"])
            .Except(["quorate_raft_member_stalled"]);

    // Fills the node toward the named limit, a few percent per Prometheus scrape, until its NearlyFull alert fires.
    // Then keeps writing until puts are rejected.
    private async Task FillAsync(PrometheusProcess prometheus, string node, string limit, int keyBytes, int valueBytes)
    {
        var (instance, puts) = ($"instance=\"{node}\"", 0);
        var alert = $$"""ALERTS{alertname="Quorate{{limit}}NearlyFull", alertstate="firing", {{instance}} }""";
        await prometheus.WaitForAsync($"etcd_server_has_leader{{{instance}}} == 1");
        Assert.Equal("healthy\n", (await CheckAsync(node)).Out);
        while (await prometheus.QueryAsync(alert) is [])
        {
            for (var i = 0; i < 10; i++)
            {
                Assert.True(await TryPutAsync(), $"{limit}: puts stopped before the alert fired");
            }

            await prometheus.WaitForAsync($"etcd_debugging_mvcc_current_revision{{{instance}}} > {puts}");
        }

        Assert.True(puts > 50 && await TryPutAsync(), $"{limit}: the alert fired after {puts} puts");

        // Keep writing until the alarm is observed. Otherwise a checkpoint could free space and clear the alarm first.
        await TestKit.Cluster.WaitAsync($"{limit} alarm", Patience, async () => !await TryPutAsync()
            && await CheckAsync(node) is { ExitCode: 6 } run && run.Out.Contains(limit.ToLowerInvariant())
            && await prometheus.QueryAsync(
                $$"""
                ALERTS{alertname="QuoratePutsRejected", {{instance}} } and on (instance)
                etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes >= 0.89
                """) is not []);

        async Task<bool> TryPutAsync()
        {
            Assert.InRange(puts, 0, 2000);
            var pairs = Enumerable.Range(100 * puts, 100)
                .ToDictionary(i => $"{i}".PadRight(keyBytes, 'k'), _ => new string('v', valueBytes));
            using var response = await _http.PostAsJsonAsync($"http://{node}/key?timeout=1m", pairs);
            puts += response.StatusCode == HttpStatusCode.OK ? 1 : 0;
            return response.StatusCode == HttpStatusCode.OK;
        }
    }
}
