using System.Diagnostics;
using System.Net;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Measures the lag of a standby of three nodes while the load generator puts keys into three others as fast as they
/// accept them. The lag is the time from the acknowledgement of a probe to its event at the destination, and must stay
/// under a second. With --etcd, the source is etcd. --round-trip-ms delays the link to the destination, on Linux.
/// </summary>
internal sealed class MirrorLag(CheckContext context) : ICheck
{
    private readonly string _etcd = context.Text("--etcd", "");
    private readonly string _load = context.Text("--load", "");
    private readonly int _seconds = context.Number("--seconds", 30);
    private readonly int _outstanding = context.Number("--outstanding", 64);
    private readonly int _roundTripMs = context.Number("--round-trip-ms", 0);

    public async Task<bool> RunAsync()
    {
        var source = context.NewCluster(nodes: 3, "source", build: _etcd.Length > 0 ? Build.OfEtcd(_etcd) : null);
        var destination = context.NewCluster(nodes: 3, "destination", portOffset: 50);
        var load = _load.Length > 0 ? LoadTool.Published(_load, source) : await LoadTool.BuildAsync(source);
        foreach (var node in source.Nodes)
        {
            source.Start(node);
        }

        await Task.WhenAll(source.WaitForHealthAsync(TimeSpan.FromMinutes(1)), destination.StartAllAsync());
        using var link = new FaultyLink(TimeSpan.FromMilliseconds(_roundTripMs), seed: 1);
        var command = context.Build.CommandLine("make-mirror", Connect(link, destination), "--endpoints", source.Urls);
        using var mirror = new ChildProcess([.. command, "--standby", "--force"]);
        mirror.AwaitLine("following changes");

        var loading = load.RunAsync(
            "--grpc", "--mix", "put=100", "--connections", "4", "--outstanding", $"{_outstanding}",
            "--seconds", $"{_seconds}");
        var lags = await ProbeAsync(source, destination, loading);
        using var process = Process.GetProcessById(mirror.Pid);
        Console.WriteLine(
            $"{(await loading).PerSecond:N0} puts per second; lag of {lags.Count} probes: "
            + $"median {lags[lags.Count / 2]:F0} ms, p99 {lags[lags.Count * 99 / 100]:F0} ms, max {lags[^1]:F0} ms; "
            + $"mirror: {process.TotalProcessorTime.TotalSeconds:F1} s of CPU, {process.PeakWorkingSet64 >> 20} MiB");
        using var verify = new ChildProcess([.. command, "--verify"]);
        var isEqual = await verify.AwaitExitAsync(TimeSpan.FromMinutes(5)) == 0;
        Console.WriteLine(verify.Lines[^1]);
        return isEqual && lags[^1] < 1000;
    }

    // Returns the sorted lags in milliseconds. A probe does not wait for the previous one to arrive.
    private static async Task<List<double>> ProbeAsync(Cluster source, Cluster destination, Task loading)
    {
        await using var from = new QuorateClient(source.Urls);
        await using var to = new QuorateClient(destination.Urls);
        var probes = new List<Task<double>>();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await timer.WaitForNextTickAsync() && !loading.IsCompleted)
        {
            probes.Add(MeasureAsync($"probe/{probes.Count}"));
        }

        return [.. (await Task.WhenAll(probes).WaitAsync(TimeSpan.FromMinutes(5))).Order()];

        async Task<double> MeasureAsync(string key)
        {
            await using var events = to.Watch.WatchAsync(key, new() { CreatedNotify = true }).GetAsyncEnumerator();
            await events.MoveNextAsync();
            await from.Kv.PutAsync(key, "");
            var clock = Stopwatch.StartNew();
            await events.MoveNextAsync();
            return clock.Elapsed.TotalMilliseconds;
        }
    }

    private string Connect(FaultyLink link, Cluster destination)
    {
        if (_roundTripMs == 0)
        {
            return destination.Urls;
        }

        var relay = IPAddress.Parse("127.0.0.2");
        foreach (var node in destination.Nodes)
        {
            link.Listen(relay, node.ClientPort, IPAddress.Loopback);
        }

        return string.Join(',', destination.Nodes.Select(node => $"{relay}:{node.ClientPort}"));
    }
}
