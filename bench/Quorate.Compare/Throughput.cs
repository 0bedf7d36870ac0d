using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>
/// Runs every workload against every contender, for several rounds. One run of a workload against one contender is
/// called a turn. The order of the contenders changes with each round, and a cluster is suspended between its turns.
/// </summary>
internal sealed class Throughput(Settings settings, Report report)
{
    private const int KeyBytes = 16;
    private const int JitWarmUpSeconds = 8;
    private const double PairedRatioMin = 0.9;

    // The largest allowed fraction of transactions whose comparison fails. Such a transaction only reads, so too many
    // of them would turn a write benchmark into a read benchmark.
    private const double ConflictShareMax = 0.01;

    private readonly Dictionary<(Workload Row, Contender Who), List<Turn>> _turns = [];
    private readonly Dictionary<(Workload Row, Contender Who), double?> _syscallsEach = [];
    private bool _countsSyscalls;
    private long _errors;

    /// <summary>Measures and prints. Returns false if requests failed or a limit was missed.</summary>
    public async Task<bool> MeasureAsync()
    {
        _countsSyscalls = settings.CountsSyscalls && await SyscallCounter.IsAvailableAsync();
        report.Line($"Medians of {settings.Rounds} turns of {settings.Seconds} s. A load is named with its outstanding "
            + "requests/connections, and the nodes that are asked. CPU is that of the three nodes together, syncs are "
            + "the leader's, bytes written and memory are those of one node.");
        report.Line();
        report.Line("| id | load | who | a second | ratio | p50 ms | p99 ms | CPU s/10,000 | client's share | syncs/s "
            + "| written/put | MiB | each turn |");
        report.Line("|---|---|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|---|");
        foreach (var series in Workload.Series)
        {
            if (Array.FindAll(series, settings.Rows.Contains) is { Length: > 0 } rows)
            {
                await (rows[0].IsSustained ? MeasureSustainedAsync(rows[0]) : MeasureAsync(rows));
            }
        }

        report.Line();
        PrintCosts();
        report.Line();
        report.Line($"- Failed requests: {_errors}.");
        var (fewConflicts, keepsRate) = (CheckTransactions(), CheckPairedRatios());
        return _errors == 0 && fewConflicts && keepsRate;
    }

    private async Task MeasureAsync(Workload[] series)
    {
        var folder = Checkout.NewFolder("compare-certificates");
        var certificates = series[0].IsSecure
            ? await new Certificates(settings.Forms[0].Build, folder).IssueAsync()
            : null;
        Side[] sides = [.. settings.Contenders.Select((_, number) => new Side(settings, number, 3, certificates))];
        try
        {
            foreach (var side in sides)
            {
                await side.PrepareAsync();
                side.Suspend();
            }

            foreach (var kind in series.GroupBy(workload => workload.KeysPut > 0))
            {
                await MeasureAsync([.. kind], sides);
            }
        }
        finally
        {
            await Task.WhenAll(sides.Select(side => side.DisposeAsync().AsTask()));
            Directory.Delete(folder, recursive: true);
        }
    }

    // Each round runs every workload, so that gradual changes in machine speed affect them about equally.
    private async Task MeasureAsync(Workload[] rows, Side[] sides)
    {
        foreach (var side in sides)
        {
            var warmUp = rows[0] with { Outstanding = 16, IsAtLeader = false };
            await side.ResumeForAsync(() => TurnAsync(side, warmUp, side.Contender.IsNative ? 1 : JitWarmUpSeconds));
        }

        for (var round = 0; round < settings.Rounds; round++)
        {
            foreach (var row in rows)
            {
                foreach (var side in round % 2 == 0 ? sides : sides.Reverse())
                {
                    var turn = await side.ResumeForAsync(() => TurnAsync(side, row, settings.Seconds));
                    _turns.TryAdd((row, side.Contender), []);
                    _turns[(row, side.Contender)].Add(turn);
                }
            }
        }

        Array.ForEach(rows, Print);

        // Count system calls in separate runs after measuring throughput, because counting slows the nodes down.
        foreach (var row in _countsSyscalls ? rows : [])
        {
            foreach (var side in sides)
            {
                var (load, calls) = await side.ResumeForAsync(() => side.CountSyscallsAsync(row, settings.Seconds));
                _errors += load.Errors;
                _syscallsEach[(row, side.Contender)] = calls / CountOf(load);
            }
        }
    }

    private async Task MeasureSustainedAsync(Workload row)
    {
        for (var number = 0; number < settings.Contenders.Count; number++)
        {
            await using var side = new Side(settings, number);
            await side.PrepareAsync();
            var sustained = new SustainedRun(side, settings.SustainedSeconds);
            var turn = TurnAsync(side, row, settings.SustainedSeconds);
            var failedCompactions = await sustained.CompactAndSampleAsync();
            _turns[(row, side.Contender)] = [await turn with { Trend = sustained.Trend }];
            _errors += failedCompactions;
        }

        Print(row);
    }

    private async Task<Turn> TurnAsync(Side side, Workload workload, int seconds)
    {
        var (load, usage) = await side.MeasureAsync(workload, seconds);
        _errors += load.Errors;
        return new Turn(load, usage, side.ResidentMebibytes);
    }

    // The number of events for watch workloads, and of operations otherwise.
    private static double CountOf(LoadReport load) => load.Told > 0 ? load.Told : load.Operations;

    private double Rate(Workload row, Contender who) => _turns[(row, who)].Median(turn => turn.PerSecond);

    private double Ratio(Workload row, Contender who) => Rate(row, who) / Rate(row, settings.Contenders[0]);

    private void Print(Workload row)
    {
        foreach (var (number, who) in settings.Contenders.Index())
        {
            var own = _turns[(row, who)];
            var syncs = own.Median(turn => (turn.Usage.LeaderSyncs ?? double.NaN) / turn.Load.Seconds);
            var written = Usage.Total(own.Select(turn => turn.Usage.LeaderDiskBytes))
                / own.Sum(turn => turn.Load.Operations * row.KeysPut * (KeyBytes + row.ValueBytes));
            report.Line($"| {(number == 0 ? $"{row.Id} | {row}" : "|")} | {who.Name} "
                + $"| {Rate(row, who):N0} | {Ratio(row, who):F2} "
                + $"| {own.Median(turn => turn.Load.P50Ms):F2} | {own.Median(turn => turn.Load.P99Ms):F2} "
                + $"| {own.Median(turn => turn.Load.NodesProcessor.TotalSeconds * 10_000 / turn.Count):F3} "
                + $"| {own.Median(turn => turn.ClientShare):P0} "
                + $"| {Usage.Format(syncs, "N0")} | {(row.KeysPut > 0 ? Usage.Format(written, "F1") : "-")} "
                + $"| {own.Max(turn => turn.ResidentMebibytes):F0} "
                + $"| {string.Join(' ', own.Select(turn => turn.Trend ?? $"{turn.PerSecond:F0}"))} |");
        }
    }

    private void PrintCosts()
    {
        report.Line("Cost per operation, or per event for watches, of the three nodes together. These are means over "
            + "all turns, and include work that is deferred until after a turn, such as a checkpoint. Allocations are "
            + "those on the .NET or Go heap. System calls are counted only during one extra turn, which needs "
            + $"perf and permission to use tracepoints. A figure that was not measured is shown as {Usage.Missing}.");
        report.Line();
        report.Line("| id | who | CPU µs | CPU ratio | allocated bytes | system calls | disk bytes written "
            + "| CPU µs in each turn |");
        report.Line("|---|---|--:|--:|--:|--:|--:|---|");
        foreach (var row in settings.Rows)
        {
            var baseline = Cost(row, settings.Contenders[0], usage => usage.CpuMicroseconds);
            foreach (var (number, who) in settings.Contenders.Index())
            {
                var cpu = Cost(row, who, usage => usage.CpuMicroseconds);
                var each = _turns[(row, who)].Select(turn => turn.Usage.CpuMicroseconds / turn.Count);
                report.Line($"|{(number == 0 ? $" {row.Id}" : "")} | {who.Name} "
                    + $"| {Usage.Format(cpu, "N1")} | {Usage.Format(cpu / baseline, "F2")} "
                    + $"| {Usage.Format(Cost(row, who, usage => usage.AllocatedBytes), "N0")} "
                    + $"| {Usage.Format(_syscallsEach.GetValueOrDefault((row, who)), "N2")} "
                    + $"| {Usage.Format(Cost(row, who, usage => usage.DiskBytes), "N0")} "
                    + $"| {string.Join(' ', each.Select(figure => Usage.Format(figure, "F1")))} |");
            }
        }
    }

    private double? Cost(Workload row, Contender who, Func<Usage, double?> figure) =>
        Usage.Total(_turns[(row, who)].Select(turn => figure(turn.Usage))) / _turns[(row, who)].Sum(turn => turn.Count);

    private bool CheckTransactions()
    {
        var (txns, puts, areFew) = (Workload.KubernetesTxns, Workload.KubernetesPuts, true);
        foreach (var who in settings.Rows.Contains(txns) ? settings.Contenders : [])
        {
            var own = _turns[(txns, who)];
            var conflicts = own.Sum(turn => turn.Load.Conflicts) / own.Sum(turn => turn.Load.Operations);
            areFew &= conflicts <= ConflictShareMax;
            report.Line($"- {who.Name}, {txns.Id}: {conflicts:P2} of the comparisons failed "
                + $"(limit {ConflictShareMax:P0})"
                + (settings.Rows.Contains(puts) ? $"; {Rate(txns, who) / Rate(puts, who):P0} of {puts.Id}." : "."));
        }

        return areFew;
    }

    private bool CheckPairedRatios()
    {
        if (settings.IsAlone || settings.Contenders[0].IsEtcd)
        {
            return true;
        }

        var lowest = _turns.Keys.Where(key => key.Who != settings.Contenders[0]).Min(key => Ratio(key.Row, key.Who));
        report.Line($"- Lowest ratio: {lowest:F2}, limit {PairedRatioMin:F2}: "
            + (lowest >= PairedRatioMin ? "met." : "MISSED."));
        return lowest >= PairedRatioMin;
    }

    private sealed record Turn(LoadReport Load, Usage Usage, double ResidentMebibytes)
    {
        /// <summary>Describes memory and disk use over the course of a sustained run.</summary>
        public string? Trend { get; init; }

        public double Count => CountOf(Load);

        public double PerSecond => Count / Load.Seconds;

        public double ClientShare => Load.LoadProcessor / (Load.LoadProcessor + Load.NodesProcessor);
    }
}
