using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.TestKit;
using Quorate.Protocol;

namespace Quorate.Compare;

/// <summary>Measures what a small or idle cluster costs, one contender at a time.</summary>
internal sealed class Footprint(Settings settings, Report report)
{
    private const double Mebibyte = 1 << 20;
    private const long LimitBytes = 1L << 30;
    private const int WatchersMax = 15_000, WatchersPerStep = 50;

    // Each put adds a version, so a run of a fixed duration would leave the faster system with more to hold.
    private const int PutCount = 60_000;

    private readonly List<(string What, string Value)> _figures = [];
    private long _errors;

    private TimeSpan Window => TimeSpan.FromSeconds(10 * settings.Seconds);

    /// <summary>Measures and prints. Returns false if requests failed.</summary>
    public async Task<bool> MeasureAsync()
    {
        var folder = Checkout.NewFolder("compare-certificates");
        var certificates = await new Certificates(settings.Forms[0].Build, folder).IssueAsync();
        for (var number = 0; number < settings.Contenders.Count; number++)
        {
            await MeasureSmallStoreAsync(number);
            await CountWatchersAsync(number, certificates);
            await MeasureReadsAsync(number);
        }

        Directory.Delete(folder, recursive: true);
        report.Line($"Figures are the mean of the three members. Idle periods last {Window.TotalSeconds} s. The "
            + "idle members have served puts, gets and a scrape of their metrics. "
            + $"Then {PutCount:N0} puts overwrite the 1,000 keys, with 64 in flight and without compaction. "
            + "Each watcher has its own mutual TLS connection to a single node, until one is "
            + $"rejected, the node has 1 GiB resident, or {WatchersMax:N0} are open. File reads are the bytes that "
            + "read calls return: they include a little socket traffic, and no mapped files.");
        report.Line();
        report.Line($"| per member | {string.Join(" | ", settings.Contenders.Select(static who => who.Name))} |");
        report.Line($"|---|{string.Concat(settings.Contenders.Select(static _ => "--:|"))}");
        foreach (var row in _figures.GroupBy(static figure => figure.What, static figure => figure.Value))
        {
            report.Line($"| {row.Key} | {string.Join(" | ", row)} |");
        }

        report.Line();
        report.Line($"Failed requests: {_errors}.");
        return _errors == 0;
    }

    private static double MeanMebibytes(Side side) =>
        side.Cluster.Nodes.Average(static node => node.ResidentBytes) / Mebibyte;

    private static double MeanAnonymousMebibytes(Side side) =>
        side.Cluster.Nodes.Average(static node => node.AnonymousBytes) / Mebibyte;

    // Returns whether the node confirmed the watcher. It stays open until the channel is disposed.
    private static async Task<bool> TryWatchAsync(GrpcChannel channel)
    {
        try
        {
            var watch = new Watch.WatchClient(channel).Watch();
            var create = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("watched") };
            await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }).WaitAsync(Side.Patience);
            return await watch.ResponseStream.MoveNext().WaitAsync(Side.Patience)
                && watch.ResponseStream.Current is { Created: true, Canceled: false };
        }
        catch (Exception e) when (e is RpcException or TimeoutException)
        {
            return false;
        }
    }

    private async Task MeasureSmallStoreAsync(int number)
    {
        await using var side = new Side(settings with { Keys = 1000 }, number);
        await FillAsync(side, keys: 1000, valueBytes: 256);
        await Task.WhenAll(side.Cluster.Nodes.Select(node => side.Cluster.Client.ReadMetricsAsync(node.Url, default)));
        var cpu = await MeasureIdleRateAsync(side, static node => node.ProcessorTime.TotalSeconds);
        _figures.Add(("idle CPU, % of a core", $"{100 * cpu:F2}"));
        _figures.Add(("resident memory, idle with 1,000 keys, MiB", $"{MeanMebibytes(side):F0}"));
        _figures.Add(("anonymous memory, idle with 1,000 keys, MiB", $"{MeanAnonymousMebibytes(side):F0}"));

        var run = side.RunAsync(Workload.Puts with { Options = $"--mix put=100 --count {PutCount}" }, settings.Seconds);
        var (peak, anonymousPeak) = (0.0, 0.0);
        while (await Task.WhenAny(run, Task.Delay(100)) != run)
        {
            peak = Math.Max(peak, MeanMebibytes(side));
            anonymousPeak = Math.Max(anonymousPeak, MeanAnonymousMebibytes(side));
        }

        var load = await run;
        _errors += load.Errors;
        _figures.Add(("peak resident memory under puts, MiB", $"{peak:F0} after {load.Operations:N0} puts"));
        _figures.Add(("peak anonymous memory under puts, MiB", $"{anonymousPeak:F0}"));
    }

    private async Task CountWatchersAsync(int number, Certificates certificates)
    {
        await using var side = new Side(settings, number, nodes: 1, certificates);
        var (node, channels, watchers) = (side.Cluster.Nodes[0], new List<GrpcChannel>(), 0);

        // These are the limits that .NET derives from a container's. etcd ignores them.
        node.Build = new Build(
        [
            "env", $"DOTNET_GCTotalPhysicalMemory={LimitBytes:x}", $"DOTNET_GCHeapHardLimit={LimitBytes / 4 * 3:x}",
            .. node.Build.Command,
        ]);
        await side.StartAsync();
        while (watchers == channels.Count && watchers < WatchersMax && node.ResidentBytes < LimitBytes)
        {
            channels.AddRange(Enumerable.Range(0, WatchersPerStep).Select(_ => side.Cluster.OpenChannel(node)));
            watchers += (await Task.WhenAll(channels.TakeLast(WatchersPerStep).Select(TryWatchAsync))).Count(ok => ok);
        }

        _figures.Add(("idle TLS watchers within 1 GiB", $"{watchers:N0} in {MeanMebibytes(side):F0} MiB"));
        channels.ForEach(static channel => channel.Dispose());
    }

    private async Task MeasureReadsAsync(int number)
    {
        await using var side = new Side(settings, number);
        await FillAsync(side, keys: 30_000, valueBytes: 10_000);
        var bytes = await MeasureIdleRateAsync(side, static node => node.ReadBytes);
        _figures.Add(("file reads while idle with 300 MB, MiB/s", $"{bytes / Mebibyte:F2}"));
    }

    private async Task FillAsync(Side side, int keys, int valueBytes)
    {
        await side.StartAsync();
        _errors += (await side.Load.RunAsync(
            "--grpc", "--prefill", "--keys", $"{keys}", "--value-bytes", $"{valueBytes}", "--puts-each", "50",
            "--outstanding", "1", "--connections", "1", "--mix", "get=100", "--seconds", "1")).Errors;
        await side.SettleAsync();
        await Task.Delay(Window / 2);
    }

    // Returns the mean increase of a counter per node and second.
    private async Task<double> MeasureIdleRateAsync(Side side, Func<ClusterNode, double> counter)
    {
        var (before, clock) = (side.Cluster.Nodes.Average(counter), Stopwatch.StartNew());
        await Task.Delay(Window);
        return (side.Cluster.Nodes.Average(counter) - before) / clock.Elapsed.TotalSeconds;
    }
}
