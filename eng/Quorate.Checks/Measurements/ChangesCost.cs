using System.Runtime.InteropServices;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Measures what continuous backups to SeaweedFS cost three nodes with --keys keys and --rate puts a second. Turns
/// with and without --backup-changes-interval 10s alternate, each after a restart and after the base that follows it.
/// It reports the p99 of the puts, and the uploaded bytes per put. Then it merges generated chains of --increments
/// files and of a tenth as many. It fails only if a request or a merge fails.
/// </summary>
internal sealed class ChangesCost(CheckContext context) : ICheck
{
    private const int ValueBytes = 256, S3PortOffset = 100, PutsPerIncrement = 100;
    private const string Generator = "bench/Quorate.Benchmarks";
    private const string Prefix = "cost", Url = $"s3://{S3Server.Bucket}/{Prefix}";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5), WarmUp = TimeSpan.FromSeconds(3);

    private readonly int _keys = Math.Max(1, context.Number("--keys", 1_000_000));
    private readonly int _rate = Math.Clamp(context.Number("--rate", 1000), 1, 10_000);
    private readonly int _seconds = Math.Max(10, context.Number("--seconds", 30));
    private readonly int _rounds = Math.Max(1, context.Number("--rounds", 3));
    private readonly int _increments = Math.Max(10, context.Number("--increments", 10_000));
    private readonly bool _keep = context.Switch("--keep");

    public async Task<string?> FindSkipReasonAsync() => await Prerequisites.LinuxAsync()
        ?? await Prerequisites.CommandAsync([S3Server.Program, "version"], "needs SeaweedFS's weed on PATH.");

    public async Task<bool> RunAsync()
    {
        using var s3 = new S3Server(Path.Combine(context.Folder, "s3"), context.PortBase + S3PortOffset);
        await s3.StartAsync();
        var build = s3.Apply(context.Build);
        await using var cluster = context.NewCluster(nodes: 3, build: build);
        var data = new Dataset(ValueBytes, ValueBytes);
        using var channel = cluster.OpenChannel(await cluster.StartAllAsync());
        await data.PutAllAsync(new KV.KVClient(channel), Enumerable.Range(0, _keys), generation: 0);

        var (without, with) = (NewLoad(), NewLoad());
        for (var round = 0; round < _rounds; round++)
        {
            await RunTurnAsync(cluster, without, round, interval: "0");
            await RunTurnAsync(cluster, with, round, interval: "10s");
        }

        await cluster.StopAllAsync();
        var report = await BeginReportAsync(without, with);
        await ReportFilesAsync(report, s3, build);
        await ReportLongChainsAsync(report);
        report.End();
        return without.Failures + with.Failures == 0;

        SteadyLoad NewLoad() => new(data, _keys, _rate, "put");
    }

    private static double P99(IEnumerable<Sample> samples) => SteadyLoad.Percentile(samples, 0.99);

    private async Task RunTurnAsync(Cluster cluster, SteadyLoad load, int round, string interval)
    {
        await cluster.StopAllAsync();
        cluster.Flags = ["--backup-dir", Url, "--backup-changes-interval", interval];
        var leader = await cluster.StartAllAsync();
        await cluster.WaitForHealthAsync(Patience);
        var started = interval == "0" ? "quorate_backup_size_bytes" : "quorate_backup_changes_bases_total";
        await Cluster.WaitAsync("first backup or base", Patience, async () =>
        {
            await Task.Delay(500);
            return (await cluster.Client.ReadMetricsAsync(leader.Url, default)).GetValueOrDefault(started) > 0;
        });

        // SeaweedFS shares the nodes' disk. Otherwise the kernel would write out its copy of the base during the turn.
        await Checkout.RunAsync("sync");
        await Task.Delay(WarmUp);

        load.Clients = [.. cluster.Nodes.Select(node => new KV.KVClient(cluster.OpenChannel(node)))];
        var connect = new RangeRequest { Key = Dataset.Key(0) };
        await Task.WhenAll(load.Clients.Select(kv => kv.RangeAsync(connect).ResponseAsync));
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(_seconds));
        await load.RunAsync(round, stop.Token);
    }

    private async Task<Report> BeginReportAsync(SteadyLoad without, SteadyLoad with)
    {
        var report = new Report("continuous-backup", _keep);
        report.Line("# The cost of continuous backups");
        report.Line();
        report.Line(
            $"`eng/check changes-cost {string.Join(' ', context.Words)}` on {await context.Build.ReadVersionAsync()}.");
        report.Line();
        report.Line($"Three nodes, SeaweedFS and the load on one machine: {RuntimeInformation.OSDescription}, "
            + $"{Environment.ProcessorCount} processors. {_keys:N0} keys with values of {ValueBytes} bytes; {_rate:N0} "
            + $"puts a second; {_rounds} rounds of {_seconds} s each.");
        report.Line();
        report.Line("| changes | puts | failed | p50 ms | p99 ms | ratio | p99 of each round |");
        report.Line("|---|--:|--:|--:|--:|--:|---|");
        foreach (var (name, load) in new[] { ("off", without), ("every 10 s", with) })
        {
            var rounds = load.Samples.GroupBy(static sample => sample.Round).Select(static some => $"{P99(some):F2}");
            report.Line($"| {name} | {load.Samples.Count:N0} | {load.Failures} "
                + $"| {SteadyLoad.Percentile(load.Samples, 0.5):F2} | {P99(load.Samples):F2} "
                + $"| {P99(load.Samples) / P99(without.Samples):F2} | {string.Join(' ', rounds)} |");
        }

        return report;
    }

    private async Task ReportFilesAsync(Report report, S3Server s3, Build build)
    {
        var backup = (await s3.ListAsync(Prefix)).Keys.Single(static name => name.EndsWith(".db"));
        var files = await s3.ListAsync($"{Prefix}/{backup.Replace(".db", ".changes")}");
        var steps = files.Zip(files.Skip(1)).Where(static pair => pair.Second.Key.EndsWith(".inc"))
            .Select(static pair =>
                (Puts: RevisionOf(pair.Second.Key) - RevisionOf(pair.First.Key), Bytes: pair.Second.Value))
            .ToList();
        var merge = await MergeAsync(build, $"{Url}/{backup}");
        report.Line();
        report.Line($"- {steps.Count} increments hold {steps.Sum(static step => step.Puts):N0} puts, in "
            + $"{steps.Sum(static step => step.Bytes) / steps.Sum(static step => step.Puts)} bytes per put.");
        report.Line($"- A base has {files.Values.Max() / 1e6:F0} MB. Merging the last one and its increments takes "
            + $"{merge.Time.TotalSeconds:F0} s and {merge.PeakBytes >> 20} MiB.");

        static long RevisionOf(string name) => long.Parse(name.Split("-r")[1].Split('.')[0]);
    }

    private async Task ReportLongChainsAsync(Report report)
    {
        await Checkout.RunAsync("dotnet", "build", Generator, "-v", "quiet", "-p:RunAnalyzers=false");
        report.Line();
        report.Line($"Merges of generated increments in a directory, each with {PutsPerIncrement} puts:");
        report.Line();
        report.Line("| increments | input, MB | seconds | peak anonymous memory, MiB |");
        report.Line("|--:|--:|--:|--:|");
        foreach (var count in new[] { _increments / 10, _increments })
        {
            var folder = new DirectoryInfo(Path.Combine(context.Folder, "chain"));
            var backup = await Checkout.RunAsync(
                "dotnet", "run", "--no-build", "--project", Generator, "chain", folder.FullName, $"{count}",
                $"{PutsPerIncrement}");
            var bytes = folder.EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);
            var merge = await MergeAsync(context.Build, backup.Trim());
            report.Line($"| {count:N0} | {bytes / 1e6:F0} | {merge.Time.TotalSeconds:F1} | {merge.PeakBytes >> 20} |");
            folder.Delete(recursive: true);
        }
    }

    private async Task<MeasuredCommand> MergeAsync(Build build, string backup)
    {
        var output = Path.Combine(context.Folder, "merged.db");
        var merge = await MeasuredCommand.RunAsync(build.CommandLine("snapshot", "merge", backup, output));
        File.Delete(output);
        return merge.Succeeded();
    }
}
