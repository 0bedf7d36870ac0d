using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Quorate.Checks;

/// <summary>
/// Measures three real nodes. The "million" mode measures memory and WAL growth, and "values" overwrites one key with 1
/// MB values. The "table" and "restart" modes run bench/compare on one build, without etcd.
/// </summary>
internal sealed class Bench(CheckContext context) : ICheck
{
    private const long ResidentMax = 1L << 30;
    private const long LogMax = 256L << 20;
    private readonly string _mode = Array.Find(["table", "million", "restart", "values"], context.Switch) ?? "table";
    private readonly int _puts = context.Number("--puts", context.Words.Contains("values") ? 400 : 1_000_000);
    private readonly int _keys = context.Number("--keys", context.Words.Contains("restart") ? 1_000_000 : 100_000);
    private readonly int _seconds = context.Number("--seconds", 3);
    private readonly bool _keep = context.Switch("--keep");
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);

    private Report Report => field ??= new(_mode, _keep);

    public async Task<bool> RunAsync()
    {
        switch (_mode)
        {
            case "table":
                return await CompareAsync("--only", "get-1,get-16,get-64,get-256,put-1,put-16,put-64,put-256");
            case "restart":
                return await CompareAsync("--large");
            default:
                var passed = await (_mode == "million" ? MillionAsync() : ValuesAsync());
                Report.End();
                return passed;
        }
    }

    private async Task<bool> CompareAsync(params string[] selection)
    {
        await Checkout.BuildAsync("bench/Quorate.Load");
        return await Checkout.RunAttachedAsync(
        [
            "dotnet", "run", "--project", "bench/Quorate.Compare", "--", "--alone", .. selection,
            "--forms", context.Build.Executable, "--load", LoadTool.Assembly,
            "--seconds", Text(_seconds), "--keys", Text(_keys),
            "--port-base", Text(context.PortBase), .. _keep ? ["--keep"] : Array.Empty<string>(),
        ]);
    }

    private void Head(string title)
    {
        Report.Line($"# {title}");
        Report.Line();
        Report.Line($"Three nodes and the load on one machine: {RuntimeInformation.OSDescription}, "
            + $"{Environment.ProcessorCount} processors, .NET {Environment.Version}"
            + (_mode == "values" ? "." : "; values of 256 bytes."));
        Report.Line();
        Report.Line($"`eng/check bench {string.Join(' ', context.Words)}`");
        Report.Line();
    }

    private string[] Load(int outstanding, string mix, params string[] more) =>
        ["--outstanding", Text(outstanding), "--mix", mix, "--keys", Text(_keys), "--value-bytes", "256", .. more];

    private async Task<bool> MillionAsync()
    {
        const int step = 100_000;
        var load = await LoadTool.BuildAsync(_cluster);
        Head($"{_puts:N0} puts over {_keys:N0} keys, compacted every {step:N0}");
        await _cluster.StartAllAsync();
        Report.Line("| puts | op/s | p99 ms | resident now, MiB | log now, MiB | most resident, MiB | most log, MiB |");
        Report.Line("|---|---|---|---|---|---|---|");
        await using var sampler = new Sampler(_cluster);
        for (var done = 0; done < _puts; done += step)
        {
            var run = await load.RunAsync(
                Load(64, "put=100", "--count", Text(Math.Min(step, _puts - done)), "--seed", Text(done + 1)));
            var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
            await _cluster.Client.CompactAsync(leader.Url);
            Report.Line($"| {done + step:N0} | {run.PerSecond:N0} | {run.P99Ms:F2} "
                + $"| {Each(node => node.ResidentBytes)} | {Each(node => node.LogBytes)} "
                + $"| {Mebibytes(sampler.LargestResidentBytes)} | {Mebibytes(sampler.LargestLogBytes)} |");
        }

        Report.Line();
        var within = sampler.LargestResidentBytes.Max() < ResidentMax && sampler.LargestLogBytes.Max() < LogMax;
        Report.Line($"Bounds: 1,024 MiB resident and 256 MiB of log for each node: {(within ? "kept" : "EXCEEDED")}.");
        return within;
    }

    private async Task<bool> ValuesAsync()
    {
        Head($"{_puts:N0} values of 1 MB over one key, at default settings");
        await _cluster.StartAllAsync();
        Report.Line("| values | taken | seconds | resident, MiB | log, MiB | data directories, MiB |");
        Report.Line("|---|---|---|---|---|---|");
        var clock = Stopwatch.StartNew();
        var done = 0;
        for (var asked = 1; asked <= _puts; asked++)
        {
            var value = new string((char)('a' + (asked % 26)), 1_000_000);
            var outcome = await _cluster.Client.PutAsync(_cluster.Nodes[asked % 3].Url, "large", value);
            done += outcome == Outcome.Acknowledged ? 1 : 0;
            if (asked % Math.Max(1, _puts / 8) == 0)
            {
                Report.Line($"| {asked} | {done} | {clock.Elapsed.TotalSeconds:F0} "
                    + $"| {Each(node => node.ResidentBytes)} "
                    + $"| {Each(node => node.LogBytes)} | {Each(node => node.DataBytes)} |");
            }
        }

        Report.Line();
        Report.Line("History is kept for an hour, so each value counts until the quota (2 GiB) refuses the next.");
        return true;
    }

    private string Each(Func<ClusterNode, long> bytes) => Mebibytes([.. _cluster.Nodes.Select(bytes)]);

    private static string Mebibytes(IReadOnlyList<long> bytes) =>
        string.Join(", ", bytes.Select(each => Text((int)(each >> 20))));

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
