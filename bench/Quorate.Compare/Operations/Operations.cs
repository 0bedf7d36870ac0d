using System.Diagnostics;
using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>Measures operations other than small puts and gets, on one node of each contender in turn.</summary>
internal sealed class Operations(Settings settings, Report report)
{
    /// <summary>Measures and prints. A failed request or a wrong response throws.</summary>
    public async Task<bool> MeasureAsync()
    {
        var baseline = settings.Contenders[0].Name;
        report.Line($"Medians of {settings.Rounds} runs, in milliseconds. The CPU time is that of the server, with the "
            + $"work that it defers, and of the command line. A ratio above 1 means less time than {baseline}.");
        report.Line();
        report.Line($"| operation | who | CPU | {baseline}'s | ratio | elapsed | {baseline}'s | ratio | each CPU |");
        report.Line("|---|---|--:|--:|--:|--:|--:|--:|---|");
        var folder = Checkout.NewFolder("compare-certificates");
        var certificates = await new Certificates(settings.Contenders[1].Build, folder).IssueAsync();
        foreach (var group in OperationRows.All)
        {
            await MeasureAsync(group, group.UsesTls ? certificates : null);
        }

        Directory.Delete(folder, recursive: true);
        return true;
    }

    private static async Task<Run> RunAsync(OperationRow row, OperationNode node)
    {
        await (row.PrepareAsync?.Invoke(node) ?? Task.CompletedTask);
        await node.SettleAsync(afterWrites: row.PrepareAsync is not null);
        var (cpuBefore, clock) = (CpuMs(), Stopwatch.StartNew());
        await row.RunAsync(node);
        var elapsedMs = clock.Elapsed.TotalMilliseconds;
        await (row.LeavesWork ? node.SettleAsync(afterWrites: false) : Task.CompletedTask);
        return new Run(CpuMs() - cpuBefore, elapsedMs);

        double CpuMs() => ProcessorClock.Milliseconds(node.Node.Pid) + ProcessorClock.ExitedChildrenMs;
    }

    private async Task MeasureAsync(OperationGroup group, Certificates? certificates)
    {
        List<OperationNode> nodes = [];
        try
        {
            for (var number = 0; number < settings.Contenders.Count; number++)
            {
                nodes.Add(await OperationNode.StartAsync(settings, number, certificates, group.VerifiesClients));
                await (group.FillAsync?.Invoke(nodes[^1]) ?? Task.CompletedTask);
                await nodes[^1].SettleAsync(afterWrites: true);
            }

            foreach (var row in group.Rows)
            {
                await MeasureAsync(row, nodes);
            }
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }
    }

    private async Task MeasureAsync(OperationRow row, List<OperationNode> nodes)
    {
        var runs = nodes.ConvertAll(_ => new List<Run>());
        for (var round = 0; round < settings.Rounds; round++)
        {
            for (var turn = 0; turn < nodes.Count; turn++)
            {
                // Each round starts with another contender.
                var number = (round + turn) % nodes.Count;
                runs[number].Add(await RunAsync(row, nodes[number]));
            }
        }

        for (var number = 1; number < nodes.Count; number++)
        {
            var own = runs[number];
            var each = string.Join(' ', own.Select(static run => $"{run.CpuMs:F0}"));
            report.Line($"| {row.Name} | {settings.Contenders[number].Name} | {Compare(own, run => run.CpuMs)} "
                + $"| {Compare(own, run => run.ElapsedMs)} | {each} |");
        }

        string Compare(List<Run> own, Func<Run, double> figure) =>
            $"{own.Median(figure):N0} | {runs[0].Median(figure):N0} | {runs[0].Median(figure) / own.Median(figure):F2}";
    }

    private sealed record Run(double CpuMs, double ElapsedMs);
}
