using System.Diagnostics;
using Quorate.Client;
using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>
/// Measures listing 100 folders and reading a pattern that matches nothing, on one node, in a small and a large store.
/// The same client calls run against etcd, which ignores the filters, so that the client applies them. That
/// takes many minutes in the large store, so there etcd only lists all keys.
/// </summary>
internal sealed class Folders(Settings settings, Report report)
{
    private const int FolderCount = 100, SmallKeys = 10_000;
    private const int PutsPerTxn = 100, TxnsOutstanding = 8, ValueBytes = 256;
    private const int RunsPerRound = 100;
    private const double ListingRatioMax = 2, OtherGetMsMax = 50;
    private const string Root = "bench/", NoMatch = "bench/*/none";

    /// <summary>Runs the benchmark and prints its results. Returns false if a limit was missed.</summary>
    public async Task<bool> MeasureAsync()
    {
        report.Line($"Keys such as {KeyOf(0)} in {FolderCount} folders. `ls` is `Kv.ListAsync`, the command is the "
            + $"whole process `quorate ls {Root}`, and all keys is one keys-only `Range`. The pattern is {NoMatch}. "
            + "Medians in ms; the last two columns are another client's gets, alone and during such reads.");
        report.Line();
        report.Line("| server | keys | ls | ls command | all keys | pattern | get p99 | get p99 beside the pattern |");
        report.Line("|---|--:|--:|--:|--:|--:|--:|--:|");
        var isWithinLimits = true;
        for (var number = 0; number < settings.Contenders.Count; number++)
        {
            var small = await MeasureAsync(number, Math.Min(SmallKeys, settings.Keys));
            var large = await MeasureAsync(number, settings.Keys);
            var isBaseline = number == 0;
            isWithinLimits &= isBaseline
                || (large.ListingMs <= ListingRatioMax * small.ListingMs && large.OtherGetMs <= OtherGetMsMax);
        }

        report.Line();
        report.Line($"Limits: `ls` takes at most {ListingRatioMax} times as long in the large store, and gets beside "
            + $"the pattern have a p99 of at most {OtherGetMsMax} ms. {(isWithinLimits ? "Met" : "Missed")}.");
        return isWithinLimits;
    }

    private static string KeyOf(int number) => $"{Root}{number % FolderCount:D2}/{number:D7}";

    private static QuorateClient Connect(string url) => new(
        new QuorateClientOptions { Endpoints = [url], CallTimeout = Side.Patience, LeaderTimeout = Side.Patience });

    private static Task FillAsync(IKvClient kv, int keys)
    {
        var value = new byte[ValueBytes];
        return Parallel.ForEachAsync(
            Enumerable.Range(0, keys).Chunk(PutsPerTxn),
            new ParallelOptions { MaxDegreeOfParallelism = TxnsOutstanding },
            async (chunk, stop) =>
                await kv.TxnAsync(new Txn { Then = [.. chunk.Select(at => new Op.Put(KeyOf(at), value))] }, stop));
    }

    private static void Expect(long expected, long actual)
    {
        if (actual != expected)
        {
            throw new InvalidDataException($"A read returned {actual} entries instead of {expected}.");
        }
    }

    // Returns the p99 of sequential gets, in milliseconds.
    private static async Task<double> TimeGetsAsync(IKvClient kv, Task until)
    {
        List<double> times = [];
        do
        {
            var start = Stopwatch.GetTimestamp();
            Expect(1, (await kv.GetAsync(KeyOf(0))).Count);
            times.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        }
        while (!until.IsCompleted);

        await until;
        return times.Order().ElementAt(times.Count * 99 / 100);
    }

    private async Task<(double ListingMs, double OtherGetMs)> MeasureAsync(int number, int keys)
    {
        await using var side = new Side(settings, number, nodes: 1);
        await side.StartAsync();
        var url = side.Cluster.Nodes[0].Url;
        await using var client = Connect(url);
        await using var other = Connect(url);
        await FillAsync(client.Kv, keys);
        await side.SettleAsync();

        var all = await TimeAsync(async () =>
            Expect(keys, (await client.Kv.GetAsync(KeyRange.Prefix(Root), new() { KeysOnly = true })).KeyValues.Count));
        if (settings.Contenders[number].IsEtcd && keys > SmallKeys)
        {
            report.Line($"| {side.Name} | {keys:N0} | | | {all:N0} | | | |");
            return default;
        }

        string[] command = settings.Contenders[^1].Build.CommandLine("ls", Root, "--endpoints", url, "--timeout", "3m");
        var listing = await TimeAsync(async () => Expect(FolderCount, await client.Kv.ListAsync(Root).CountAsync()));
        var process = await TimeAsync(async () =>
            Expect(FolderCount, (await Checkout.RunAsync(command[0], command[1..])).Trim().Split('\n').Length));
        var pattern = await TimeAsync(FindNothingAsync);
        var duration = TimeSpan.FromSeconds(settings.Seconds);
        var alone = await TimeGetsAsync(other.Kv, Task.Delay(duration));
        var beside = await TimeGetsAsync(other.Kv, RepeatAsync(FindNothingAsync, duration));
        report.Line($"| {side.Name} | {keys:N0} | {listing:N2} | {process:N0} | {all:N0} | {pattern:N1} | {alone:N2} "
            + $"| {beside:N2} |");
        return (listing, beside);

        async Task FindNothingAsync() =>
            Expect(0, await client.Kv.FindAsync(NoMatch, new() { KeysOnly = true }).CountAsync());
    }

    private static async Task<List<double>> RepeatAsync(Func<Task> run, TimeSpan duration, int runsMax = int.MaxValue)
    {
        var begun = Stopwatch.GetTimestamp();
        List<double> times = [];
        do
        {
            var start = Stopwatch.GetTimestamp();
            await run();
            times.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        }
        while (times.Count < runsMax && Stopwatch.GetElapsedTime(begun) < duration);

        return times;
    }

    // Returns the median time of a read. One that takes longer than all turns together runs only once.
    private async Task<double> TimeAsync(Func<Task> run)
    {
        var duration = TimeSpan.FromSeconds(settings.Rounds * settings.Seconds);
        return (await RepeatAsync(run, duration, RunsPerRound * settings.Rounds)).Median(static time => time);
    }
}
