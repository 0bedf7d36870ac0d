using System.Diagnostics;
using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>
/// Measures gets, puts and key history reads on a single node as its store grows. Of the systems being compared
/// (<c>Settings.Contenders</c>), it runs only the second, not the baseline.
/// </summary>
internal sealed class Growth(Settings settings, Report report)
{
    private const int HistoryReads = 1000;

    /// <summary>Runs the benchmark and prints its results. Returns false if any request failed.</summary>
    public async Task<bool> MeasureAsync()
    {
        report.Line($"One node of the form `{settings.Contenders[1].Name}`; 64 outstanding on 8 connections, all keys "
            + $"equally likely. Medians of {settings.Rounds} turns of {settings.Seconds} s.");
        report.Line();
        report.Line("| keys | MiB | gets a second | CPU µs each | puts a second | CPU µs each "
            + "| history of a key, p50 ms | p99 ms |");
        report.Line("|--:|--:|--:|--:|--:|--:|--:|--:|");
        var errors = 0L;
        for (var keys = 10_000L; keys <= settings.Keys; keys *= 10)
        {
            await using var side = new Side(settings with { Keys = (int)keys }, number: 1, nodes: 1);
            await side.StartAsync();
            errors += (await side.FillAsync()).Errors;
            var row = $"| {keys:N0} | {side.ResidentMebibytes:N0} |";
            foreach (var mix in (string[])["get=100", "put=100"])
            {
                var turns = new List<LoadReport>();
                for (var round = 1; round <= settings.Rounds; round++)
                {
                    await side.SettleAsync();
                    turns.Add(await side.Load.RunAsync(
                        "--grpc", "--mix", mix, "--connections", "8", "--keys", $"{keys}", "--seed", $"{round}",
                        "--seconds", $"{settings.Seconds}"));
                }

                errors += turns.Sum(turn => turn.Errors);
                row += $" {turns.Median(turn => turn.Operations / turn.Seconds):N0} "
                    + $"| {turns.Median(turn => turn.NodesProcessor.TotalMicroseconds / turn.Operations):F0} |";
            }

            var times = await TimeHistoryAsync(side, keys);
            report.Line($"{row} {times[HistoryReads / 2]:F2} | {times[HistoryReads * 99 / 100]:F2} |");
        }

        return errors == 0;
    }

    // Reads the history of random keys, one at a time over HTTP. Returns the sorted times in milliseconds.
    private static async Task<double[]> TimeHistoryAsync(Side side, long keys)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var (random, times) = (new Random(1), new double[HistoryReads]);
        for (var read = 0; read < times.Length; read++)
        {
            var (key, start) = ($"k{random.NextInt64(keys):D15}", Stopwatch.GetTimestamp());
            var history = await http.GetStringAsync($"{side.Cluster.Nodes[0].Url}/history/{key}");
            times[read] = history.Contains(key, StringComparison.Ordinal)
                ? Stopwatch.GetElapsedTime(start).TotalMilliseconds
                : throw new InvalidDataException($"{key} has no history: {history}");
        }

        Array.Sort(times);
        return times;
    }
}
