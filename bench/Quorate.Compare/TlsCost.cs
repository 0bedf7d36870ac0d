using Quorate.TestKit;

namespace Quorate.Compare;

/// <summary>Measures each contender twice: in plaintext, and with mutual TLS and an auth token.</summary>
internal sealed class TlsCost(Settings settings, Report report)
{
    private const int WarmUpSeconds = 3;
    private long _errors;

    /// <summary>Measures and prints. Returns false if requests failed.</summary>
    public async Task<bool> MeasureAsync()
    {
        Workload[] workloads = [.. settings.Rows.Where(row => row.IsSecure)];
        report.Line("## TLS and authentication");
        report.Line();
        report.Line($"Medians of {settings.Rounds} rounds of {settings.Seconds} s, alternating between a plaintext "
            + "cluster and one with mutual TLS for clients and peers, where every request carries the token of a user "
            + "who is limited to a prefix. CPU is in µs per request, plaintext / TLS.");
        report.Line();
        report.Line("| load | who | plaintext, per second | TLS and token, per second | ratio | nodes' CPU "
            + "| client's CPU | plaintext rounds | TLS rounds |");
        report.Line("|---|---|--:|--:|--:|--:|--:|---|---|");
        var folder = Checkout.NewFolder("compare-certificates");
        var certificates = await new Certificates(settings.Contenders[1].Build, folder).IssueAsync();
        var lowest = double.MaxValue;
        for (var contender = 1; contender < settings.Contenders.Count; contender++)
        {
            lowest = Math.Min(lowest, await MeasureAsync(contender, workloads, certificates));
        }

        await MeasureAsync(contender: 0, workloads, certificates);
        Directory.Delete(folder, recursive: true);
        report.Line();
        report.Line($"Quorate's lowest ratio: {lowest:F2}. Failed requests: {_errors}.");
        return _errors == 0;
    }

    // Returns the contender's lowest ratio of TLS to plaintext throughput among the workloads.
    private async Task<double> MeasureAsync(int contender, Workload[] workloads, Certificates certificates)
    {
        await using var plain = new Side(settings, contender);
        await using var secure = new Side(settings, contender, certificates: certificates);
        Side[] sides = [plain, secure];
        foreach (var side in sides)
        {
            await side.PrepareAsync();
        }

        var lowest = double.MaxValue;
        foreach (var workload in workloads)
        {
            var rounds = sides.ToDictionary(side => side, _ => new List<LoadReport>());
            foreach (var side in sides)
            {
                await RunAsync(side, workload, WarmUpSeconds);
            }

            for (var round = 0; round < settings.Rounds; round++)
            {
                foreach (var side in round % 2 == 0 ? sides : sides.Reverse())
                {
                    rounds[side].Add(await RunAsync(side, workload, settings.Seconds));
                }
            }

            lowest = Math.Min(lowest, PrintRow($"{workload} | {plain.Name}", rounds[plain], rounds[secure]));
        }

        return lowest;
    }

    private double PrintRow(string title, List<LoadReport> plain, List<LoadReport> secure)
    {
        var ratio = secure.Median(run => run.PerSecond) / plain.Median(run => run.PerSecond);
        report.Line($"| {title} | {plain.Median(run => run.PerSecond):N0} | {secure.Median(run => run.PerSecond):N0} "
            + $"| {ratio:F2} | {Both(run => run.NodesMicrosecondsEach)} "
            + $"| {Both(run => run.LoadProcessor.TotalMicroseconds / run.Operations)} "
            + $"| {Each(plain)} | {Each(secure)} |");
        return ratio;

        string Both(Func<LoadReport, double> figure) => $"{plain.Median(figure):F1} / {secure.Median(figure):F1}";

        static string Each(List<LoadReport> runs) => string.Join(' ', runs.Select(run => $"{run.PerSecond:F0}"));
    }

    private async Task<LoadReport> RunAsync(Side side, Workload workload, int seconds)
    {
        var load = await side.RunAsync(workload, seconds);
        _errors += load.Errors;
        await side.SettleAsync(workload.IsWrite);
        return load;
    }
}
