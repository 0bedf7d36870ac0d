using System.Diagnostics;
using Grpc.Core;
using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>Measures latency, CPU time and memory at fixed shares of the baseline's capacity.</summary>
internal sealed class EqualRates(Settings settings, Report report)
{
    private const int InFlight = 64;
    private const int CapacitySeconds = 10;
    private const int WarmUpSeconds = 3;
    private const int CompactionSeconds = 15;
    private const double Mebibyte = 1 << 20;

    private static readonly double[] Shares = [0.1, 0.5];

    private long _errors;

    /// <summary>Measures and prints. Returns false if requests failed.</summary>
    public async Task<bool> MeasureAsync()
    {
        var folder = Checkout.NewFolder("compare-certificates");
        var certificates = await new Certificates(settings.Forms[0].Build, folder).IssueAsync();
        var capacity = await OnNewClusterAsync(contender: 0, certificates, static (_, mix) => FindCapacityAsync(mix));
        List<RateResult> results = [];
        foreach (var rate in Shares.Select(share => (int)Math.Ceiling(share * capacity)))
        {
            results.AddRange(await RunInTurnsAsync(rate, certificates));
        }

        Directory.Delete(folder, recursive: true);
        Print(capacity, results);
        if (settings.Keep && settings.Contenders[0].IsEtcd)
        {
            await File.WriteAllTextAsync(Path.Combine(Checkout.Root, LatencyChart.File), LatencyChart.Draw(results));
        }

        return _errors == 0;
    }

    private static async Task<double> FindCapacityAsync(KubernetesMix mix)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(CapacitySeconds));
        var watching = mix.WatchAsync(static _ => { }, stop.Token);
        var sent = 0L;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, InFlight).Select(async _ =>
        {
            while (!stop.IsCancellationRequested)
            {
                await mix.SendAsync(Interlocked.Increment(ref sent), dueAt: 0);
            }
        }));
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return sent / clock.Elapsed.TotalSeconds;
    }

    // As in Kubernetes, each compaction goes up to the revision that was current at the previous one.
    private static async Task CompactAsync(KubernetesMix mix, Task load)
    {
        var previous = mix.Revision;
        while (await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(CompactionSeconds))) != load)
        {
            await mix.CompactAsync(previous);
            previous = mix.Revision;
        }
    }

    private static async Task SampleMemoryAsync(Side side, RateRun result, Task load)
    {
        var nodes = side.Cluster.Nodes;
        do
        {
            result.PeakResidentBytes = Math.Max(result.PeakResidentBytes, nodes.Average(one => one.ResidentBytes));
            result.PeakAnonymousBytes = Math.Max(result.PeakAnonymousBytes, nodes.Average(one => one.AnonymousBytes));
        }
        while (await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(1))) != load);
    }

    private async Task<List<RateResult>> RunInTurnsAsync(int rate, Certificates certificates)
    {
        List<RateResult> results = [.. settings.Contenders.Select(one => new RateResult(one.Name, rate, []))];
        for (var round = 0; round < settings.Rounds; round++)
        {
            foreach (var (contender, result) in results.Index())
            {
                var run = await OnNewClusterAsync(contender, certificates, (side, mix) => RunAsync(side, mix, rate));
                result.Runs.Add(run);
            }
        }

        return results;
    }

    private async Task<T> OnNewClusterAsync<T>(
        int contender, Certificates certificates, Func<Side, KubernetesMix, Task<T>> measure)
    {
        await using var side = new Side(settings, contender, certificates: certificates);
        await side.StartAsync();
        using var mix = new KubernetesMix(side);
        await mix.FillAsync(InFlight);
        await side.SettleAsync();
        return await measure(side, mix);
    }

    private async Task<RateRun> RunAsync(Side side, KubernetesMix mix, int rate)
    {
        var result = new RateRun();
        await OpenLoop.RunAsync(rate, rate * WarmUpSeconds, mix.SendAsync);
        var warmUpEvents = mix.EventsExpected;
        using var stop = new CancellationTokenSource();
        var watching = mix.WatchAsync(dueAt => result.Record(RateResult.WatchDelay, dueAt), stop.Token);
        await side.SettleAsync(afterWrites: false);

        var cpuBefore = side.Cluster.ProcessorTime;
        var load = OpenLoop.RunAsync(rate, (long)rate * settings.Seconds, SendAsync);
        await Task.WhenAll(load, CompactAsync(mix, load), SampleMemoryAsync(side, result, load));
        result.Cores = (side.Cluster.ProcessorTime - cpuBefore).TotalSeconds / settings.Seconds;

        await Wait.UntilAsync(() => result.CountOf(RateResult.WatchDelay) >= mix.EventsExpected - warmUpEvents);
        await stop.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return result;

        async Task SendAsync(long number, long dueAt)
        {
            result.Record(RateResult.SendDelay, dueAt);
            try
            {
                await mix.SendAsync(number, dueAt);
            }
            catch (RpcException)
            {
                Interlocked.Increment(ref _errors);
            }

            result.Record(KubernetesMix.KindOf(number), dueAt);
            result.Record(RateResult.AllRequests, dueAt);
        }
    }

    private void Print(double capacity, List<RateResult> results)
    {
        report.Line($"{KubernetesMix.Description} Clients and peers use mutual TLS. With {InFlight} in flight, "
            + $"{settings.Contenders[0].Name} served {capacity:N0} of these requests per second. Each figure is the "
            + $"median of {settings.Rounds} open-loop runs of {settings.Seconds} s. Each run has a new cluster, which "
            + $"is compacted every {CompactionSeconds} s. "
            + "Latencies are p50 / p99 / p99.9 in ms, from the time at which the request was due. They include the "
            + "send delay, by which the load generator was late.");
        report.Line();
        Row("", static one => $"{one.Contender}, {one.PerSecond:N0} per second");
        report.Line($"|---|{string.Concat(results.Select(static _ => "--:|"))}");
        foreach (var row in results[0].Runs[0].Rows)
        {
            Row(row, one => string.Join(" / ", RateResult.Percentiles.Select(p => $"{one.MillisecondsAt(row, p):F1}")));
        }

        Row("p99 of each run", static one => EachRun(one, percentile: 99));
        Row("p99.9 of each run", static one => EachRun(one, percentile: 99.9));
        MedianRow("CPU of all members, % of a core", static run => 100 * run.Cores);
        MedianRow("peak resident memory per member, MiB", static run => run.PeakResidentBytes / Mebibyte);
        MedianRow("peak anonymous memory per member, MiB", static run => run.PeakAnonymousBytes / Mebibyte);
        report.Line();
        report.Line($"Failed requests: {_errors}.");

        static string EachRun(RateResult result, double percentile) =>
            string.Join(' ', result.Runs.Select(run => $"{run.MillisecondsAt(RateResult.AllRequests, percentile):F0}"));

        void MedianRow(string title, Func<RateRun, double> figure) =>
            Row(title, one => $"{one.Runs.Median(figure):F0}");

        void Row(string title, Func<RateResult, string> cell) =>
            report.Line($"| {title} | {string.Join(" | ", results.Select(cell))} |");
    }
}
