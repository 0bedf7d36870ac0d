using System.Xml.Linq;

namespace Quorate.Checks;

/// <summary>
/// Compares Quorate with a small store built on DotNext's Raft, in alternating runs. --http-peers selects DotNext's
/// HTTP transport instead of TCP. No request may fail.
/// </summary>
internal sealed class DotNext(CheckContext context) : ICheck
{
    private const string Front = "bench/Quorate.DotNextFront";
    private const string Package = "DotNext.AspNetCore.Cluster";
    private static readonly (string Kind, int Outstanding)[] Rows =
    [
        .. from kind in (string[])["put", "get"] from outstanding in (int[])[1, 64, 256] select (kind, outstanding),
    ];

    private readonly int _seconds = Math.Max(1, context.Number("--seconds", 1));
    private readonly int _rounds = Math.Max(1, context.Number("--rounds", 3));
    private readonly int _keys = Math.Max(1, context.Number("--keys", 1000));
    private readonly bool _keep = context.Switch("--keep");
    private readonly string _peers = context.Switch("--http-peers") ? "http" : "tcp";
    private readonly Cluster _quorate = context.NewCluster(nodes: 3, "Quorate");

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        await Checkout.BuildAsync(Front);
        var other = new Build(
            ["dotnet", Path.Combine(Checkout.Root, Front, "bin/Release/net10.0/Quorate.DotNextFront.dll")]);
        var dotNext = context.NewCluster(nodes: 3, "DotNext", portOffset: 100, other);
        dotNext.Flags = ["--peers", _peers];
        var load = await LoadTool.BuildAsync(_quorate);
        Side[] sides =
        [
            new("Quorate", _quorate, [.. Rows.Select(_ => new List<LoadReport>())]),
            new("DotNext", dotNext, [.. Rows.Select(_ => new List<LoadReport>())]),
        ];
        foreach (var side in sides)
        {
            await side.Cluster.StartAllAsync();
            await TurnAsync(load, side, "put", 64, "--prefill");
            await TurnAsync(load, side, "get", 64);
        }

        for (var round = 0; round < _rounds; round++)
        {
            for (var row = 0; row < Rows.Length; row++)
            {
                foreach (var side in round % 2 == 0 ? sides : sides.Reverse())
                {
                    side.Runs[row].Add(await TurnAsync(load, side, Rows[row].Kind, Rows[row].Outstanding));
                }
            }
        }

        Print(new Report("beside-dotnext", _keep), sides);
        await Task.WhenAll(_quorate.StopAllAsync(), dotNext.StopAllAsync());
        return sides.All(side => side.Runs.All(runs => runs.All(run => run.Errors == 0)));
    }

    // Runs one workload against Quorate or DotNext. Quorate is compacted after puts, so that old versions do not
    // accumulate from run to run. DotNext keeps no old versions.
    private async Task<LoadReport> TurnAsync(
        LoadTool load, Side side, string kind, int outstanding, params string[] more)
    {
        var leader = await side.Cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
        var run = await load.For(side.Cluster).RunAtAsync($"127.0.0.1:{leader.ClientPort}",
        [
            "--mix", $"{kind}=100", "--outstanding", $"{outstanding}", "--seconds", $"{_seconds}",
            "--keys", $"{_keys}", "--value-bytes", "256", "--level", "consistent", .. more,
        ]);
        if (side.Cluster == _quorate && kind == "put")
        {
            await _quorate.Client.CompactAsync(leader.Url);
        }

        return run;
    }

    private void Print(Report report, Side[] sides)
    {
        var version = XDocument.Load(Path.Combine(Checkout.Root, "Directory.Packages.props")).Descendants()
            .Single(element => element.Attribute("Include")?.Value == Package).Attribute("Version")!.Value;
        report.Line("# Beside DotNext");
        report.Line();
        report.Line($"For orientation, by `eng/check dotnext`: Quorate beside `{Front}`, a dictionary on");
        report.Line($"{Package} {version} with its {_peers.ToUpperInvariant()} transport and an entry a put.");
        report.Line(
            "Quorate answers a put when a majority has synced it. DotNext waits for the sync of its leader, not");
        report.Line("for those of its followers (seen in 6.12.1 by delaying their writes with strace).");
        report.Line("DotNext runs on the JIT, optimised from the start and without profiles.");
        report.Line($"Three nodes of each and the load share {Environment.ProcessorCount} processors and one disk.");
        report.Line($"Only the leader is asked; gets are linearizable; {_keys:N0} keys with values of 256 bytes.");
        report.Line("Both are asked over HTTP/1.1, which costs Quorate more than gRPC does.");
        report.Line($"Medians of {_rounds} turns of {_seconds} s each. Pairs are Quorate / DotNext.");
        report.Line();
        report.Line("| load | outstanding | a second | ratio | p50 ms | p99 ms | nodes' CPU µs/op | errors |");
        report.Line("|---|---|---|---|---|---|---|---|");
        for (var row = 0; row < Rows.Length; row++)
        {
            var (ours, theirs) = (sides[0].Runs[row], sides[1].Runs[row]);
            string Pair(Func<LoadReport, double> of, string format) =>
                $"{ours.Median(of).ToString(format)} / {theirs.Median(of).ToString(format)}";
            report.Line($"| {Rows[row].Kind} | {Rows[row].Outstanding} | {Pair(run => run.PerSecond, "N0")} "
                + $"| {ours.Median(run => run.PerSecond) / theirs.Median(run => run.PerSecond):F2} "
                + $"| {Pair(run => run.P50Ms, "F2")} | {Pair(run => run.P99Ms, "F2")} "
                + $"| {Pair(run => run.NodesMicrosecondsEach, "N0")} "
                + $"| {ours.Sum(run => run.Errors)} / {theirs.Sum(run => run.Errors)} |");
        }

        report.End();
    }

    /// <summary>Quorate or DotNext, with its results for each workload in <c>Rows</c>.</summary>
    private sealed record Side(string Name, Cluster Cluster, List<LoadReport>[] Runs);
}
