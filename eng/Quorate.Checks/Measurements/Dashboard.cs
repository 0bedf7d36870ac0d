using System.Buffers.Text;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Measures the dashboard on three nodes with a large store, once with flat keys and once with nested ones. Opening the
/// key tree, opening a folder and turning a page must each take under 200 ms, the first time too. An open dashboard
/// must cost under 3 % of put throughput: the median of --rounds pairs of runs, with and without it.
/// </summary>
internal sealed class Dashboard(CheckContext context) : ICheck
{
    private const double LatencyMsMax = 200, RatioMin = 0.97;
    private const int Samples = 20, KeysPerTxn = 100;
    private readonly int _keys = Math.Max(1000, context.Number("--keys", 1_000_000));
    private readonly int _rounds = Math.Max(1, context.Number("--rounds", 10));
    private readonly int _seconds = Math.Max(1, context.Number("--seconds", 5));
    private readonly List<string> _failures = [];

    public async Task<bool> RunAsync()
    {
        await MeasureAsync("flat", static i => $"key-{i:d8}", [""]);
        await MeasureAsync(
            "nested", static i => $"app/tenant-{i / 1000:d4}/service-{i / 250 % 4}/key-{i % 250:d3}",
            ["", "app/", "app/tenant-0000/", "app/tenant-0000/service-0/"]);

        _failures.ForEach(static failure => Console.WriteLine($"FAILED: {failure}"));
        Console.WriteLine(_failures.Count == 0 ? "Passed." : "A target was missed.");
        return _failures.Count == 0;
    }

    private async Task MeasureAsync(string shape, Func<int, string> keyOf, string[] folders)
    {
        await using var cluster = context.NewCluster(nodes: 3, shape);
        var leader = await cluster.StartAllAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(leader.Url) };
        await LoadAsync(cluster, leader, keyOf);

        Console.WriteLine($"| {_keys:N0} {shape} keys | requests | median ms | max ms |");
        Console.WriteLine("|---|--:|--:|--:|");
        foreach (var prefix in folders)
        {
            await TimeFolderAsync(http, shape, prefix);
        }

        Console.WriteLine();
        await CompareAsync(cluster, http, shape, folders, keyOf(0));
    }

    private async Task LoadAsync(Cluster cluster, ClusterNode leader, Func<int, string> keyOf)
    {
        using var channel = cluster.OpenChannel(leader);
        var (kv, value) = (new KV.KVClient(channel), ByteString.CopyFromUtf8(new string('v', 64)));
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 8 };
        await Parallel.ForEachAsync(Enumerable.Range(0, _keys).Chunk(KeysPerTxn), parallel, async (chunk, stop) =>
        {
            var puts = chunk.Select(i =>
                new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8(keyOf(i)), Value = value } });
            await kv.TxnAsync(new TxnRequest { Success = { puts } }, cancellationToken: stop);
        });
    }

    private async Task TimeFolderAsync(HttpClient http, string shape, string prefix)
    {
        List<double> opens = [], turns = [];
        string? cursor = null;
        while (opens.Count < Samples || (cursor is not null && turns.Count < 10 * Samples))
        {
            var clock = Stopwatch.StartNew();
            using var page = JsonDocument.Parse(await http.GetByteArrayAsync($"{FolderUrl(prefix)}&cursor={cursor}"));
            (cursor is null ? opens : turns).Add(clock.Elapsed.TotalMilliseconds);
            cursor = opens.Count < Samples ? null : page.RootElement.GetProperty("cursor").GetString();
            if (prefix == "" && page.RootElement.GetProperty("count").GetInt64() < _keys)
            {
                throw new InvalidOperationException("The tree does not count all keys.");
            }
        }

        var name = prefix == "" ? "the tree" : prefix;
        foreach (var (step, times) in new[] { ($"open {name}", opens), ($"next page of {name}", turns) })
        {
            if (times.Count > 0)
            {
                Console.WriteLine(
                    $"| {step} | {times.Count} | {times.Median(static ms => ms):F1} | {times.Max():F1} |");
                Require(times.Max() < LatencyMsMax, $"{shape}: {step} took {times.Max():F0} ms");
            }
        }
    }

    private async Task CompareAsync(Cluster cluster, HttpClient http, string shape, string[] folders, string key)
    {
        var tool = await LoadTool.BuildAsync(cluster);
        List<(LoadReport Closed, LoadReport Open)> rounds = [];

        // The first round warms up. The order alternates, so that drift affects both sides alike.
        for (var round = 0; round <= _rounds; round++)
        {
            var (first, second) = (await RunAsync(isOpen: round % 2 == 0), await RunAsync(isOpen: round % 2 == 1));
            rounds.Add(round % 2 == 0 ? (second, first) : (first, second));
        }

        rounds.RemoveAt(0);
        Console.WriteLine($"| {shape}, dashboard | puts/s | p99 ms | node CPU per put, µs |");
        Console.WriteLine("|---|--:|--:|--:|");
        PrintRow("closed", [.. rounds.Select(static round => round.Closed)]);
        PrintRow("open", [.. rounds.Select(static round => round.Open)]);
        var ratios = rounds.ConvertAll(static round => round.Open.PerSecond / round.Closed.PerSecond);
        var ratio = ratios.Median(static one => one);
        Console.WriteLine();
        Console.WriteLine($"Open / closed: median {ratio:F3} of {ratios.Count} rounds, from {ratios.Min():F3} to "
            + $"{ratios.Max():F3}.");
        Console.WriteLine();
        Require(ratio > RatioMin, $"{shape}: an open dashboard cost {1 - ratio:P1} of put throughput");

        async Task<LoadReport> RunAsync(bool isOpen)
        {
            // Compact first, so that every run starts with the same amount of history.
            using var compaction = new StringContent(
                $$"""{"revision":{{(await CurrentRevisionAsync(http))}},"physical":true}""");
            (await http.PostAsync("v3/kv/compaction", compaction)).EnsureSuccessStatusCode().Dispose();
            await Task.Delay(TimeSpan.FromSeconds(1));

            using var stop = new CancellationTokenSource();
            var page = isOpen ? ShowKeysAsync(http, folders, key, stop.Token) : null;
            var report = await tool.RunAsync("--grpc", "--mix", "put=100", "--seconds", $"{_seconds}");
            await stop.CancelAsync();
            Require(report.Errors == 0, $"{shape}: {report.Errors} puts failed");
            Require(page is null || await page > 0, $"{shape}: the dashboard received no changes");
            return report;
        }
    }

    private static async Task<long> CurrentRevisionAsync(HttpClient http)
    {
        using var range = JsonDocument.Parse(await http.GetByteArrayAsync("range?limit=1"));
        return range.RootElement.GetProperty("revision").GetInt64();
    }

    private static void PrintRow(string name, LoadReport[] runs) => Console.WriteLine(
        $"| {name} | {runs.Median(static run => run.PerSecond):N0} | {runs.Median(static run => run.P99Ms):F2} "
        + $"| {runs.Median(static run => run.NodesMicrosecondsEach):F1} |");

    // Imitates the dashboard's Keys view on the leader: subscribes to the changes of all keys, and reloads the open
    // folders and the open key at most every two seconds. Returns how many of the received events contained changes.
    private static async Task<int> ShowKeysAsync(HttpClient http, string[] folders, string key, CancellationToken stop)
    {
        var (events, sinceReload) = (0, (Stopwatch?)null);
        try
        {
            using var lines = new StreamReader(await http.GetStreamAsync("ui/api/events?changes=", stop));
            while (await lines.ReadLineAsync(stop) is { } line)
            {
                if (!line.Contains("\"changes\":[{", StringComparison.Ordinal))
                {
                    continue;
                }

                events++;
                if (sinceReload is not { Elapsed.TotalSeconds: < 2 })
                {
                    sinceReload = Stopwatch.StartNew();
                    string[] urls = [.. folders.Select(FolderUrl), $"ui/api/keys/history?key={Encode(key)}"];
                    await Task.WhenAll(urls.Select(url => http.GetByteArrayAsync(url, stop)));
                }
            }

            throw new IOException("The node closed the dashboard's event stream.");
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return events;
        }
    }

    private static string FolderUrl(string prefix) => $"ui/api/keys?prefix={Encode(prefix)}";

    private static string Encode(string key) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key));

    private void Require(bool holds, string failure)
    {
        if (!holds)
        {
            _failures.Add(failure);
        }
    }
}
